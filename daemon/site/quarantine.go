package site

import (
	"slices"
	"strings"

	"sluice/config/brand"
	"sluice/config/settings"
	"sluice/policy"
	"sluice/policy/tenure"
	"sluice/quarantine"
	"sluice/quarantine/vault/vaultmail"
	"sluice/tracking/remedy"
)

// URL implements quarantine.Site.
func (s *Site) URL() string { return s.conf().ConsoleURL() }

// Sender implements quarantine.Site.
func (s *Site) Sender() string { return s.conf().ConsoleSender() }

// Mailbox implements quarantine.Site.
func (s *Site) Mailbox(address string) string {
	return vaultmail.Names{Policy: s.Policy()}.Mailbox(address)
}

// FileMailbox implements backend.Site.
func (s *Site) FileMailbox(address string) string {
	return vaultmail.Names{Policy: s.FilePolicy()}.Mailbox(address)
}

// AliasesThrough implements backend.Site.
func (s *Site) AliasesThrough(address string) (all []string) {
	if m, err := policy.ParseMailbox(address); err == nil {
		for _, alias := range s.Policy().AliasesThrough(m) {
			all = append(all, string(alias.AppendAddress(nil)))
		}
	}
	slices.Sort(all)
	return all
}

// Addresses implements quarantine.Site.
func (s *Site) Addresses(mailbox string) []string {
	return vaultmail.Names{Policy: s.Policy()}.Addresses(mailbox)
}

// Quarantine implements quarantine.Site.
func (s *Site) Quarantine(mailbox string) string {
	in := s.Policy()
	name := in.InForce(mailbox).Quarantine
	if rt := in.RouteNamed(name); rt != nil && !rt.Recipient.IsNull() {
		return rt.Recipient.Local + "@" + rt.Recipient.Domain
	}
	return name
}

// Holds implements backend.Site.
func (s *Site) Holds(owner string) bool { return s.Policy().InForce(owner).Quarantine != "" }

// Plan implements quarantine.Site.
func (s *Site) Plan(owner string) quarantine.Plan {
	d := s.Digest(owner)
	p := quarantine.Plan{At: d.At, Zone: s.tenantIndex().zone(d.Zone), To: d.To, Members: s.digestMembers(owner), Full: d.Full != nil && *d.Full}
	if p.To != "" && s.leavesTenant(owner, p.To) {
		p.To = ""
	}
	p.Since = tenure.Time(s.TenureOf(owner).Left)
	p.Language, p.Brand = s.look(owner)
	_, domain, _ := strings.Cut(owner, "@")
	tenant, _ := s.TenantOf(domain)
	p.Title = brand.NameOrganisation(tenant, owner)
	return p
}

// EarlyDigests implements quarantine.Site.
func (s *Site) EarlyDigests() bool { return s.conf().EarlyDigests }

// MayList implements quarantine.Site.
func (s *Site) MayList(mailbox string) bool { return s.hasRight(mailbox, "lists") }

// MayRelease implements quarantine.Site.
func (s *Site) MayRelease(mailbox string) bool { return s.hasRight(mailbox, "release") }

// IsHeard implements quarantine.Site.
func (s *Site) IsHeard(mailbox string) bool {
	tenant, _ := s.TenantOf(policy.DomainOf(mailbox))
	return len(s.ListNotified(tenant)) > 0
}

func (s *Site) hasRight(mailbox, right string) bool {
	tenant, _ := s.TenantOf(policy.DomainOf(mailbox))
	t := s.section(tenant)
	return t != nil && slices.Contains(s.withProvided(t).May.Users, right)
}

// leavesTenant reports whether a mailbox's digest would reach another tenant through an alias that
// people have made. Its links release mail, which such an alias must not grant.
func (s *Site) leavesTenant(mailbox, to string) bool {
	tenantOf := func(address string) string { return s.Policy().TenantOf(policy.DomainOf(address)) }
	reader := tenantOf(s.Mailbox(to))
	return reader != tenantOf(mailbox) && reader != tenantOf(s.FileMailbox(to))
}

// Plans implements quarantine.Site.
func (s *Site) Plans() (all []quarantine.Plan) {
	in, owners, seen := s.Policy(), slices.Clone(s.tenantIndex().digesting), map[string]bool{}
	for r := range s.book.All(settings.Digest) {
		owners = append(owners, r.Owner)
	}
	for _, owner := range owners { // a pattern of the top level may set the times, and a tenant the zone
		if name, is := strings.CutPrefix(owner, policy.TenantOwner); is {
			owners = append(owners, in.DomainsOf(name)...)
			for _, g := range s.GroupNames(name) {
				owners = append(owners, policy.GroupOwner(name, g))
			}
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

// ListedFor implements quarantine.Site.
func (s *Site) ListedFor(mailbox string, o policy.Origin) policy.Listing {
	to, err := policy.ParseMailbox(mailbox)
	if err != nil {
		return policy.Unlisted
	}
	return s.Policy().ListedFor(to, o)
}

// Adviser implements backend.OwnPolicy.
func (s *Site) Adviser() remedy.Adviser {
	own := map[string]policy.Finding{}
	for _, r := range s.State().Chains.Plugins.Rules() {
		own[r.Name] = policy.Finding{Force: r.Force, Class: r.Class}
	}
	return remedy.Adviser{
		Policy: s.Policy(), Records: s.book.Of, IsShared: s.IsShared, Relays: s.conf().Auth.Exempt, OwnRules: own,
		People: s.book.People(), Commanded: s.listCommanded,
	}
}

func (s *Site) listCommanded(list string) (entries []string) {
	for _, e := range s.Commanded() {
		if normal, err := policy.NormalEntry(e.Entry); err == nil && e.List == list {
			entries = append(entries, normal)
		}
	}
	return entries
}

// IsShared implements quarantine.Site.
func (s *Site) IsShared(domain string) bool {
	return s.conf().KnownSites.IsShared(domain)
}
