package settings

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"sluice/policy"
)

func points(n float64) *float64 { return &n }

// file is a configuration with a tenant, a route of several domains, patterns and aliases.
func file() policy.Settings {
	mx := []policy.Server{{Address: "mx1.test:25", MaxConnections: 7}, {Address: "mx2.test:25", Priority: 1}}
	var blocked policy.List
	blocked.Add("file.test")
	return policy.Settings{
		Routes: []policy.Route{
			{Domains: []string{"school.test", "SCHOOL2.test"}, Tenant: "school", Servers: mx, Username: "u", Password: "p"},
			{Domains: []string{"other.test", ".many.test"}, Servers: mx},
			{Name: "quarantine", Servers: mx},
		},
		Level: policy.Level{
			Thresholds: policy.Thresholds{Tag: points(5), Quarantine: points(10), Reject: points(15)},
			Quarantine: "quarantine", Block: &blocked,
		},
		Tenants: []policy.Tenant{{
			Name:      "school",
			Aliases:   map[string]string{"Info@school.test": "ann@school.test"},
			Mailboxes: map[string]policy.Level{"Bob+x@School.test": {Thresholds: policy.Thresholds{Tag: points(3)}}},
		}},
		DomainLevels: map[string]policy.Level{".many.test": {Thresholds: policy.Thresholds{Tag: points(4)}}},
	}
}

// decide returns the threshold that a score reaches for mail to an address.
func decide(s *policy.Snapshot, to string, score float64) policy.Disposition {
	m, err := policy.ParseMailbox(to)
	if err != nil {
		panic(err)
	}
	return s.Decide(&policy.Case{Scope: s.Scope(m), Findings: []policy.Finding{{Rule: "x", Score: score}}})
}

func TestPolicy(t *testing.T) {
	b := Open(Config{})
	if _, err := b.Policy(file(), nil); err != nil {
		t.Fatal(err)
	}
	for _, c := range []Change{
		{Owner: "tenant:", Kind: Block, Name: "all.test", Value: yes},
		{Owner: "tenant:", Kind: Allow, Name: "a@file.test", Value: yes},
		{Owner: "tenant:school", Kind: Threshold, Name: "tag", Value: "6"},
		{Owner: "school2.test", Kind: Threshold, Name: "tag", Value: "7"},
		{Owner: "x.many.test", Kind: SubjectMark, Value: "[x]"},
		{Owner: "bob+x@school.test", Kind: Threshold, Name: "reject", Value: "12"},
		{Owner: "tenant:school", Kind: Alias, Name: "info@school.test", Value: "bob@school.test"},
		{Owner: "school.test", Kind: Alias, Name: "office@school.test", Value: "ann@school.test"},
		{Owner: "school.test", Kind: Servers, Value: "mx2.test:25 mx1.test:25"},
		{Owner: "y.many.test", Kind: Servers, Value: "new.test:25"},
	} {
		if err := b.Put(t.Context(), Author{Name: "it"}, c); err != nil {
			t.Fatalf("%+v: %v", c, err)
		}
	}
	before := fmt.Sprint(file())
	settings := file()
	s, err := b.Policy(settings, nil)
	if err != nil || len(b.Problems()) > 0 {
		t.Fatal(err, b.Problems())
	}
	if len(settings.Tenants[0].Aliases) != 1 || len(settings.DomainLevels) != 1 || len(fmt.Sprint(settings)) != len(before) {
		t.Error("the file's settings have changed")
	}
	for to, tag := range map[string]float64{
		"ann@school.test": 6, "ann@school2.test": 7, "ann@other.test": 5, "ann@x.many.test": 4, "ann@z.many.test": 4, "bob+x@school.test": 3,
	} {
		if d := decide(s, to, tag); d.Action != policy.Tag || d.Threshold != tag {
			t.Errorf("%s: with %v points %v, threshold %v", to, tag, d.Action, d.Threshold)
		}
		if d := decide(s, to, tag-1); d.Action != policy.Deliver {
			t.Errorf("%s: with %v points %v", to, tag-1, d.Action)
		}
	}
	if d := decide(s, "bob+x@school.test", 12); d.Action != policy.Reject {
		t.Errorf("Bob's mailbox has other thresholds: %v", d.Action)
	}
	if d := decide(s, "ann@x.many.test", 4); d.Mark != "[x]" {
		t.Errorf("the mark is %q", d.Mark)
	}
	ann := policy.Mailbox{Local: "ann", Domain: "other.test"}
	for sender, want := range map[string]policy.Listing{"b@all.test": policy.Blocked, "a@file.test": policy.Allowed, "b@file.test": policy.Blocked} {
		m, _ := policy.ParseMailbox(sender)
		if got := s.Scope(ann).Listed(m, netip.Addr{}); got != want {
			t.Errorf("%s is %d, want %d", sender, got, want)
		}
	}
	for from, want := range map[string]string{"info": "bob", "office": "ann"} {
		if to, _ := s.Alias(policy.Mailbox{Local: from, Domain: "school.test"}); to.Local != want {
			t.Errorf("%s stands for %s", from, to.Local)
		}
	}
	for domain, want := range map[string]string{
		"school.test": "mx2.test:25 mx1.test:25", "school2.test": "mx1.test:25 mx2.test:25", "y.many.test": "new.test:25", "z.many.test": "mx1.test:25 mx2.test:25",
	} {
		r := s.Route(domain)
		var got []string
		for _, server := range r.Servers {
			got = append(got, server.Address)
		}
		if strings.Join(got, " ") != want || r.Servers[0].Priority > r.Servers[len(r.Servers)-1].Priority {
			t.Errorf("%s has the servers %v, want %s", domain, r.Servers, want)
		}
		if domain == "school.test" && (r.Password != "p" || r.Servers[1].MaxConnections != 7 || r.Tenant != "school") {
			t.Errorf("the route has lost something: %+v", r)
		}
	}
}

