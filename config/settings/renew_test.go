package settings

import (
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/policy"
	"sluice/test/smtptest"
	"sluice/test/storetest"
)

// providerFile has tenants of every shape: with a route of their own, on a shared one, with a
// pattern, named only by a route, and with a route that a rule names.
func providerFile(catchAll bool) policy.Settings {
	mx := []policy.Server{{Address: "mx1.test:25"}, {Address: "mx2.test:25", Priority: 1}}
	s := policy.Settings{
		Provision: "customers",
		Routes: []policy.Route{
			{Name: "customers", Servers: mx, Username: "u", Password: "p", Contact: "help@p1.test"},
			{Domains: []string{"own.test", "OWN2.test"}, Tenant: "own", Servers: mx[:1]},
			{Domains: []string{"implied.test"}, Tenant: "implied", Servers: mx},
			{Domains: []string{"shared1.test", "shared2.test", "nobody.test"}, Servers: mx},
			{Domains: []string{".wide.test"}, Servers: mx},
			{Name: "aside", Domains: []string{"aside.test"}, Tenant: "aside", Servers: mx},
		},
		Level: policy.Level{Thresholds: policy.Thresholds{Tag: points(5), Reject: points(15)}, Contact: "a@own.test"},
		Tenants: []policy.Tenant{
			{
				Name: "own", Level: policy.Level{Quarantine: "aside"},
				Aliases:      map[string]string{"b@own.test": "a+x@shared1.test"},
				Mailboxes:    map[string]policy.Level{"a@own2.test": {Thresholds: policy.Thresholds{Tag: points(9)}}},
				DomainLevels: map[string]policy.Level{"own2.test": {Shadow: true}},
			},
			{Name: "shared1", Domains: []string{"shared1.test"}},
			{Name: "shared2", Domains: []string{"shared2.test"}},
			{Name: "wide", Domains: []string{".wide.test"}},
		},
		DomainLevels: map[string]policy.Level{".sub.test": {Digest: &policy.Digest{At: []string{"09:00"}}}},
		Mailboxes:    map[string]policy.Level{"a+x@p2.test": {Soft: true}, "a@implied.test": {Shadow: true}},
		Aliases:      map[string]string{"postmaster@implied.test": "b@own.test"},
	}
	if catchAll {
		s.Routes = append(s.Routes, policy.Route{Domains: []string{"*"}, Servers: mx})
	}
	return s
}

var (
	someTenants = []string{"p1", "p2", "p3", "own", "implied", "shared1", "wide", "aside", ""}
	someDomains = []string{
		"p1.test", "p2.test", "p3.test", "p4.sub.test",
		"own.test", "own2.test", "implied.test", "shared1.test", "shared2.test", "x.wide.test", "aside.test", "nobody.test",
	}
	someLocals = []string{"a", "b", "a+x", "help", "postmaster"}
)

// randomChange returns a change that is valid by itself. Most are about the first tenants and domains.
func randomChange(chance *rand.Rand) Change {
	pick := func(all []string) string { return all[min(chance.IntN(len(all)), chance.IntN(len(all)))] }
	address := func() string { return pick(someLocals) + "@" + pick(someDomains) }
	tenant := policy.TenantOwner + pick(someTenants)
	owner := pick([]string{tenant, pick(someDomains), address()})
	var c Change
	switch chance.IntN(9) {
	case 0:
		c = Change{Owner: policy.TenantOwner + pick(someTenants[:3]), Kind: Tenant, Value: yes}
	case 1, 2:
		c = Change{Owner: pick(someDomains[:5]), Kind: Domain, Value: pick(someTenants[:6])}
	case 3:
		c = Change{Owner: owner, Kind: Threshold, Name: pick([]string{"tag", "reject"}), Value: fmt.Sprint(1 + chance.IntN(20))}
	case 4:
		c = Change{Owner: owner, Kind: Block, Name: "spam.test", Value: yes}
	case 5:
		c = Change{Owner: pick([]string{tenant, pick(someDomains)}), Kind: Servers, Value: pick([]string{"new.test:25", "mx2.test:25"})}
	case 6:
		c = Change{Owner: pick([]string{tenant, pick(someDomains)}), Kind: Digest, Value: `{"zone": "Europe/Berlin"}`}
	default:
		from := address()
		c = Change{Owner: pick([]string{policy.DomainOf(from), tenant}), Kind: Alias, Name: from, Value: address()}
	}
	if chance.IntN(5) == 0 {
		c.Value = ""
	}
	return c
}

