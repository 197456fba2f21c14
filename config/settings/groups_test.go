package settings

import (
	"testing"

	"sluice/policy"
	"sluice/policy/banlist"
)

// What people have set for a group is in force for its members, and goes where its tenant goes.
func TestGroupFollowsItsTenant(t *testing.T) {
	b := Open(Config{})
	load := func(tenant, domain string) (banned int) {
		t.Helper()
		file := policy.Settings{
			Routes:  []policy.Route{{Tenant: tenant, Domains: []string{domain}, Servers: []policy.Server{{Address: "mx.test:25"}}}},
			Tenants: []policy.Tenant{{Name: tenant, Level: policy.Level{Groups: []policy.Group{{Name: "finance", Members: []string{"ann@" + domain}}}}}},
		}
		if _, err := b.Policy(file, nil); err != nil {
			t.Fatal(err)
		}
		b.People().FollowFile(t.Context())
		return len(b.Renew().Scope(policy.Mailbox{Local: "ann", Domain: domain}).Banned())
	}
	load("school", "a.test")
	if err := b.Put(t.Context(), Author{Name: "it"}, Change{Owner: "group:school/finance", Kind: banlist.Setting, Name: "word:gift cards", Value: yes}); err != nil {
		t.Fatal(err)
	}
	if same, renamed, other := load("school", "a.test"), load("academy", "a.test"), load("academy", "b.test"); same != 1 || renamed != 1 || other != 0 {
		t.Errorf("lists of the tenant: %d; under a new name: %d; of another customer with that name: %d", same, renamed, other)
	}
	if Validate(Change{Owner: "group:school/finance", Kind: Servers, Value: "mx.test:25"}) == nil {
		t.Error("a group can have servers")
	}
}
