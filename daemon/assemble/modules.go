package assemble

import (
	"context"
	"fmt"
	"log/slog"
	"slices"

	"sluice/config"
	"sluice/filter"
	"sluice/filter/antivirus"
	"sluice/filter/attachment"
	"sluice/filter/auth"
	"sluice/filter/connection"
	"sluice/filter/dnsbl"
	"sluice/filter/fuzzy"
	"sluice/filter/greylist"
	"sluice/filter/headers"
	"sluice/filter/learning"
	"sluice/filter/links"
	"sluice/filter/reports"
	"sluice/filter/reputation"
	"sluice/filter/sender"
	"sluice/internal/pace"
	"sluice/internal/pemfile"
	"sluice/mail/dns"
	"sluice/mail/unpack"
	"sluice/policy"
	"sluice/stream/mime"
)

const (
	// UnpackShare divides limits.memory: unpacking may use one half of it.
	UnpackShare = 2
	// ScanShare divides limits.memory, too: a quarter is for content that engines have yet to scan.
	ScanShare = 4
)

// NewContent returns the module that takes messages apart. unpacking may be nil.
func (l *Loaded) NewContent(unpacking *unpack.Memory) filter.Content {
	m, u := &l.Content.MIME, &l.Content.Unpack
	return filter.Content{
		MIME: mime.Limits{
			Header: int(m.Header), PartHeader: int(m.PartHeader), FieldSize: int(m.Field), Fields: m.Fields,
			Parts: m.Parts, Depth: m.Depth, Params: m.Params, Views: m.Readings,
		},
		Unpack: unpack.Limits{
			Output: int64(u.Output), Leaf: int64(u.Member), Ratio: int64(u.Ratio), RatioFrom: int64(u.RatioFrom),
			Depth: u.Depth, Entries: u.Members,
			Memory: int64(u.Memory), Held: int64(u.Held), Dictionary: int64(u.Dictionary),
		},
		Time:   u.Time,
		Memory: unpacking,
	}
}

// UnpackMemory returns how much memory unpacking may take for all messages together. It is at least
// the limit for one message: otherwise the sender of a large one would try again for ever.
func (l *Loaded) UnpackMemory() int64 {
	return max(l.fitMemory()/UnpackShare, int64(l.Content.Unpack.Memory))
}

func (b *builder) buildAttachment() []filter.Entry {
	if b.Delivered {
		return []filter.Entry{{Module: topLevelFiles{scope: b.Policy.Scope(policy.Mailbox{})}}}
	}
	return []filter.Entry{{Module: attachment.Module{}}}
}

// topLevelFiles judges the attachments of a message without recipients by the top level's setting,
// where attachment.Module would take its built-in list.
type topLevelFiles struct {
	attachment.Module
	scope *policy.Scope
}

func (m topLevelFiles) Open(s *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	if len(e.Recipients) == 0 {
		e = &filter.Envelope{Recipients: []filter.Recipient{{Scope: m.scope}}}
	}
	return m.Module.Open(s, e, ch)
}

func (b *builder) buildHeaders() []filter.Entry {
	m := headers.Module{Sites: b.KnownSites, Authenticates: b.authenticates()}
	if !b.outgoing && !b.Delivered { // forwarded and delivered mail have our name by right
		m.Hostname = string(b.Hostname)
	}
	return []filter.Entry{{Module: m}}
}

func (b *builder) buildLinks() []filter.Entry {
	return []filter.Entry{{Module: links.Module{Sites: b.KnownSites, Authenticates: b.authenticates()}}}
}

// buildFuzzy returns the module that recognises campaigns, and for incoming mail the one that learns, if any.
func (b *builder) buildFuzzy() []filter.Entry {
	if b.Catalogue == nil {
		return nil
	}
	m := &fuzzy.Module{Catalogue: b.Catalogue, Sites: b.KnownSites, Authenticates: b.authenticates()}
	if b.Desk != nil {
		m.IsLocal = b.Desk.IsLocal
	}
	if b.outgoing {
		return []filter.Entry{onlyContent(m.Entry())}
	}
	if b.Desk == nil {
		return []filter.Entry{m.Entry()}
	}
	at := b.ReportAddresses()
	learning := &reports.Module{
		Desk: b.Desk, Receipts: at.Spam+at.Ham != "", Authenticates: m.Authenticates, Traps: at.Traps, Sites: b.KnownSites,
	}
	m.Sketched, m.Refuses, m.Objects = learning.Sketched, b.Desk.Refuses, b.Desk.Objects
	m.Spares = b.Desk.Spares
	return []filter.Entry{m.Entry(), learning.Entry()}
}

