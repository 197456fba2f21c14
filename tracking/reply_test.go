package tracking

import (
	"strings"
	"testing"

	"sluice/policy"
)

func TestReplyIsHiddenWithItsRecipient(t *testing.T) {
	for name, c := range map[string]struct {
		hidden  Recipient
		isShown bool
	}{
		"a Bcc":                       {Recipient{Code: 250}, false},
		"a full mailbox":              {Recipient{Code: 250, Verdict: "refused_by_server"}, false},
		"refused at RCPT":             {Recipient{Code: 550, Verdict: "refused_by_server"}, false},
		"another tenant's alias":      {Recipient{Tenant: "shop", Code: 250}, false},
		"another tenant's, not asked": {Recipient{Tenant: "shop", Code: 452, Verdict: "deferred"}, true},
	} {
		m, err := newMatcher(&Query{Owners: []string{"bea@school.test"}}, nil)
		if err != nil {
			t.Fatal(err)
		}
		c.hidden.Address = "head@hidden.test"
		o := Outcome{Verdict: "delivered", Reply: "250 2.0.0 Saved", To: []Recipient{c.hidden, {Address: "bea@school.test", Code: 250}}}
		if !m.admit(&o) || len(o.To) != 1 || (o.Reply != "") != c.isShown {
			t.Errorf("%s: Bea sees %+v, and the reply %q", name, o.To, o.Reply)
		}
	}
}

func TestReplyNamesOnlyTheVisitor(t *testing.T) {
	isBea := func(r Recipient) bool { return r.Address == "bea@school.test" }
	own := Outcome{
		Verdict: "refused_by_server", Reply: "552 5.2.2 <bea@school.test> is full",
		To: []Recipient{{Address: "head@school.test", Code: 550}, {Address: "bea@school.test", Code: 552}},
	}
	if got := own.replyFor(isBea); got != own.Reply {
		t.Errorf("of her own refusal she reads %q", got)
	}
	aside := Outcome{
		Verdict: "quarantined", Reply: "250 2.0.0 <box@aside.test> Saved",
		To: []Recipient{{Address: "bea@school.test", Code: 250, Weight: policy.Weight{Action: policy.Quarantine}}},
	}
	if got := aside.replyFor(isBea); strings.Contains(got, "box") || !strings.Contains(got, "Saved") {
		t.Errorf("of the quarantine's reply she reads %q", got)
	}
}
