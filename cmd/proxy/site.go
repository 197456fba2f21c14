package main

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"sluice/quarantine"

	"sluice/cmd/proxy/internal/assemble"
	"sluice/config"
	"sluice/console"
	"sluice/internal/ui/backend"
	"sluice/policy"
	"sluice/settings"
)

// A site gives the console and the quarantine what they need of the configuration in force.
type site struct{ *program }

func (s site) conf() *loaded { return s.state.Load().conf }

var _ console.Resolver = site{}
var _ backend.Site[console.Tenant, console.DNSRecord] = site{}

// inForce returns the policy by which mail is judged now.
func (s site) inForce() *policy.Snapshot { return s.state.Load().setup.Policy }

// Refresh implements console.Resolver. Without it a change takes up to a second.
func (s site) Refresh() {
	if s.book.IsCurrent(s.inForce()) {
		return
	}
	s.index.refreshing.Lock()
	defer s.index.refreshing.Unlock()
	s.changing.Lock() // the book may be having the same done right now
	current := s.book.IsCurrent(s.inForce())
	s.changing.Unlock()
	if !current {
		s.renewPolicy()
	}
}

// chosen returns the words without "none".
func chosen(words []string) []string {
	return slices.DeleteFunc(slices.Clone(words), func(w string) bool { return w == "none" })
}

// TenantOf implements console.Site.
func (s site) TenantOf(domain string) (tenant string, ok bool) {
	in := s.inForce()
	if in.Route(domain) == nil {
		return "", false
	}
	return in.TenantOf(domain), true
}

// written returns the section of the file that has an owner's own settings, and where it stands. It
// returns nil if there is none.
func (s site) written(owner string) (*config.Level, policy.Source) {
	index := s.tenantIndex()
	own, source := index.conf.Policy.Own(owner)
	name, isTenant := strings.CutPrefix(owner, policy.TenantOwner)
	if isTenant {
		source.Tenant = name
	}
	switch t := index.written(source.Tenant); {
	case own == nil || t == nil:
		return nil, source
	case isTenant:
		return &t.Level, source
	case strings.Contains(owner, "@"):
		return new(t.Mailboxes[source.Key]), source
	default:
		return new(t.DomainSettings[source.Key]), source
	}
}

// File implements console.Site.
func (s site) File(owner string) console.Values {
	file := s.conf().Policy
	v := console.Values{Aliases: map[string]string{}}
	if !strings.ContainsAny(owner, "@") && !strings.HasPrefix(owner, policy.TenantOwner) {
		v.Servers = serversOf(file.Route(owner))
	}
	if own, _ := file.Own(owner); own != nil {
		v.Thresholds, v.SubjectMark, v.Sensitivity = own.Thresholds, own.SubjectMark, string(own.Sensitivity)
		v.Digest = (*settings.Digests)(own.Digest)
	}
	v.Language, v.Brand = s.fileLook(owner)
	if c, _ := s.written(owner); c != nil { // policy keeps no text of lists
		v.Block = c.Block
		for _, a := range c.Allow {
			if len(a.Rules) == 0 {
				v.Allow = append(v.Allow, a.Sender)
			}
		}
	}
	if name, is := strings.CutPrefix(owner, policy.TenantOwner); is {
		if t := s.tenantIndex().written(name); t != nil {
			v.Admins, v.Helpdesk = t.Admins, t.Helpdesk
			maps.Copy(v.Aliases, t.Aliases)
		}
	}
	return v
}

// InForce implements console.Resolver.
func (s site) InForce(owner string) console.Values {
	in := s.inForce()
	now := in.InForce(owner)
	v := console.Values{
		Thresholds: now.Thresholds, SubjectMark: now.SubjectMark, Sensitivity: string(now.Sensitivity), Digest: (*settings.Digests)(&now.Digest),
	}
	v.Language, v.Brand = s.look(owner)
	if !strings.HasPrefix(owner, policy.TenantOwner) {
		v.Servers = serversOf(in.Route(policy.DomainOf(owner)))
	}
	return v
}

// serversOf returns the addresses of a route's servers. rt can be nil.
func serversOf(rt *policy.Route) (all []string) {
	if rt != nil {
		for _, server := range rt.Servers {
			all = append(all, server.Address)
		}
	}
	return all
}

// Digest implements console.Site. The field To is only set if the owner's own level sets it.
func (s site) Digest(owner string) settings.Digests {
	return settings.Digests(s.inForce().InForce(owner).Digest)
}

// Durable implements console.Site.
func (s site) Durable() bool { return len(s.conf().Stores) > 0 }

// Commanded implements console.Site.
func (s site) Commanded() (all []console.Commanded) {
	for _, e := range s.listEntries() {
		all = append(all, console.Commanded{List: e.List, Entry: e.Entry, Until: e.Until})
	}
	return all
}

// Rule implements console.Site.
func (s site) Rule(name string) string {
	return cmp.Or(s.conf().KnownRules.FindText(name), assemble.FormRules[name])
}

// askWait is how long a mail server may take to answer for a page: 20 s.
const askWait = 20 * time.Second

