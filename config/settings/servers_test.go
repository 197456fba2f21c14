package settings

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"sluice/policy"
)

// trustIn returns the servers of a domain, each as "host=file", "host=operator" or "host=admin".
func trustIn(t *testing.T, b *Book, file policy.Settings, domain string) string {
	t.Helper()
	s, err := b.Policy(file, nil)
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	rt := s.Route(domain)
	for _, server := range rt.Servers {
		whose := map[[2]bool]string{{}: "file", {true, false}: "operator", {true, true}: "admin"}[[2]bool{slices.Contains(rt.Typed, server.Address), slices.Contains(rt.PublicOnly, server.Address)}]
		all = append(all, fmt.Sprint(strings.TrimSuffix(server.Address, ".test:25"), "=", whose))
	}
	return strings.Join(all, " ")
}

func TestWhoChoseAServer(t *testing.T) {
	type step struct{ who, owner, hosts string } // "old" before who: saved without a choice
	const domain, tenant = "school.test", "tenant:school"
	for _, c := range []struct {
		name  string
		steps []step
		want  string
	}{
		{"admin", []step{{"admin", domain, "a mx1"}}, "a=admin mx1=file"},
		{"operator", []step{{"operator", domain, "a MX2"}}, "a=operator mx2=file"},
		{"an admin keeps an operator's", []step{{"operator", domain, "a"}, {"admin", domain, "b a"}}, "b=admin a=operator"},
		{"an operator keeps an admin's", []step{{"admin", domain, "a"}, {"operator", domain, "b a"}}, "b=operator a=admin"},
		{"an admin brings an operator's back", []step{{"operator", domain, "a"}, {"operator", domain, ""}, {"admin", domain, "a"}}, "a=admin"},
		{"from the tenant", []step{{"operator", tenant, "a"}, {"admin", domain, "a b mx1"}}, "a=operator b=admin mx1=file"},
		{"over the tenant's", []step{{"admin", tenant, "a b"}, {"operator", domain, "a"}}, "a=operator"},
		{"from another domain", []step{{"operator", "school2.test", "a"}, {"admin", domain, "a"}}, "a=admin"},
		{"of another tenant's route", []step{{"admin", domain, "theirs"}}, "theirs=admin"},
		{"of the tenant's other route", []step{{"admin", tenant, "second"}}, "second=operator"},
		{"old admin", []step{{"old admin", domain, "a"}}, "a=admin"},
		{"old operator", []step{{"old operator", domain, "a"}}, "a=operator"},
		{"old ones in turn", []step{{"old operator", domain, "a"}, {"old admin", domain, "a b"}, {"old operator", domain, "a b c"}}, "a=operator b=admin c=operator"},
		{"old after new", []step{{"operator", domain, "a"}, {"old admin", domain, "a b"}}, "a=operator b=admin"},
		{"old ones bring it back", []step{{"operator", domain, "a"}, {"old admin", domain, "b"}, {"old admin", domain, "a"}}, "a=admin"},
		{"new after old", []step{{"old operator", domain, "a"}, {"admin", domain, "a b"}}, "a=operator b=admin"},
	} {
		f := file()
		f.Routes = append(f.Routes,
			policy.Route{Domains: []string{"firm.test"}, Tenant: "firm", Servers: []policy.Server{{Address: "theirs.test:25"}}},
			policy.Route{Domains: []string{"school3.test"}, Tenant: "school", Servers: []policy.Server{{Address: "second.test:25"}}})
		b := Open(Config{})
		b.SetOperators(func(who string) bool { return who == "old operator" })
		trustIn(t, b, f, domain)
		for _, s := range c.steps {
			change := Change{Owner: s.owner, Kind: Servers}
			for host := range strings.FieldsSeq(s.hosts) {
				change.Value += host + ".test:25 "
			}
			wanted, err := b.compared([]Change{change})
			if strings.HasPrefix(s.who, "old") {
				b.take(encode(wanted, s.who, b.newVersion(wanted)))
			} else {
				err = b.Put(t.Context(), Author{Name: s.who, IsOperator: s.who == "operator"}, change)
			}
			if err != nil {
				t.Fatal(c.name, err)
			}
		}
		if got := trustIn(t, b, f, domain); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
		if n := len(b.Changes(Filter{})); n != len(c.steps) {
			t.Errorf("%s: %d changes are listed, want %d", c.name, n, len(c.steps))
		}
	}
}

// TestChoiceOutlivesItsHistory forgets the record with which an operator added a server.
func TestChoiceOutlivesItsHistory(t *testing.T) {
	b := Open(Config{})
	for i := range maxVersions + 2 {
		if err := b.Put(t.Context(), Author{Name: "it", IsOperator: i == 0}, Change{Owner: "school.test", Kind: Servers, Value: fmt.Sprintf("a.test:25 b%d.test:25", i%2)}); err != nil {
			t.Fatal(err)
		}
	}
	if got := trustIn(t, b, file(), "school.test"); got != "a=operator b1=admin" {
		t.Error(got)
	}
}