// TestFileChanges has a file that no longer agrees with people's changes. Those that still fit stay in
// force, and the others are reported.
func TestFileChanges(t *testing.T) {
	b := Open(Config{})
	b.Policy(file(), nil)
	for i, c := range []Change{
		{Owner: "tenant:school", Kind: Threshold, Name: "reject", Value: "11"},
		{Owner: "other.test", Kind: Alias, Name: "a@other.test", Value: "ann@school.test"},
		{Owner: "other.test", Kind: Alias, Name: "b@other.test", Value: "ann@other.test"},
		{Owner: "other.test", Kind: SubjectMark, Value: "[x]"},
	} {
		if err := b.Put(t.Context(), Author{Name: "it"}, c); err != nil {
			t.Fatal(i, err)
		}
	}
	changed := file()
	changed.Routes[0].Domains = []string{"school2.test"} // so nobody takes mail for ann@school.test
	changed.Tenants = nil
	changed.Thresholds.Quarantine = points(12) // above the tenant's
	s, err := b.Policy(changed, nil)
	if err != nil {
		t.Fatal(err)
	}
	if problems := b.Problems(); len(problems) != 2 {
		t.Errorf("problems: %v", problems)
	}
	// Other changes can still be made, and are checked.
	if err := b.Put(t.Context(), Author{Name: "it"}, Change{Owner: "other.test", Kind: Threshold, Name: "tag", Value: "11"}); err != nil {
		t.Error(err)
	}
	if err := b.Put(t.Context(), Author{Name: "it"}, Change{Owner: "other.test", Kind: Threshold, Name: "tag", Value: "13"}); err == nil {
		t.Error("a threshold above the next was taken")
	}
	if _, ok := s.Alias(policy.Mailbox{Local: "b", Domain: "other.test"}); !ok || decide(s, "ann@other.test", 5).Mark != "[x]" {
		t.Error("what fits is not in force")
	}
	// A customer leaves: nobody needs to hear of what he had set.
	changed.Routes = changed.Routes[1:]
	changed.Routes[0].Domains = []string{"new.test"}
	if _, err := b.Policy(changed, nil); err != nil || len(b.Problems()) != 0 {
		t.Errorf("%v, problems: %v", err, b.Problems())
	}
	changed.Routes[0].Servers = nil
	if _, err := b.Policy(changed, nil); err == nil {
		t.Error("an error of the file itself is hidden")
	}
}

