package reports

import (
	"net"
	"strings"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/filter"
	"sluice/fingerprint"
	"sluice/mail/wire"
	"sluice/test/smtptest"
)

func path(t *testing.T, address string) wire.Path {
	t.Helper()
	p, err := wire.ParsePath(address)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// TestMailbox: a report by mail counts if the reported message has a receipt of its own that names
// the reporter, and the reporter's domain is authenticated.
func TestMailbox(t *testing.T) {
	smtptest.CheckLeaks(t)
	clock := noon()
	d := newDesk(t, cluster.New(cluster.Config{}), clock)
	sketch := d.message(1)
	octets, _ := sketch.AppendBinary(nil)
	value := d.receipts.seal("abc.1", receipt{Tenant: "y.test", Domain: "x.test", Sketch: octets}, []string{"bob@y.test", "ann@y.test"})
	copied := func(id, receipt string) string {
		return "Received: from x.test\r\nX-Sluice-Id: " + id + "\r\nX-Sluice-Receipt: " + strings.ReplaceAll(receipt, "\n", "\r\n") + "\r\nSubject: hello\r\n\r\nbody\r\n"
	}
	forward := func(message string) string {
		return "Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n\r\nSpam!\r\n--b\r\nContent-Type: message/rfc822\r\n\r\n" + message + "\r\n--b--\r\n"
	}
	at := &Addresses{Spam: "spam@report.test", Ham: "ham@report.test", Traps: []string{"old@y.test"}}
	spf := []filter.Identity{{Method: "spf", Domain: "y.test", Result: "pass", Authenticates: true}}
	for _, c := range []struct {
		name, from, to, report string
		identities             []filter.Identity
		days                   int
		want                   string
		state                  fingerprint.State // afterwards
	}{
		{"copied into the text", "bob@y.test", "spam@report.test", "Subject: Fwd\r\n\r\n" + copied("abc.1", value), spf, 0, "550 5.6.0", fingerprint.None},
		{"nobody knows who sends it", "bob@y.test", "spam@report.test", forward(copied("abc.1", value)), nil, 0, "550 5.7.26", fingerprint.None},
		{"from another domain", "bob@y.test", "spam@report.test", forward(copied("abc.1", value)), []filter.Identity{{Method: "spf", Domain: "eve.test", Authenticates: true}}, 0, "550 5.7.26", fingerprint.None},
		{"from who did not get it", "eve@y.test", "spam@report.test", forward(copied("abc.1", value)), spf, 0, "550 5.7.1", fingerprint.None},
		{"a receipt in another message", "bob@y.test", "spam@report.test", forward(copied("abc.2", value)), spf, 0, "550 5.7.1", fingerprint.None},
		{"none of ours", "bob@y.test", "spam@report.test", forward(copied("abc.1", "v1 AAAA")), spf, 0, "550 5.7.1", fingerprint.None},
		{"too late", "bob@y.test", "spam@report.test", forward(copied("abc.1", value)), spf, 31, "550 5.7.1", fingerprint.None},
		{"to a trap", "bob@y.test", "old@y.test", forward(copied("abc.1", value)), spf, 0, "550 5.1.1", fingerprint.None},
		{"as it should be", "Bob@y.test", "Spam@report.test", forward(copied("abc.1", value)), spf, 0, "250 2.0.0", fingerprint.Score},
		{"once more", "bob@y.test", "spam@report.test", forward(copied("abc.1", value)), spf, 0, "250 2.0.0", fingerprint.Score},
		{"from a signed reverse-path", "prvs=0123456789=bob@y.test", "spam@report.test", forward(copied("abc.1", value)), spf, 0, "250 2.0.0", fingerprint.Score},
		{"in another's name", "eve@y.test", "spam@report.test", "From: Bob <bob@y.test>\r\n" + forward(copied("abc.1", value)), spf, 0, "550 5.7.1", fingerprint.Score},
		{"somebody wants it", "ann@y.test", "ham@report.test", forward(copied("abc.1", value)), spf, 0, "250 2.0.0", fingerprint.Disputed},
	} {
		clock.Time = noon().AddDate(0, 0, c.days)
		m := d.Mailbox(at, Reporter{From: path(t, c.from), Identities: func() []filter.Identity { return c.identities }})
		if _, err := m.Open(t.Context(), []wire.Rcpt{{To: path(t, c.to)}}); err != nil {
			t.Fatal(err)
		}
		if err := m.Begin(t.Context(), false); err != nil {
			t.Fatal(err)
		}
		half := len(c.report) / 2
		if err := m.Write(t.Context(), net.Buffers{[]byte(c.report[:half])}); err != nil {
			t.Fatal(err)
		}
		replies, err := m.Commit(t.Context(), net.Buffers{[]byte(c.report[half:])}, time.Time{})
		m.Close()
		if err != nil || len(replies) != 1 || !strings.HasPrefix(string(replies[0].AppendTo(nil)), c.want) {
			t.Errorf("%s: %v, %v; want %s", c.name, replies, err, c.want)
		}
		if state := d.stateOf(sketch); state != c.state {
			t.Errorf("%s: then %s, want %s", c.name, state, c.state)
		}
	}
	if votes := len(d.votes[sketch.ID()]); votes != 2 {
		t.Errorf("%d votes of 2 users", votes)
	}
	m := d.Mailbox(at, Reporter{From: path(t, "bob@y.test")})
	_ = m.Begin(t.Context(), false)
	_ = m.Write(t.Context(), net.Buffers{[]byte("Content-Type: message/rfc822\r\n\r\n")})
	m.Close() // aborted: CheckLeaks sees whether the reader ends
}
