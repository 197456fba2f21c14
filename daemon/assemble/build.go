package assemble

import (
	"context"
	"io"
	"log/slog"

	"sluice/filter"
	"sluice/filter/abuse"
	"sluice/filter/antivirus"
	"sluice/filter/correspondents"
	"sluice/filter/dnsbl"
	"sluice/filter/learning"
	"sluice/filter/linklist"
	"sluice/filter/llm"
	"sluice/filter/plugin"
	"sluice/filter/reports"
	"sluice/fingerprint"
	"sluice/mail/dns"
	"sluice/mail/unpack"
	"sluice/policy"
)

// Shared is what the modules get from the program. Each field may be zero.
type Shared struct {
	Unpacking *unpack.Memory // shared by all messages
	Resolver  *dns.Resolver  // nil, as when files are scanned: no module asks the DNS
	Log       *slog.Logger
	Memory    Memory // what is known of senders; nil: no module remembers them
	Catalogue *fingerprint.Catalogue
	Desk      *reports.Desk
	Learner   *learning.Learner
	Written   *correspondents.Book // needs Memory
	Guard     *abuse.Guard         // nil: there is no chain for outgoing mail
	Delivered bool                 // messages were delivered before, and may have our own Received field

	ListedLinks   *linklist.Set           // nil: link lists are not used
	PolicyInForce func() *policy.Snapshot // has the tenants of the API too; nil: that of the file
	Outdated      func() bool             // reports whether people's latest changes may have been undone; may be nil

	Host   *plugin.Host // runs other people's modules; nil: Build makes one, which Stop closes
	Stderr io.Writer    // gets the standard error of these modules

	VaultIncoming, VaultOutgoing []filter.Entry
	Extra                        []filter.Entry // end the chain of incoming mail
}

// A Built has the chains of a configuration, and those of their modules that the program asks too.
type Built struct {
	Incoming, Outgoing Chain

	Engines *antivirus.Module // nil: none
	Lists   *dnsbl.Module     // nil: none
	LLM     *llm.Module       // nil: none
	Plugins *plugin.Set       // nil: none

	ownHost *plugin.Host
}

// A Chain has the modules for one kind of mail. It is zero if there is no such mail.
type Chain struct {
	Chain   *filter.Chain
	Entries []filter.Entry
}

// A builder is the argument of the table's functions.
type builder struct {
	*Loaded
	Shared
	outgoing bool // it builds the chain of outgoing mail
	built    Built
}

// Build makes the chains of a valid configuration. Call it only once for l. It starts other people's modules, so
// the caller must pass Plugins to Use of s.Host, or call Stop. After an error nothing is left running. An error
// that a setting has caused is config.Problems.
func (l *Loaded) Build(ctx context.Context, s Shared) (Built, error) {
	b := &builder{Loaded: l, Shared: s}
	if err := b.buildChains(ctx); err != nil {
		b.built.Stop()
		return Built{}, err
	}
	return b.built, nil
}

func (b *builder) buildChains(ctx context.Context) (err error) {
	in, out := &b.built.Incoming, &b.built.Outgoing
	for _, m := range table {
		if m.open != nil {
			if err := m.open(b, ctx); err != nil {
				return err
			}
		}
		if m.build == nil {
			continue
		}
		var entries []filter.Entry
		b.outgoing = false
		if m.origins&incoming != 0 {
			entries = m.build(b)
			in.Entries = append(in.Entries, entries...)
		}
		b.outgoing = true
		if b.Guard != nil {
			out.Entries = append(out.Entries, b.buildOutgoing(&m, entries)...)
		}
	}
	in.Entries = append(in.Entries, b.Extra...)
	if in.Chain, err = filter.New(in.Entries...); err == nil && b.Guard != nil {
		out.Chain, err = filter.New(out.Entries...)
	}
	return err
}

// buildOutgoing returns the entries of a module for outgoing mail, given those for incoming mail.
func (b *builder) buildOutgoing(m *module, ofIncoming []filter.Entry) (entries []filter.Entry) {
	switch {
	case m.origins&outgoing != 0:
		entries = m.build(b)
	case m.origins&outgoingContent != 0:
		for _, e := range ofIncoming {
			entries = append(entries, onlyContent(e))
		}
	}
	if m.origins&noAbuseReports != 0 {
		for i := range entries {
			entries[i] = exceptAbuseReports(entries[i])
		}
	}
	return entries
}

// authenticates reports whether the chain that is being built has the module auth.
func (b *builder) authenticates() bool { return !b.outgoing && b.Auth.Enabled && b.Resolver != nil }

// Stop ends what Build has started. Do not call it after Use of the program's Host, which then decides.
func (b *Built) Stop() {
	if b.ownHost != nil {
		b.ownHost.Close()
		return
	}
	b.Plugins.Release()
}

// onlyContent returns e with a module that reads messages and does nothing else: it checks no session,
// observes no outcome, and is neither succeeded nor retired by this chain.
func onlyContent(e filter.Entry) filter.Entry {
	e.Module = contentReader{e.Module}
	return e
}

type contentReader struct{ filter.Module }

// Open implements filter.ContentModule. No module of this chain verifies signatures, so it tells those
// who would wait for that.
func (r contentReader) Open(s *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	scanner := r.Module.(filter.ContentModule).Open(s, e, ch)
	if r.Name() == new(dnsbl.Module).Name() {
		filter.SignaturesVerified.Publish(ch, struct{}{})
	}
	return scanner
}
