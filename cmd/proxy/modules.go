package main

import (
	"fmt"
	"slices"

	"sluice/config"
	"sluice/dns"
	"sluice/filter"
	"sluice/filter/antivirus"
	"sluice/filter/attachment"
	"sluice/filter/auth"
	"sluice/filter/connection"
	"sluice/filter/dnsbl"
	"sluice/filter/fuzzy"
	"sluice/filter/greylist"
	"sluice/filter/headers"
	"sluice/filter/links"
	"sluice/filter/literal"
	"sluice/filter/reputation"
	"sluice/internal/protected"
	"sluice/internal/sender"
	"sluice/internal/textfile"
	"sluice/reports"
	"sluice/stream/mime"
	"sluice/stream/unpack"
)

// chain returns the chain of the modules.
func chain(l *loaded, engines *antivirus.Module, extra ...filter.Entry) (*filter.Chain, error) {
	return filter.New(modules(l, engines, extra...)...)
}

// modules returns the modules in the order in which a message passes them, extra ones last.
// ruleGroups has their rules. Without a resolver, as when files are scanned, no module asks the
// DNS; without a memory, none remembers senders.
func modules(l *loaded, engines *antivirus.Module, extra ...filter.Entry) []filter.Entry {
	own := headers.Module{Hostname: string(l.Hostname), Sites: l.known, Authenticates: l.Auth.Enabled && l.resolver != nil}
	if l.delivered {
		own.Hostname = "" // our name is in the header of delivered mail
	}
	all := []filter.Entry{
		{Module: l.contentModule()},   // takes the message apart for the others
		{Module: literal.Module{}},    // costs nothing
		{Module: attachment.Module{}}, // needs only the beginning of a file
		{Module: own},
		{Module: links.Module{Sites: l.known, Authenticates: own.Authenticates}},
		l.senderEntry(),
		protected.New().Entry(),
	}
	all = append(all, l.decryptEntries()...)
	// These read the text that links has found.
	if l.learner != nil && l.learnsOnline() {
		all = append(all, l.learningEntry()) // it has a message's example before reports labels it
	}
	if l.campaigns != nil {
		all = append(all, l.fuzzyEntries()...)
	}
	if l.Learned.Model != "" {
		all = append(all, l.learnedEntry())
	}
	// The others wait for answers, the last ones longest.
	if l.resolver != nil {
		all = append(all, connection.New(connection.Settings{
			Hostname: string(l.Hostname), Resolver: l.resolver, Exempt: l.Auth.Exempt,
			Timeout:    min(l.DNS.Timeout, connection.DefaultTimeout),
			PerAddress: rates(&l.Connection.PerAddress), PerNet: rates(&l.Connection.PerNet), Unlimited: l.Limits.Exempt,
		}).Entry())
		if l.Auth.Enabled {
			all = append(all, auth.Module{Resolver: l.resolver, Exempt: l.Auth.Exempt, Sites: l.known, Deadline: l.DNS.Timeout}.Entry())
		}
		if len(l.DNSLists) > 0 {
			l.listed = l.dnsLists(l.resolver)
			all = append(all, l.listed.Entry())
		}
	}
	if l.memory != nil {
		if l.Reputation.Enabled {
			all = append(all, l.reputation().Entry())
		}
		all = append(all, l.greylistEntries()...)
	}
	if engines != nil {
		all = append(all, filter.Entry{Module: engines, Deadline: engines.Deadline(), OnFailure: engines.OnFailure()})
	}
	return slices.Concat(all, l.plugins.Entries(), extra)
}

const (
	// unpackShare divides limits.memory: unpacking may use one half of it.
	unpackShare = 2
	// scanShare divides limits.memory, too: a quarter is for content that engines have yet to scan.
	scanShare = 4
)

func (l *loaded) contentModule() filter.Content {
	m, u := &l.Content.MIME, &l.Content.Unpack
	return filter.Content{
		MIME: mime.Limits{
			Header: int(m.Header), PartHeader: int(m.PartHeader), FieldSize: int(m.Field), Fields: m.Fields,
			Parts: m.Parts, Depth: m.Depth, Params: m.Params, Views: m.Readings,
		},
		Unpack: unpack.Limits{
			Output: int64(u.Output), Leaf: int64(u.Member), Ratio: int64(u.Ratio), RatioFrom: int64(u.RatioFrom),
			Depth: u.Depth, Entries: u.Members, Time: u.Time,
			Memory: int64(u.Memory), Held: int64(u.Held), Dictionary: int64(u.Dictionary),
		},
		Memory: l.unpacking,
	}
}

// unpackMemory returns how much memory unpacking may take for all messages together. It is at least
// the limit for one message: otherwise the sender of a large one would try again for ever.
func (l *loaded) unpackMemory() int64 {
	return max(int64(l.Limits.Memory)/unpackShare, int64(l.Content.Unpack.Memory))
}