func (b *builder) buildConnection() []filter.Entry {
	if b.Resolver == nil {
		return nil
	}
	return []filter.Entry{connection.New(connection.Settings{
		Hostname: string(b.Hostname), Resolver: b.Resolver, Exempt: b.Auth.Exempt,
		Timeout:    min(b.DNS.Timeout, pace.Limit(connection.DefaultTimeout)),
		PerAddress: rates(&b.Connection.PerAddress), PerNet: rates(&b.Connection.PerNet), Unlimited: b.Limits.Exempt,
	}).Entry()}
}

func (b *builder) buildAuth() []filter.Entry {
	if !b.authenticates() {
		return nil
	}
	return []filter.Entry{auth.Module{Resolver: b.Resolver, Exempt: b.Auth.Exempt, Sites: b.KnownSites, Deadline: b.DNS.Timeout}.Entry()}
}

func rates(c *config.Rates) connection.Rates {
	return connection.Rates{
		connection.Sessions: connection.Rate(c.Sessions), connection.Messages: connection.Rate(c.Messages),
		connection.Recipients: connection.Rate(c.Recipients),
	}
}

// A Memory has what all pods know of senders. A *cluster.Peer is one.
type Memory interface {
	greylist.Memory
	reputation.Memory
	sender.Memory
}

// NewReputation returns the module that judges senders by what they did before.
func (l *Loaded) NewReputation(m Memory) reputation.Module {
	return reputation.Module{Memory: m, Exempt: l.Auth.Exempt, Providers: l.providers, Sites: l.KnownSites, OnlyKnown: true}
}

func (b *builder) buildReputation() []filter.Entry {
	if b.Memory == nil || !b.Reputation.Enabled {
		return nil
	}
	return []filter.Entry{b.NewReputation(b.Memory).Entry()}
}

func (l *Loaded) dnsListsSettings() dnsbl.Settings {
	s := dnsbl.Settings{Timeout: l.DNS.Timeout, Exempt: l.Auth.Exempt, Sites: l.KnownSites}
	for i, c := range l.DNSLists {
		s.Lists = append(s.Lists, dnsbl.ListSettings{
			Name: c.Name, Zone: string(c.Zone), Key: string(c.Key), Ask: c.Ask, Names: c.Names, Hash: c.Hash, Codes: c.Codes, Bits: c.Bits, Score: c.Score,
			PresetScores: l.ListPresetScores(i),
		})
	}
	return s
}

func (l *Loaded) checkDNSLists() {
	s := l.dnsListsSettings()
	l.Report("dns_", s.Validate())
	for i, list := range s.Lists {
		for j, kind := range list.Ask {
			at := fmt.Sprintf("dns_lists[%d].ask[%d]", i, j)
			if kind == dnsbl.DKIM && !l.Auth.Enabled {
				l.Errorf(at, "%q needs auth.enabled, which verifies signatures", kind)
			}
			if list.Allows() && !slices.Contains([]string{dnsbl.IP, dnsbl.PTR, dnsbl.DKIM}, kind) {
				l.Warnf(at, "whoever sends mail chooses %q; a list that allows is safe with ip, ptr and dkim", kind)
			}
		}
	}
}

// NewDNSLists returns the module that asks DNS lists. log may be nil.
func (l *Loaded) NewDNSLists(r *dns.Resolver, log *slog.Logger) *dnsbl.Module {
	s := l.dnsListsSettings()
	s.Resolver, s.Log = r, log
	return dnsbl.New(s)
}

func (b *builder) buildDNSLists() []filter.Entry {
	if b.Resolver == nil || len(b.DNSLists) == 0 {
		return nil
	}
	b.built.Lists = b.NewDNSLists(b.Resolver, b.Log)
	return []filter.Entry{b.built.Lists.Entry()}
}

func (l *Loaded) antivirusSettings() antivirus.Settings {
	s := antivirus.Settings{
		Convict: antivirus.Conviction(l.Antivirus.Convict),
		Quorum:  l.Antivirus.Quorum,
		Memory:  l.ScanMemory(),
	}
	for _, c := range l.Antivirus.Engines {
		e := antivirus.EngineSettings{
			Name: c.Name, Type: antivirus.Type(c.Type), Addresses: c.Address, URL: c.URL, Hostname: string(l.Hostname),
			Deadline: c.Deadline, MaxSize: int64(c.MaxSize), Feed: antivirus.Feed(c.Feed), OnFailure: c.OnFailure,
			After: c.After, ScoreFactor: c.ScoreFactor, AddScore: c.AddScore, TLS: c.TLS, SettingsID: c.SettingsID, Password: string(c.Password),
			MalwareSymbols: c.MalwareSymbols,
		}
		if e.Type == antivirus.TypeICAP {
			e.Profile = c.Profile
		}
		if c.CA != "" {
			pem, _ := pemfile.Read(c.CA) // checkAntivirus reports the error
			e.CA = string(pem)
		}
		s.Engines = append(s.Engines, e)
	}
	return s
}

