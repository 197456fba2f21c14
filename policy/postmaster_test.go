package policy

import (
	"fmt"
	"testing"
)

// reachable has contacts at every level, and a postmaster at each kind of place.
func reachable(t *testing.T) *Snapshot {
	settings := site()
	settings.Routes[0].Domains = []string{"y.test", ".y.test", "z.test"}
	settings.Routes[0].Contact = "mailto:route@z.test"
	settings.Block = listOf(t, "foe.test")
	settings.Rules["set.listed"] = RuleSetting{Action: new(Reject)}
	settings.Tenants = []Tenant{{
		Name: "t", Domains: []string{"y.test", ".y.test"}, Level: Level{Contact: "Write to tenant@y.test."},
		DomainLevels: map[string]Level{".y.test": {Contact: "domain@sub.y.test"}},
		Mailboxes: map[string]Level{
			"postmaster@y.test": {SubjectMark: new("x")},
			"m@y.test":          {Contact: "M@y.test"},
			"plain@y.test":      {SubjectMark: new("x")},
		},
		Aliases: map[string]string{"postmaster@sub.y.test": "plain@y.test", "tenant@y.test": "info@z.test", "other@y.test": "postmaster@y.test"},
	}}
	return mustNew(t, settings)
}

// Every sender can reach postmasters and the contacts named in refusals.
func TestPostmaster(t *testing.T) {
	s := reachable(t)
	for _, c := range []struct {
		to   Mailbox
		want bool
	}{
		{Mailbox{Local: "postmaster"}, true},
		{Mailbox{"Postmaster", "Z.test"}, true},
		{Mailbox{"postmaster", "y.test"}, true},
		{Mailbox{"postmaster", "deep.sub.y.test"}, true},
		{Mailbox{"help", "y.test"}, true},
		{Mailbox{"route", "z.test"}, true},
		{Mailbox{"domain", "sub.y.test"}, true},
		{Mailbox{"m", "y.test"}, true},
		// Aliases: both the name that the sender used and the target can be a postmaster.
		{Mailbox{"postmaster", "sub.y.test"}, true},
		{Mailbox{"tenant", "y.test"}, true},
		{Mailbox{"other", "y.test"}, true},
		{Mailbox{"plain", "y.test"}, false},
		{Mailbox{"info", "z.test"}, false},
		{Mailbox{"u", "y.test"}, false},
		{Mailbox{"u", "z.test"}, false},
		{Mailbox{"postmaster2", "z.test"}, false},
		{Mailbox{}, false},
	} {
		sc := s.Scope(c.to)
		for _, foe := range []struct {
			name  string
			c     Case
			alone bool // refuses a postmaster's mail too
		}{
			{"block", Case{Sender: Mailbox{"a", "foe.test"}}, false},
			{"sender", Case{Findings: []Finding{{Rule: "a.listed", Force: Reject, Class: Sender}}}, false},
			{"score", Case{Findings: []Finding{score("a.x", 100)}}, false},
			{"set", Case{Findings: []Finding{{Rule: "set.listed", Class: Sender}}}, true},
			{"virus", Case{Findings: []Finding{force("a.virus", Reject)}}, true},
			{"failure", Case{Findings: []Finding{force("a.failed", Defer)}}, true},
			{"limit", Case{Findings: []Finding{{Rule: "a.x", Class: OverLimit}}}, true},
		} {
			for _, foe.c.Stage = range []Stage{AtRCPT, AtWindow, AtEnd} {
				foe.c.Scope = sc
				d := s.Decide(&foe.c)
				if passes := d.Action == Deliver; passes != (c.want && !foe.alone) {
					t.Errorf("to %s@%s, %s at stage %d: %+v", c.to.Local, c.to.Domain, foe.name, foe.c.Stage, d)
				}
			}
		}
	}
	if got, want := s.Scope(Mailbox{"postmaster", "sub.y.test"}).mark, "x"; got != want {
		t.Errorf("an alias has the mark %q, whom it stands for %q", got, want)
	}
	if s.Scope(Mailbox{"postmaster", "z.test"}) != s.Scope(Mailbox{"Postmaster", "z.test"}) {
		t.Error("one postmaster, two classes")
	}
}

func TestAddressIn(t *testing.T) {
	for text, want := range map[string]Mailbox{
		"":                                   {},
		"help@y.test":                        {"help", "y.test"},
		"mailto:help@y.test":                 {"help", "y.test"},
		"MailTo:help@y.test?subject=Refused": {"help", "y.test"},
		"Help desk <help@y.test>":            {"help", "y.test"},
		"see https://y.test/ or write to\nhelp@y.test.": {"help", "y.test"},
		"https://y.test/help":                           {},
		"https://u@y.test/":                             {},
		"mailto:":                                       {},
		"call us @noon":                                 {},
		"a@y.test or, better, b@y.test":                 {},
	} {
		if got, ok := addressIn(text); got != want || ok != (want != Mailbox{}) {
			t.Errorf("%q: %s@%s, %v", text, got.Local, got.Domain, ok)
		}
	}
}

// Postmasters of many mailboxes share Scopes.
func TestPostmasterScopesAreFew(t *testing.T) {
	settings := Settings{Routes: []Route{relay("main", "y.test")}, Mailboxes: map[string]Level{}}
	for i := range 50 {
		settings.Mailboxes[fmt.Sprintf("u%d@y.test", i)] = Level{SubjectMark: new(fmt.Sprint(i))}
	}
	s := mustNew(t, settings)
	for _, sc := range s.mailboxes.all() {
		if sc.forPostmaster != nil {
			t.Fatal("a mailbox's Scope has one for a postmaster")
		}
	}
}