// answers returns all that a Snapshot says about the tenants, domains and addresses above.
func answers(s *policy.Snapshot) map[string]string {
	all := map[string]string{"tenants": fmt.Sprint(s.Tenants()), "owners": fmt.Sprint(slices.Sorted(s.Owners()))}
	values := func(owner string) string {
		v := s.InForce(owner)
		return fmt.Sprint(*v.Thresholds.Tag, *v.Thresholds.Reject, v.Digest)
	}
	for _, rt := range s.Routes() {
		all["route "+rt.Name] += fmt.Sprintf("%+v %t", *rt, s.RouteNamed(rt.Name) == rt)
	}
	for _, name := range someTenants {
		all["tenant "+name] = fmt.Sprint(s.DomainsOf(name), values(policy.TenantOwner+name), s.SenderScope(name, policy.Mailbox{}).ID())
	}
	text := func(m policy.Mailbox) string { return string(m.AppendTo(nil)) }
	for _, domain := range someDomains {
		holder, ours := s.HolderOf(domain)
		all[domain] = fmt.Sprint(s.TenantOf(domain), holder, ours, values(domain))
		if rt := s.Route(domain); rt != nil {
			all[domain] += fmt.Sprint(rt.Name, s.RouteNamed(rt.Name) == rt)
		}
		for _, local := range someLocals {
			m := policy.Mailbox{Local: local, Domain: domain}
			to, _ := s.Alias(m)
			var through []string
			for _, alias := range s.AliasesThrough(m) {
				through = append(through, text(alias))
			}
			slices.Sort(through)
			sc := s.Scope(m)
			all[text(m)] = fmt.Sprint(sc.ID(), sc.TenantDomains(), text(to), text(s.Person(m)), through, s.Receives(m), values(text(m)))
		}
	}
	return all
}

// A Snapshot that was changed tenant by tenant answers like one that is made from nothing, and earlier
// ones do not change. Some changes bypass Put's checks, as those of two pods at one moment do.
func TestRenewEqualsPolicy(t *testing.T) {
	smtptest.Slow(t)
	shared, steps := 0, 0
	for seed := range uint64(24) {
		chance, settings := rand.New(rand.NewPCG(seed, 1)), providerFile(seed%4 == 0)
		b := Open(Config{})
		last, err := b.Policy(settings, nil)
		if err != nil {
			t.Fatal(err)
		}
		before := answers(last)
		var history []string
		for range 40 {
			for range 1 + chance.IntN(2) {
				c := randomChange(chance)
				if wanted, err := b.compared([]Change{c}); err == nil && slices.ContainsFunc(wanted, func(c checked) bool { return !c.needless }) && chance.IntN(4) == 0 {
					wanted, _ = b.effective(wanted)
					_, err = b.write(t.Context(), Author{Name: "it"}, nil, wanted)
					history = append(history, fmt.Sprintf("unchecked %v: %v", c, err))
				} else {
					history = append(history, fmt.Sprintf("%v: %v", c, b.Put(t.Context(), Author{Name: "it"}, c)))
				}
			}
			s := b.Renew()
			whole, err := b.applyAll(b.view.file)
			if err != nil {
				t.Fatal(err)
			}
			got, want := answers(s), answers(whole.snapshot)
			for _, key := range slices.Concat(slices.Sorted(maps.Keys(want)), slices.Sorted(maps.Keys(got))) {
				if got[key] != want[key] {
					t.Fatalf("seed %d, %s:\n got %s\nwant %s\nafter\n%s", seed, key, got[key], want[key], strings.Join(history, "\n"))
				}
			}
			if !maps.Equal(answers(last), before) {
				t.Fatalf("seed %d: the Snapshot before has changed after\n%s", seed, strings.Join(history, "\n"))
			}
			if steps++; s != last && s.RouteNamed("customers") == last.RouteNamed("customers") {
				shared++
			}
			last, before = s, got
		}
	}
	if shared < steps/4 {
		t.Errorf("only %d of %d changes were made without computing everything", shared, steps)
	}
}