func TestPutAgreesWithTheFile(t *testing.T) {
	b := Open(Config{})
	b.Policy(file(), nil)
	err := b.Put(t.Context(), Author{Name: "it"}, Change{Owner: "school.test", Kind: Threshold, Name: "reject", Value: "8"})
	if err == nil || err.Error() != "value: below thresholds.quarantine" {
		t.Errorf("thresholds in the wrong order: %v", err)
	}
	err = b.Put(t.Context(), Author{Name: "it"},
		Change{Owner: "school.test", Kind: Threshold, Name: "reject", Value: "8"},
		Change{Owner: "school.test", Kind: Threshold, Name: "quarantine", Value: "7"})
	if err != nil {
		t.Errorf("in the right order: %v", err)
	}
	if err = b.Put(t.Context(), Author{Name: "it"}, Change{Owner: "tenant:school", Kind: Alias, Name: "x@other.test", Value: "ann@school.test"}); err == nil {
		t.Error("a tenant has an alias in somebody else's domain")
	}
}

func TestPeople(t *testing.T) {
	b := Open(Config{})
	people, err := b.Policy(file(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []Change{
		{Owner: "info@school.test", Kind: Block, Name: "y.test", Value: yes}, // Ann's alias
		{Owner: "ann@school.test", Kind: Block, Name: "192.0.2.0/24", Value: yes},
		{Owner: "ann@school.test", Kind: Allow, Name: "a@y.test", Value: yes},
		{Owner: "ann@school.test", Kind: Allow, Name: "gone@z.test", Value: yes},
		{Owner: "ann@school.test", Kind: Allow, Name: "gone@z.test"},
		{Owner: "ann@school.test", Kind: Sensitivity, Value: "strict"},
		{Owner: "ann@school.test", Kind: Release, Name: "key", Value: yes},
		{Owner: "bob@school.test", Kind: Block, Name: "y.test", Value: yes},
	} {
		if err := b.Put(t.Context(), Author{Name: "ann"}, c); err != nil {
			t.Fatal(err)
		}
	}
	ann := policy.Mailbox{Local: "Ann+shop", Domain: "School.test"}
	for _, c := range []struct {
		sender, peer string
		want         policy.Listing
	}{
		{"b@y.test", "198.51.100.1", policy.Blocked},
		{"a@y.test", "198.51.100.1", policy.Allowed},
		{"a@y.test", "192.0.2.1", policy.Blocked},
		{"gone@z.test", "198.51.100.1", policy.Unlisted},
	} {
		m, _ := policy.ParseMailbox(c.sender)
		if got := people.Personal(ann, policy.Origin{Sender: m, Peer: netip.MustParseAddr(c.peer)}); got.Listing != c.want || got.Sensitivity != 0.7 {
			t.Errorf("%s from %s: %+v, want %d", c.sender, c.peer, got, c.want)
		}
	}
	if !people.Released(ann, "key") || people.Released(ann, "other") || people.Released(policy.Mailbox{Local: "bob", Domain: "school.test"}, "key") {
		t.Error("released is not what Ann has released")
	}
	// The file names bob+x, so this is another mailbox than bob.
	if got := people.Personal(policy.Mailbox{Local: "bob+x", Domain: "school.test"}, policy.Origin{Sender: policy.Mailbox{Local: "a", Domain: "y.test"}}); got.Listing != policy.Unlisted {
		t.Errorf("bob+x has Bob's list: %+v", got)
	}
}
