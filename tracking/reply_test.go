package tracking

import "testing"

func TestReplyIsHiddenWithItsRecipient(t *testing.T) {
	for name, c := range map[string]struct {
		hidden  Recipient
		isShown bool
	}{
		"a Bcc":                       {Recipient{Code: 250}, false},
		"a full mailbox":              {Recipient{Code: 250, Verdict: "refused_by_server"}, false},
		"refused at RCPT":             {Recipient{Code: 550, Verdict: "refused_by_server"}, false},
		"another tenant's, refused":   {Recipient{Tenant: "shop", Code: 550, Verdict: "refused_by_server"}, false},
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
