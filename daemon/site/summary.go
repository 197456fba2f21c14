package site

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"sluice/config/settings"
	"sluice/config/tenant/mailboxes"
	"sluice/console/backend"
	"sluice/policy"
	"sluice/tracking/stats"
	"sluice/tracking/stats/summary"
)

// Zone returns the time zone of a tenant, or that of the top level for "".
func (s *Site) Zone(tenant string) *time.Location {
	t, _ := s.Tenant(tenant)
	return cmp.Or(t.Zone, time.UTC)
}

// SummaryReaders returns who gets a weekly summary.
func (s *Site) SummaryReaders() (all []summary.Reader) {
	host := s.State().Setup.Hostname
	if s.conf().Console.Summary {
		all = append(all, summary.Reader{Tenant: stats.All, Title: host, To: s.Operators, Zone: s.Zone(""), URL: s.URL(), HasScanner: s.HasVirusScanner()})
	}
	for r := range s.book.All(backend.SummaryKind) {
		t, exists := s.Tenant(strings.TrimPrefix(r.Owner, policy.TenantOwner))
		if !exists {
			continue
		}
		to := func() []string { return s.listAdmins(t) }
		all = append(all, summary.Reader{Tenant: t.Name, Title: cmp.Or(t.Title, t.Name, host), To: to, Zone: s.Zone(t.Name), URL: s.URL(), HasScanner: s.HasVirusScanner()})
	}
	return all
}

// listAdmins returns a tenant's own admins: those of the file, the console and its list of mailboxes.
func (s *Site) listAdmins(t backend.Tenant) []string {
	all := slices.Clone(t.Admins)
	for _, r := range s.book.Of(policy.TenantOwner+t.Name, settings.Admin) {
		all = append(all, r.Name)
	}
	if index := s.book.MailboxIndex(); index.HasRoles(t.Name) {
		owns := func(domain string) bool { name, ok := s.TenantOf(domain); return ok && name == t.Name }
		list := mailboxes.List{Index: index, Tenant: t.Name, Owns: owns}
		page, _ := list.Page("", "", list.Size())
		for _, m := range page {
			if m.Role == "admin" && owns(policy.DomainOf(m.Address)) {
				all = append(all, m.Address)
			}
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