func TestProvisionedDomainsGetRoutes(t *testing.T) {
	now := time.Now()
	b := Open(Config{Now: func() time.Time { return now }})
	first, _ := b.Policy(providerFile(false), nil)
	put := func(changes ...Change) *policy.Snapshot {
		t.Helper()
		if err := b.Put(t.Context(), Author{Name: "it"}, changes...); err != nil {
			t.Fatal(err)
		}
		return b.Renew()
	}
	s := put(
		Change{Owner: "tenant:shop", Kind: Tenant, Value: yes},
		Change{Owner: "shop.test", Kind: Domain, Value: "shop"},
		Change{Owner: "tenant:shop", Kind: Servers, Value: "theirs.test:25"},
		Change{Owner: "tenant:shop", Kind: Alias, Name: "sales@shop.test", Value: "sue@shop.test"},
		Change{Owner: "tenant:shop", Kind: Threshold, Name: "tag", Value: "2", Until: now.Add(time.Hour)},
	)
	rt := s.Route("shop.test")
	if got := fmt.Sprint(rt.Name, " ", rt.Template, " ", rt.Tenant, rt.PublicOnly); got != "tenant:shop customers shop[theirs.test:25]" {
		t.Errorf("the route is %s", got)
	}
	if s.Route("own.test") != first.Route("own.test") || first.Route("shop.test") != nil {
		t.Error("other routes were made anew, or the first Snapshot has changed")
	}
	if now = now.Add(2 * time.Hour); *s.InForce("shop.test").Thresholds.Tag != 2 || *b.Renew().InForce("shop.test").Thresholds.Tag != 5 {
		t.Error("the threshold does not hold for an hour")
	}
	if s = put(Change{Owner: "own.test", Kind: Domain, Value: "shop"}); s.TenantOf("own.test") != "own" || len(b.Problems()) != 1 {
		t.Errorf("a domain of the file is %q's, with the problems %v", s.TenantOf("own.test"), b.Problems())
	}
	if s = put(Change{Owner: "tenant:shop", Kind: Tenant}); s.Route("shop.test") != nil || slices.Contains(s.Tenants(), "shop") || len(b.Problems()) != 0 {
		t.Errorf("after the deletion: tenants %v, problems %v", s.Tenants(), b.Problems())
	}
}

func TestPolicyFromEqualsPolicy(t *testing.T) {
	file := providerFile(false)
	file.Live = new(policy.LiveLists)
	built, err := policy.New(file)
	if err != nil {
		t.Fatal(err)
	}
	file.ReleaseWord = func(string) string { return "word" }
	for _, live := range []*policy.LiveLists{file.Live, new(policy.LiveLists)} {
		b := Open(Config{Stores: []store.Store{storetest.NewMemory("one")}, Keys: seal.New([]byte("a secret")), Log: slog.New(slog.DiscardHandler)})
		shares := live == file.Live
		file := file
		file.Live = live
		s, err := b.Policy(file, built)
		if err != nil {
			t.Fatal(err)
		}
		if shared := s.Routes()[0] == built.Routes()[0]; shared != shares || !s.Incomplete() || !s.Soft(nil, nil) || built.Soft(nil, nil) {
			t.Errorf("before the store is read: shared %t, incomplete %t, soft %t", shared, s.Incomplete(), s.Soft(nil, nil))
		}
		b.complete()
		next := b.Renew()
		if next.Incomplete() || next.Soft(nil, nil) || next.Routes()[0] != s.Routes()[0] {
			t.Errorf("after it is read: incomplete %t, soft %t, or it was built again", next.Incomplete(), next.Soft(nil, nil))
		}
		if whole, err := b.Policy(file, nil); err != nil || !maps.Equal(answers(next), answers(whole)) {
			t.Errorf("the answers differ from those of Policy: %v", err)
		}
	}
}

// A reload recomputes only the tenants that have records.
func TestPolicyFromKeepsTenantsWithoutRecords(t *testing.T) {
	file, shared := providerFile(false), 0
	for i := range 40 {
		name := fmt.Sprint("more", i)
		file.Routes = append(file.Routes, policy.Route{Domains: []string{name + ".test"}, Tenant: name, Servers: file.Routes[0].Servers})
	}
	built, err := policy.New(file)
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(60) {
		chance, b := rand.New(rand.NewPCG(seed, 2)), Open(Config{})
		for range 1 + chance.IntN(8) {
			_ = b.Put(t.Context(), Author{Name: "it"}, randomChange(chance)) // without a file, nothing contradicts
		}
		s, err := b.Policy(file, built)
		if err != nil {
			t.Fatal(err)
		}
		problems := fmt.Sprint(b.Problems())
		if whole, err := b.Policy(file, nil); err != nil || !maps.Equal(answers(s), answers(whole)) || problems != fmt.Sprint(b.Problems()) {
			t.Fatalf("seed %d: the answers or problems differ from those of Policy: %v\n%s\n%v", seed, err, problems, b.Problems())
		}
		if len(b.laid) > 0 && s.Route("more7.test") == built.Route("more7.test") {
			shared++
		}
	}
	if shared < 10 {
		t.Errorf("only %d reloads were made without computing everything", shared)
	}
}
