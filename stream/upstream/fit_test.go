package upstream

import (
	"testing"

	"sluice/mail/wire"
	"sluice/policy"
)

// A missing extension causes a 5xx only if all servers of the recipient are known to lack it, and
// if the envelope needs it.
func TestMismatch(t *testing.T) {
	const asked = wire.MaxTrace / 8 // is added to SIZE
	utf8 := func(m *wire.Mail, _ *wire.Rcpt) { m.SMTPUTF8 = true }
	for _, tt := range []struct {
		name  string
		ehlo  string // beside PIPELINING and SIZE
		ask   func(m *wire.Mail, r *wire.Rcpt)
		hosts int
		mail  string // what the server gets; empty: nothing is sent
		rcpt  string
		want  wire.Reply
	}{
		{"all ASCII", "DSN", utf8, 1, "MAIL FROM:<a@x.test>\r\n", "RCPT TO:<b@y.test>\r\n", wire.Reply{}},
		{"reverse-path", "DSN", func(m *wire.Mail, _ *wire.Rcpt) { m.SMTPUTF8, m.From = true, path(t, "ä@x.test") }, 1, "", "", wire.ReplyNoUTF8},
		{"reverse-path, a host unknown", "DSN", func(m *wire.Mail, _ *wire.Rcpt) { m.SMTPUTF8, m.From = true, path(t, "ä@x.test") }, 2, "", "", wire.ReplyShrunkOffer},
		{"recipient", "DSN", func(m *wire.Mail, r *wire.Rcpt) { m.SMTPUTF8, r.To = true, path(t, "ä@y.test") }, 1, "MAIL FROM:<a@x.test>\r\n", "", wire.ReplyNoUTF8},
		{"recipient, a host unknown", "DSN", func(m *wire.Mail, r *wire.Rcpt) { m.SMTPUTF8, r.To = true, path(t, "ä@y.test") }, 2, "MAIL FROM:<a@x.test>\r\n", "", wire.ReplyShrunkOffer},
		{"ORCPT", "DSN", func(m *wire.Mail, r *wire.Rcpt) { m.SMTPUTF8, r.ORcpt = true, "utf-8;ä@y.test" }, 1, "MAIL FROM:<a@x.test>\r\n", "", wire.ReplyNoUTF8},
		{"ORCPT that nobody is told", "8BITMIME", func(m *wire.Mail, r *wire.Rcpt) { m.SMTPUTF8, r.ORcpt = true, "utf-8;ä@y.test" }, 1, "MAIL FROM:<a@x.test>\r\n", "RCPT TO:<b@y.test>\r\n", wire.Reply{}},
		{"REQUIRETLS", "DSN", func(m *wire.Mail, _ *wire.Rcpt) { m.RequireTLS = true }, 1, "", "", wire.ReplyNoRequireTLS},
		{"SIZE", "DSN", func(m *wire.Mail, _ *wire.Rcpt) { m.Size = 1000001 - asked }, 1, "", "", wire.ReplyTooBig(1000000)},
		{"SIZE fits", "DSN", func(m *wire.Mail, _ *wire.Rcpt) { m.Size = 1000000 - asked }, 1, "MAIL FROM:<a@x.test> SIZE=1000000\r\n", "RCPT TO:<b@y.test>\r\n", wire.Reply{}},
		{"8BITMIME", "DSN", func(m *wire.Mail, _ *wire.Rcpt) { m.Body = wire.Body8BitMIME }, 1, "MAIL FROM:<a@x.test>\r\n", "RCPT TO:<b@y.test>\r\n", wire.Reply{}},
		{"NOTIFY=SUCCESS", "8BITMIME", func(_ *wire.Mail, r *wire.Rcpt) { r.Notify = "SUCCESS,FAILURE" }, 1, "MAIL FROM:<a@x.test>\r\n", "", wire.ReplyNoDSN},
		{"NOTIFY=NEVER", "8BITMIME", func(_ *wire.Mail, r *wire.Rcpt) { r.Notify = "NEVER" }, 2, "MAIL FROM:<a@x.test>\r\n", "", wire.ReplyShrunkOffer},
		{"NOTIFY=FAILURE", "8BITMIME", func(_ *wire.Mail, r *wire.Rcpt) { r.Notify = "FAILURE" }, 1, "MAIL FROM:<a@x.test>\r\n", "RCPT TO:<b@y.test>\r\n", wire.Reply{}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := testServers(t)
			dialog := []string{"220 x", "> EHLO", "250-x|250-PIPELINING|250-" + tt.ehlo + "|250 SIZE 1000000"}
			for _, line := range []string{tt.mail, tt.rcpt} {
				if line != "" {
					dialog = append(dialog, "octets "+line, "250 ok")
				}
			}
			s := startScripted(t, append(dialog, "eof"))
			rt := testRoute(s.addr(), "127.0.0.1:1")
			rt.Servers = rt.Servers[:tt.hosts]
			m, to := testMail(t), testRcpts(t)
			tt.ask(&m, &to[0])
			u, replies, err := openFor(p, testSettings(), rt, nil, m, to)
			got := wire.Reply{}
			if err != nil {
				got = wire.ReplyFor(err)
			} else if replies[0].Class() != 2 {
				got = replies[0]
			}
			if got != tt.want {
				t.Errorf("%+v, want %+v", got, tt.want)
			}
			if u != nil {
				p.abort(u)
			}
			abortIdle(p, s.addr())
		})
	}
}

// What one recipient needs does not affect the others.
func TestMismatchOfOneRecipient(t *testing.T) {
	p := testServers(t)
	s := startScripted(t, script(hello, []string{mail("b", "c"), "250 ok|250 ok|250 ok"}, takesData, quits))
	m := testMail(t)
	m.SMTPUTF8 = true
	u, replies, err := openFor(p, testSettings(), testRoute(s.addr()), nil, m, testRcpts(t, "b@y.test", "ä@y.test", "c@y.test"))
	if err != nil || replies[0].Code != 250 || replies[1] != wire.ReplyNoUTF8 || replies[2].Code != 250 {
		t.Fatal(replies, err)
	}
	deliver(t, u)
	p.release(u)
	p.Close()
}

// On a route by MX, only the servers of the recipient's domain matter.
func TestLacksByMX(t *testing.T) {
	z := &zone{mx: map[string][]MX{"a.test": {{"a.test", 1}}, "b.test": {{"b.test", 1}, {"c.test", 2}}}}
	p := New(nil, z, nil)
	defer p.Close()
	rt := &policy.Route{Name: "all", Domains: []string{"*"}, MX: true}
	for domain, want := range map[string]bool{"a.test": true, "b.test": false} {
		set, err := p.targets(t.Context(), testSettings(), rt, domain)
		if err != nil {
			t.Fatal(err)
		}
		p.lessons.learn(set.groups[0].pools[0], &session{}, p.now())
		if got := p.lacks(set, wire.SMTPUTF8); got != want {
			t.Errorf("%s: %v", domain, got)
		}
	}
}