func (l *Loaded) checkAntivirus() {
	s := l.antivirusSettings()
	l.Report("antivirus.", s.Validate())
	for i, e := range l.Antivirus.Engines {
		path := fmt.Sprintf("antivirus.engines[%d]", i)
		if e.Deadline+antivirus.Margin > l.Timeouts.Scan && !l.Faulty("timeouts.scan") {
			l.Errorf(path+".deadline", `"deadline": %s, and %s to count votes, are more than timeouts.scan, %s`,
				config.FormatDuration(e.Deadline), antivirus.Margin, config.FormatDuration(l.Timeouts.Scan))
		}
		if e.CA != "" {
			if _, err := pemfile.Read(e.CA); err != nil {
				l.Errorf(path+".ca", "%v", err)
			}
		}
		if e.MaxSize < l.Limits.MaxMessage {
			l.Warnf(path+".max_size", "messages above %s cannot be scanned, and by default are rejected; limits.max_message is %s; see docs/scanners.md",
				e.MaxSize, l.Limits.MaxMessage)
		}
		if !e.InMemory {
			l.Warnf(path, "engine %q may write what it scans to its disk; see docs/scanners.md, then set in_memory", e.Name)
		}
	}
}

// NewEngines returns the antivirus module, or nil without engines.
func (l *Loaded) NewEngines() (*antivirus.Module, error) {
	if len(l.Antivirus.Engines) == 0 {
		return nil, nil
	}
	return antivirus.New(l.antivirusSettings())
}

func (b *builder) openEngines(context.Context) (err error) {
	b.built.Engines, err = b.NewEngines()
	return err
}

func (b *builder) buildAntivirus() []filter.Entry {
	engines := b.built.Engines
	if engines == nil {
		return nil
	}
	return []filter.Entry{{Module: engines, Deadline: engines.Deadline(), OnFailure: engines.OnFailure()}}
}

// ReportAddresses returns the report addresses and traps in the form in which they are compared.
func (l *Loaded) ReportAddresses() *reports.Addresses {
	keyOf := func(text string) string {
		m, err := policy.ParseMailbox(text)
		if err != nil {
			return "" // it is not set
		}
		return string(m.AppendTo(nil))
	}
	at := &reports.Addresses{Spam: keyOf(l.Reports.Spam), Ham: keyOf(l.Reports.Ham)}
	for _, trap := range l.Reports.Traps {
		at.Traps = append(at.Traps, keyOf(trap))
	}
	return at
}

// buildDecrypt returns the module that opens incoming mail, if there are keys.
func (b *builder) buildDecrypt() []filter.Entry {
	if len(b.Relay.Decrypt) == 0 {
		return nil
	}
	m, content := b.opener, b.NewContent(b.Unpacking)
	m.Limits, m.Memory = content.Unpack, content.Memory
	return []filter.Entry{{Module: m}}
}

// buildLearning returns the module that learns while running.
func (b *builder) buildLearning() []filter.Entry {
	if b.Learner == nil || !b.LearnsOnline() {
		return nil
	}
	return []filter.Entry{learning.Module{Learner: b.Learner, Sites: b.KnownSites, Skips: b.skipLearning()}.Entry()}
}

// skipLearning returns the function that tells which mail no model scores or learns from.
func (b *builder) skipLearning() func(*filter.Session, *filter.Envelope) bool {
	at := b.ReportAddresses()
	return func(s *filter.Session, e *filter.Envelope) bool {
		if s.Provenance.Direction != policy.Incoming || s.Provenance.IsHandedOver() {
			return true
		}
		if at.Spam == "" && at.Ham == "" {
			return false
		}
		for _, r := range e.Recipients { // a report has spam in it, and comes from a known sender
			if to := (reports.Addresses{Spam: at.Spam, Ham: at.Ham}); to.Takes(r.To.Local() + "@" + r.To.Domain()) {
				return true
			}
		}
		return false
	}
}

func (b *builder) buildVault() []filter.Entry {
	if b.outgoing {
		return b.VaultOutgoing
	}
	return b.VaultIncoming
}