// fuzzyEntries returns the module that recognises campaigns, and the one that learns, if any.
func (l *loaded) fuzzyEntries() []filter.Entry {
	authenticates := l.Auth.Enabled && l.resolver != nil
	m := &fuzzy.Module{Catalogue: l.campaigns.Catalogue, Sites: l.known, Authenticates: authenticates}
	if l.desk == nil {
		return []filter.Entry{m.Entry()}
	}
	at := l.reportAddresses()
	learning := &reports.Module{
		Desk: l.desk, Receipts: at.Spam+at.Ham != "", Authenticates: authenticates, Traps: at.Traps, Sites: l.known,
	}
	m.Sketched, m.Refuses, m.Objects = learning.Sketched, l.desk.Refuses, l.desk.Objects
	m.IsLocal, m.Spares = l.desk.IsLocal, l.desk.Spares
	return []filter.Entry{m.Entry(), learning.Entry()}
}

func rates(c *config.Rates) connection.Rates {
	return connection.Rates{
		connection.Sessions: connection.Rate(c.Sessions), connection.Messages: connection.Rate(c.Messages),
		connection.Recipients: connection.Rate(c.Recipients),
	}
}

// A memory has what all pods know of senders. A *cluster.Peer is one.
type memory interface {
	greylist.Memory
	reputation.Memory
	sender.Memory
}

func (l *loaded) reputation() reputation.Module {
	return reputation.Module{Memory: l.memory, Exempt: l.Auth.Exempt, Providers: l.providers, Sites: l.known, OnlyKnown: true}
}

func (l *loaded) dnsListsSettings() dnsbl.Settings {
	s := dnsbl.Settings{Timeout: l.DNS.Timeout, Exempt: l.Auth.Exempt}
	for _, c := range l.DNSLists {
		s.Lists = append(s.Lists, dnsbl.ListSettings{
			Name: c.Name, Zone: string(c.Zone), Key: string(c.Key), Ask: c.Ask, Names: c.Names, Hash: c.Hash, Codes: c.Codes, Bits: c.Bits, Score: c.Score,
		})
	}
	return s
}

func (l *loaded) checkDNSLists() {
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

func (l *loaded) dnsLists(r *dns.Resolver) *dnsbl.Module {
	s := l.dnsListsSettings()
	s.Resolver, s.Log = r, l.log
	return dnsbl.New(s)
}

func (l *loaded) antivirusSettings() antivirus.Settings {
	s := antivirus.Settings{
		Convict: antivirus.Conviction(l.Antivirus.Convict),
		Quorum:  l.Antivirus.Quorum,
		Memory:  int64(l.Limits.Memory) / scanShare,
	}
	for _, c := range l.Antivirus.Engines {
		e := antivirus.EngineSettings{
			Name: c.Name, Type: antivirus.Type(c.Type), Addresses: c.Address, URL: c.URL, Hostname: string(l.Hostname),
			Deadline: c.Deadline, MaxSize: int64(c.MaxSize), Feed: antivirus.Feed(c.Feed), OnFailure: c.OnFailure,
			After: c.After, ScoreFactor: c.ScoreFactor, AddScore: c.AddScore, TLS: c.TLS, SettingsID: c.SettingsID, Password: string(c.Password),
		}
		if e.Type == antivirus.TypeICAP {
			e.Profile = c.Profile
		}
		if c.CA != "" {
			pem, _ := textfile.ReadKey(c.CA) // checkAntivirus reports the error
			e.CA = string(pem)
		}
		s.Engines = append(s.Engines, e)
	}
	return s
}

func (l *loaded) checkAntivirus() {
	s := l.antivirusSettings()
	l.Report("antivirus.", s.Validate())
	for i, e := range l.Antivirus.Engines {
		path := fmt.Sprintf("antivirus.engines[%d]", i)
		if e.Deadline+antivirus.Margin > l.Timeouts.Scan && !l.Faulty("timeouts.scan") {
			l.Errorf(path+".deadline", `"deadline": %s, and %s to count votes, are more than timeouts.scan, %s`,
				config.FormatDuration(e.Deadline), antivirus.Margin, config.FormatDuration(l.Timeouts.Scan))
		}
		if e.CA != "" {
			if _, err := textfile.ReadKey(e.CA); err != nil {
				l.Errorf(path+".ca", "%v", err)
			}
		}
		if e.MaxSize < l.Limits.MaxMessage {
			l.Warnf(path+".max_size", "messages above %s cannot be scanned; limits.max_message is %s", e.MaxSize, l.Limits.MaxMessage)
		}
		if !e.InMemory {
			l.Warnf(path, "engine %q may write what it scans to its disk; see docs/operate/antivirus.md, then set in_memory", e.Name)
		}
	}
}

// engines returns the antivirus module, or nil without engines.
func (l *loaded) engines() (*antivirus.Module, error) {
	if len(l.Antivirus.Engines) == 0 {
		return nil, nil
	}
	return antivirus.New(l.antivirusSettings())
}
