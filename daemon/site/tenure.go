package site

import (
	"context"
	"slices"
	"strings"
	"time"

	"sluice/mail/dnsname"
	"sluice/policy"
	"sluice/policy/mailaddr"
	"sluice/policy/tenure"
	"sluice/quarantine/vault/vaultmail"
	"sluice/tracking"
)

// Ledger returns who has each name.
func (s *Site) Ledger() tenure.Ledger { return s.book.People() }

// TenureOf implements tenure.Names.
func (s *Site) TenureOf(owner string) tenure.Tenure {
	return vaultmail.Names{Policy: s.Policy(), Ledger: s.Ledger()}.TenureOf(owner)
}

// ListHolders implements backend.Holders.
func (s *Site) ListHolders(name string) []tenure.Holder { return s.Ledger().ListHolders(name) }

// LastSignOut implements backend.SignOuts.
func (s *Site) LastSignOut(address string) tenure.SignOut { return s.Ledger().LastSignOut(address) }

// HasEnded implements backend.EndedSessions.
func (s *Site) HasEnded(id string) bool { return s.book.HasEnded(id) }

// EndSession implements backend.EndedSessions.
func (s *Site) EndSession(ctx context.Context, id string, life time.Duration) {
	s.book.EndSession(ctx, id, life)
}

// AwaitsRecords implements backend.Holders.
func (s *Site) AwaitsRecords() bool { return s.Incomplete() && s.book.Ready() != nil }

// Stamp is vault.Options.Stamp. Without the records it returns nil, and the time of the entry will decide.
func (s *Site) Stamp(tenant, mailbox string) *tenure.Stamp {
	if s.book.Incomplete() {
		return nil
	}
	return new(s.Ledger().Stamp(tenant, mailbox))
}

// Tenure returns which history of an owner is the present owner's, or nil if it has had no other.
func (s *Site) Tenure(owner string) *tracking.Tenure {
	if name, is := strings.CutPrefix(owner, policy.TenantOwner); is {
		return limitHistory(name, s.TenureOf(owner), 0, false)
	}
	if !strings.Contains(owner, "@") {
		domain := dnsname.Fold(owner)
		return limitHistory(s.Policy().TenantOf(domain), s.TenureOf(domain), 0, s.book.WasClaimed(domain))
	}
	address, mailbox := mailaddr.Fold(owner), s.Mailbox(owner)
	t, own := s.TenureOf(mailbox), s.TenureOf(address) // an alias's mail is that of its mailbox's tenant
	since, limited := max(t.Since, own.Since), own.Mark != "" || s.book.WasClaimed(policy.DomainOf(address))
	for seen := []string{mailbox}; !slices.Contains(seen, address); {
		hop, _ := policy.ParseMailbox(address)
		hop, _ = s.Policy().NextHop(hop)
		since, seen, address = max(since, s.TenureOf(address).Lent), append(seen, address), mailaddr.Fold(string(hop.AppendAddress(nil)))
	}
	return limitHistory(s.Policy().TenantOf(policy.DomainOf(mailbox)), t, since, limited)
}

// FindFilingTenants returns the tenants under which the history has the mail of an address or a domain that has had no
// other owner. It returns none if that may be any: versions before 0.9.0 filed a recipient without a tenant under that
// of the message.
func (s *Site) FindFilingTenants(owner string) []string {
	domains := []string{dnsname.Fold(owner)}
	if strings.Contains(owner, "@") { // an alias's mail is that of its mailbox's tenant
		domains = []string{policy.DomainOf(mailaddr.Fold(owner)), policy.DomainOf(s.Mailbox(owner))}
	}
	var tenants []string
	for _, domain := range domains {
		tenant := s.Policy().TenantOf(domain)
		if tenant == "" && s.Policy().Route(domain) != nil {
			return nil
		}
		tenants = append(tenants, tenant) // mail for a domain without a route is refused without a tenant
	}
	return tenants
}

func limitHistory(tenant string, t tenure.Tenure, since int64, limited bool) *tracking.Tenure {
	if t.IsWhole() && since == 0 && !limited {
		return nil
	}
	return &tracking.Tenure{Tenant: tenure.Join(tenant, t.Spans), Since: tenure.Time(since)}
}

// mustFollow reports whether the file has yet to be compared with the holders of names, and can be. That takes all
// records: an empty Book would make every name begin anew.
func (s *Site) mustFollow() bool {
	return !s.followed.Load() && !s.book.Incomplete() && s.book.Ready() == nil
}

// followFile does that, and returns what has changed hands. The caller must hold changing.
func (s *Site) followFile() []tenure.Passage {
	passages := s.Ledger().FollowFile(context.Background())
	s.followed.Store(true)
	for _, p := range passages {
		s.Parts.Log.Warn("the configuration file has changed who has a name", "change", p.String())
	}
	return passages
}
