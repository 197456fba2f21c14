package site

import (
	"context"
	"errors"
	"iter"
	"slices"
	"time"

	"sluice/console/backend"
	"sluice/daemon/assemble"
	"sluice/mail/dns"
	"sluice/mail/dnsname"
	"sluice/policy"
	"sluice/policy/routing"
	"sluice/quarantine/vault"
)

// The methods by which the console adds and removes tenants and domains. Its interface provider has
// their contracts.

func (s *Site) Provisions() bool                       { return s.conf().Provision.Route != "" }
func (s *Site) InFile(tenant string) bool              { return s.inFile(tenant) }
func (s *Site) FileNames(domain string) bool           { return s.book.FileNames(domain) }
func (s *Site) Barred(tenant string) (time.Time, bool) { return s.book.Barred(tenant) }
func (s *Site) WasClaimed(domain string) bool          { return s.book.WasClaimed(domain) }
func (s *Site) DomainsOf(tenant string) []string       { return s.book.DomainsOf(tenant) }

// TakesDomains needs stores also without provision.route: else a restart would reject the mail of added domains. Domains
// without a tenant are for sites that have no tenants, as nothing records who has had them.
func (s *Site) TakesDomains(tenant string) bool {
	if s.Provisions() {
		return tenant != ""
	}
	return s.Durable() && s.tenantIndex().homes()[tenant] != nil && (tenant != "" || s.Policy().CountTenants() == 0)
}

func (s *Site) TenantsAfter(name string) iter.Seq[backend.Tenant] {
	return s.TenantsFrom(name + "\x00")
}

// HasWaitingMail counts entries whose cards do not open, as they may be for the domain.
func (s *Site) HasWaitingMail(ctx context.Context, tenant, domain string) (bool, error) {
	if s.Parts.Vault == nil {
		return false, nil
	}
	t := s.TenureOf(policy.TenantOwner + tenant)
	q := vault.Query{Shelf: vault.Waiting, Scope: vault.OfTenants(t.Names...), Limit: 1, Match: func(e vault.Entry) bool {
		theirs, _ := policy.NormalDomain(policy.DomainOf(e.Card.Mailbox))
		return domain == "" && t.IsTenants(e.Card.Filing()) || theirs == domain
	}}
	for {
		page, err := s.Parts.Vault.List(ctx, q)
		found := len(page.Entries)+page.Damaged+page.KeyMissing > 0
		q.Next = page.Next
		if err != nil || found || q.Next == "" {
			return found, err
		}
	}
}

// LookUpTXT uses a resolver of its own: the cache would remember that the record was missing.
func (s *Site) LookUpTXT(ctx context.Context, name string) ([]string, error) {
	resolver := dns.New(s.conf().DNSSettings())
	defer resolver.Close()
	texts, err := resolver.LookupTXT(ctx, name)
	if dns.IsNotFound(err) {
		return nil, nil
	}
	return texts, err
}

// TestNew tests a server on provision.route.
func (s *Site) TestNew(ctx context.Context, t backend.ServerTest) error {
	template := provisionRoute(s.conf())
	if template == nil {
		return errors.New("the configuration file lacks provision.route")
	}
	domain := dnsname.InPattern("*")
	if len(t.Added) > 0 {
		domain = t.Added[0]
	}
	first := probe{server: t.Server, domain: domain, route: routeToTyped(template, template, t)}
	if err := s.checkTyped(ctx, first); err != nil {
		return err
	}
	_, err := s.testTyped(ctx, first, t.Added) // no mailbox is known yet
	return err
}

// provisionRoute returns the route that provision.route names, or nil.
func provisionRoute(l *assemble.Loaded) *policy.Route {
	if l.Provision.Route == "" {
		return nil
	}
	return l.Policy.RouteNamed(l.Provision.Route)
}

// fileRoute returns the route of the file from which a domain's route in force was made.
func (s *Site) fileRoute(state *State, domain string) *policy.Route {
	if tenant, _, claimed := s.book.Claim(domain); claimed && !s.book.FileNames(domain) && state.Setup.Policy.TenantOf(domain) == tenant {
		if template := provisionRoute(state.Config.Loaded); template != nil {
			return template
		}
		return s.tenantIndex().homes()[tenant]
	}
	if slices.Contains(s.listRouted(), domain) {
		return s.tenantIndex().homes()[""]
	}
	return state.filePolicy().Route(domain)
}

// listRouted returns the domains that were added without a tenant, and are in force.
func (s *Site) listRouted() (all []string) {
	for _, r := range s.book.Of(policy.Everybody, routing.Domain) {
		if tenant, ok := s.TenantOf(r.Name); ok && tenant == "" && !s.book.FileNames(r.Name) {
			all = append(all, r.Name)
		}
	}
	return all
}