// Takes implements console.Site.
func (s site) Takes(ctx context.Context, address string) bool {
	to, err := policy.ParseMailbox(address)
	if err != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, askWait)
	defer cancel()
	in := s.state.Load().setup.Policy
	if in.LacksMailbox(to) {
		return false
	}
	if target, is := in.Alias(to); is {
		to = target
	}
	rt := in.Route(to.Domain)
	if rt == nil {
		return false
	}
	r := s.server.Ask(ctx, rt, to)
	if r.Class() == 4 || r.Class() == 5 && in.Incomplete() {
		s.log.Warn("no sign-in link, as it cannot be found out now whether the mailbox exists", "route", rt.Name, "code", r.Code, "enhanced", r.Enhanced)
	}
	return r.Class() == 2
}

// URL implements quarantine.Site.
func (s site) URL() string { return s.consoleURL }

// Sender implements quarantine.Site.
func (s site) Sender() string { return s.conf().ConsoleSender() }

// Mailbox implements quarantine.Site.
func (s site) Mailbox(address string) string { return mailboxIn(s.inForce(), address) }

// FileMailbox implements console.Resolver.
func (s site) FileMailbox(address string) string { return mailboxIn(s.conf().Policy, address) }

// mailboxIn returns the mailbox of an address under a policy.
func mailboxIn(in *policy.Snapshot, address string) string {
	m, err := policy.ParseMailbox(strings.ToLower(address))
	if err != nil {
		return strings.ToLower(address)
	}
	return string(in.Person(m).AppendAddress(nil))
}

// AliasesThrough implements console.Resolver.
func (s site) AliasesThrough(address string) (all []string) {
	if m, err := policy.ParseMailbox(address); err == nil {
		for _, alias := range s.inForce().AliasesThrough(m) {
			all = append(all, string(alias.AppendAddress(nil)))
		}
	}
	slices.Sort(all)
	return all
}

// Addresses implements quarantine.Site.
func (s site) Addresses(mailbox string) []string {
	aliases := slices.DeleteFunc(s.AliasesThrough(mailbox), func(alias string) bool { return s.Mailbox(alias) != mailbox })
	return append([]string{mailbox}, aliases...)
}

// Quarantine implements quarantine.Site.
func (s site) Quarantine(mailbox string) string {
	in := s.inForce()
	name := in.InForce(mailbox).Quarantine
	if rt := in.RouteNamed(name); rt != nil && !rt.Recipient.IsNull() {
		return rt.Recipient.Local + "@" + rt.Recipient.Domain
	}
	return name
}

// Listed implements quarantine.Site.
func (s site) Listed(mailbox, sender string, peer netip.Addr) policy.Listing {
	to, err := policy.ParseMailbox(mailbox)
	if err != nil {
		return policy.Unlisted
	}
	from, _ := policy.ParseMailbox(sender) // an error means the null sender
	if own := s.book.People().Of(to, from, peer).Listing; own != policy.Unlisted {
		return own
	}
	return s.state.Load().setup.Policy.Scope(to).Listed(from, peer)
}

// Plan implements quarantine.Site.
func (s site) Plan(owner string) quarantine.Plan {
	d := s.Digest(owner)
	p := quarantine.Plan{At: d.At, Zone: s.tenantIndex().zone(d.Zone), To: d.To, Members: s.digestMembers(owner)}
	if p.To != "" && s.leavesTenant(owner, p.To) {
		p.To = ""
	}
	p.Language, p.Brand = s.look(owner)
	_, p.Title, _ = strings.Cut(owner, "@")
	if tenant, _ := s.TenantOf(p.Title); tenant != "" {
		p.Title = tenant
	}
	return p
}

// leavesTenant reports whether a mailbox's digest would reach another tenant through an alias that
// people have made. Its links release mail, which such an alias must not grant.
func (s site) leavesTenant(mailbox, to string) bool {
	tenantOf := func(address string) string { return s.inForce().TenantOf(policy.DomainOf(address)) }
	reader := tenantOf(s.Mailbox(to))
	return reader != tenantOf(mailbox) && reader != tenantOf(s.FileMailbox(to))
}

// Plans implements quarantine.Site.
func (s site) Plans() (all []quarantine.Plan) {
	in, owners, seen := s.inForce(), slices.Clone(s.tenantIndex().digesting), map[string]bool{}
	for r := range s.book.All(settings.Digest) {
		owners = append(owners, r.Owner)
	}
	for _, owner := range owners { // a pattern of the top level may set the times, and a tenant the zone
		if name, is := strings.CutPrefix(owner, policy.TenantOwner); is {
			owners = append(owners, in.DomainsOf(name)...)
		}
	}
	slices.Sort(owners)
	for _, owner := range slices.Compact(owners) {
		d := in.InForce(owner).Digest
		key := strings.Join(d.At, " ") + "/" + d.Zone
		if seen[key] {
			continue
		}
		seen[key] = true
		p := s.Plan(owner)
		if !slices.ContainsFunc(all, func(q quarantine.Plan) bool { return slices.Equal(p.At, q.At) && p.Zone.String() == q.Zone.String() }) {
			all = append(all, p)
		}
	}
	return all
}
