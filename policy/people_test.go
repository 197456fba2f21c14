package policy

import (
	"math"
	"testing"
)

// household has the decisions of two mailboxes, by name in lower case.
type household struct {
	NoPeople
	decided  map[string]Personal
	released map[string]string
}

func (h household) Of(to Mailbox, _ Origin) Personal { return h.decided[keyOf(to)] }
func (h household) ReleasedDespite(to Mailbox, hold, _ string) bool {
	return h.released[keyOf(to)] == hold
}
func keyOf(m Mailbox) string { key, _ := m.appendKey(nil); return string(key) }
func toMailbox(t *testing.T, text string) (m Mailbox) {
	t.Helper()
	m, err := ParseMailbox(text)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// The mailbox whose decisions apply to an address.
func TestPerson(t *testing.T) {
	s := mustNew(t, Settings{
		Routes:    []Route{{Domains: []string{"y.test"}, Servers: []Server{{Address: "u.test:25"}}}},
		Aliases:   map[string]string{"office@y.test": "ann+desk@y.test"},
		Mailboxes: map[string]Level{"ann@y.test": {SubjectMark: new("[ann]")}, "ann+shop@y.test": {SubjectMark: new("[shop]")}},
		People: household{
			decided:  map[string]Personal{"ann@y.test": {Listing: Blocked, Sensitivity: 1}, "bob@y.test": {Sensitivity: math.NaN()}},
			released: map[string]string{"ann@y.test": "K", "office@y.test": "L"},
		},
	})
	for _, c := range []struct{ to, person, mark string }{
		{"ann@y.test", "ann@y.test", "[ann]"},
		{"Ann+x+y@Y.test", "ann@y.test", "[ann]"},
		{"ann+shop@y.test", "ann+shop@y.test", "[shop]"}, // a setting names it
		{"office@y.test", "ann@y.test", "[ann]"},
		{"Office+shop@y.test", "ann@y.test", ""}, // its server gets this address, not the alias's target
		{"+ann@y.test", "+ann@y.test", ""},
		{"bob@y.test", "bob@y.test", ""},
	} {
		to := toMailbox(t, c.to)
		if got := keyOf(s.Person(to)); got != c.person {
			t.Errorf("%s is %s, want %s", c.to, got, c.person)
		}
		if got := s.Scope(to).mark; got != c.mark {
			t.Errorf("%s has the mark %q, want %q", c.to, got, c.mark)
		}
		want := Personal{}
		if c.person == "ann@y.test" {
			want.Listing = Blocked
		}
		if got := s.Personal(to, Origin{}); got != want {
			t.Errorf("%s has decided %+v, want %+v", c.to, got, want)
		}
		if got := s.Released(to, "K"); got != (c.person == "ann@y.test") {
			t.Errorf("%s has released K: %v", c.to, got)
		}
		if got := s.Released(to, "L"); got != (c.to == "office@y.test") {
			t.Errorf("%s has released L: %v", c.to, got)
		}
	}
}

// Messages that are quarantined at their sender, at each stage, before and after their release.
func TestDecideHeld(t *testing.T) {
	quarantine, tag, discard := Quarantine, Tag, Discard
	s := mustNew(t, Settings{
		Routes: []Route{{Domains: []string{"y.test"}, Servers: []Server{{Address: "u.test:25"}}}},
		Level: Level{
			Quarantine: AtSender, Contact: "https://y.test/help",
			Thresholds: Thresholds{Tag: new(2.0), Quarantine: new(5.0), Reject: new(9.0), Greylist: new(4.0)},
			Greylist:   Greylist{Mode: GreylistDoubt},
			Rules:      map[string]RuleSetting{"m.aside": {Action: &quarantine}, "m.tag": {Action: &tag}, "m.drop": {Action: &discard}},
		},
	})
	points := func(n float64) []Finding { return []Finding{{Rule: "m.points", Score: n}} }
	for _, c := range []struct {
		name     string
		found    []Finding
		before   Action // AtRCPT
		held     bool
		action   Action
		released Action
		strict   Action // with half the thresholds
	}{
		{"little", points(1), Deliver, false, Deliver, Deliver, Tag},
		{"enough to tag", points(3), Tag, false, Tag, Deliver, Defer},
		{"enough to hold", points(6), Quarantine, true, Defer, Deliver, Reject},
		{"enough to refuse", points(10), Reject, false, Reject, Deliver, Reject},
		{"a rule that quarantines", []Finding{{Rule: "m.aside"}}, Quarantine, true, Defer, Deliver, Defer},
		{"a rule that tags", []Finding{{Rule: "m.tag"}}, Tag, false, Tag, Deliver, Tag},
		{"a rule that discards", []Finding{{Rule: "m.drop"}}, Discard, false, Discard, Discard, Discard},
		{"a virus", append(points(6), Finding{Rule: "m.virus", Force: Reject}), Reject, false, Reject, Reject, Reject},
		{"a scanner that is down", append(points(6), Finding{Rule: "m.failed", Force: Defer}), Defer, false, Defer, Defer, Reject},
	} {
		if d := s.Decide(&Case{Stage: AtRCPT, Findings: c.found}); d.Action != c.before || d.Held {
			t.Errorf("%s, at RCPT: %s, held %v", c.name, d.Action, d.Held)
		}
		d := s.Decide(&Case{Findings: c.found})
		if d.Action != c.action || d.Held != c.held || d.Held && (d.Contact == "" || d.Route != nil || d.Rule == "") {
			t.Errorf("%s: %+v", c.name, d)
		}
		if d.Held && c.name == "enough to hold" && d.Greylist == "" {
			t.Errorf("%s: a new sender is not greylisted first", c.name)
		}
		if d := s.Decide(&Case{Findings: c.found, Released: true}); d.Action != c.released || d.Held || d.Greylist != "" || d.Released == d.Refuses() {
			t.Errorf("%s, released: %+v", c.name, d)
		}
		if d := s.Decide(&Case{Findings: c.found, Personal: Personal{Sensitivity: 0.5}}); d.Action != c.strict {
			t.Errorf("%s, for a strict mailbox: %s", c.name, d.Action)
		}
	}
	blocked := Case{Findings: points(6), Released: true, Personal: Personal{Listing: Blocked}}
	if d := s.Decide(&blocked); d.Action != Reject || d.Rule != RuleBlock || blocked.Added[0].Detail != "mailbox" {
		t.Errorf("a block made since: %+v", d)
	}
}

// A hold key is the same at each attempt, and does not reveal an address.
func TestHoldKey(t *testing.T) {
	key := HoldKey("a@x.test", "<1@x.test>")
	if key != HoldKey("A@X.test", " <1@x.test>\r\n") || len(key) != 32 {
		t.Error(key)
	}
	for _, other := range []string{HoldKey("b@x.test", "<1@x.test>"), HoldKey("a@x.test", "<2@x.test>"), HoldKey("a@x.test", ""), HoldKey("", "")} {
		if other == key {
			t.Error("two messages have one key")
		}
	}
}
