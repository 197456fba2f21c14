package maillog

import (
	"strings"
	"testing"

	"sluice/config"
	"sluice/policy"
	"sluice/stream"
)

func TestPostfixLines(t *testing.T) {
	got := lineOf(t, "postfix", config.Privacy{Level: "none", ClientIP: "full"}, testRecord(t))
	want := `Nov 21 20:01:02 pod-1 sluice/smtpd[42]: 4F4HGT0NQ0Y68x1: client=unknown[2001:db8:1:2::3]
Nov 21 20:01:02 pod-1 sluice/qmgr[42]: 4F4HGT0NQ0Y68x1: from=<>, size=12345, nrcpt=2 (queue active)
Nov 21 20:01:02 pod-1 sluice/smtp[42]: 4F4HGT0NQ0Y68x1: to=<>, relay=192.0.2.7:25, delay=0.02, delays=0.00/0.00/0.00/0.02, dsn=2.0.0, status=sent (OK <[address]> [address] [address] see [address] queued as 4F5G \x1b[31m\x00\xff)
Nov 21 20:01:02 pod-1 sluice/smtp[42]: 4F4HGT0NQ0Y68x1: to=<>, relay=192.0.2.7:25, delay=0.02, delays=0.00/0.00/0.00/0.02, dsn=5.0.0, status=bounced (refused_by_server)
`
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

// postfixRecords are a message for each way in which one can end.
func postfixRecords(t *testing.T) []*stream.Record {
	record := func(v stream.Verdict, rule string, code int, enhanced, reply string) *stream.Record {
		rec := testRecord(t)
		rec.Recipients, rec.Shadow = rec.Recipients[:1], policy.Deliver
		rec.ID += string(v)
		rec.Verdict, rec.Rule, rec.Code, rec.Enhanced, rec.Reply = v, rule, code, enhanced, reply
		return rec
	}
	blocked := record(stream.Rejected, "list.block", 550, "5.7.1", "")
	blocked.Stage, blocked.Recipients[0].Code = "rcpt", 550
	blocked.Findings = []policy.Finding{{Rule: "list.block", Detail: "tenant"}}
	spam := record(stream.Rejected, "headers.no_date", 550, "5.7.1", "")
	spam.Threshold = 1.2
	large := record(stream.Rejected, "smtp.size", 552, "5.3.4", "")
	large.Stage, large.Recipients = "mail", nil
	return []*stream.Record{
		record(stream.Delivered, "", 250, "2.0.0", "250 2.0.0 Ok: queued as 4F5G"),
		record(stream.Quarantined, "a.b", 250, "2.0.0", "250 2.0.0 Ok: queued as 4F5H"),
		record(stream.Discarded, "a.b", 250, "2.0.0", ""),
		record(stream.RefusedByServer, "", 552, "5.2.2", "552 5.2.2 Mailbox full"),
		record(stream.DeferredByServer, "", 451, "4.4.1", ""),
		record(stream.Aborted, "", 0, "", ""),
		record(stream.Rejected, "literal.gtube", 550, "5.7.1", ""),
		blocked, large, spam,
	}
}

// Each outcome is logged as Postfix would log it: a server's reply as a delivery, and
// our refusal as a line of smtpd.
func TestPostfixEnds(t *testing.T) {
	want := []string{
		"dsn=2.0.0, status=sent (250 2.0.0 Ok: queued as 4F5G)",
		"dsn=2.0.0, status=sent (quarantined by a.b: 250 2.0.0 Ok: queued as 4F5H)",
		"discard: DATA from unknown[]: 250 2.0.0 Discarded: a.b; from=<> to=<> helo=<[address]>",
		"dsn=5.2.2, status=bounced (552 5.2.2 Mailbox full)",
		"dsn=4.4.1, status=deferred (deferred_by_server)",
		"dsn=4.0.0, status=deferred (aborted)",
		"reject: DATA from unknown[]: 550 5.7.1 Refused: literal.gtube, *.pdf, x; from=<> to=<> helo=<[address]>",
		"reject: RCPT from unknown[]: 550 5.7.1 Refused: list.block, tenant; from=<> to=<> helo=<[address]>",
		"reject: MAIL from unknown[]: 552 5.3.4 Refused: smtp.size; from=<> to=<> helo=<[address]>",
		"reject: DATA from unknown[]: 550 5.7.1 Refused: headers.no_date, score 1.5 from 1.2 on; from=<> to=<> helo=<[address]>",
	}
	for i, rec := range postfixRecords(t) {
		rec.Helo = "a@b.test"
		lines := strings.Split(strings.TrimSpace(lineOf(t, "postfix", config.Privacy{Level: "none"}, rec)), "\n")
		if last := lines[len(lines)-1]; !strings.HasSuffix(last, want[i]) {
			t.Errorf("%s: got\n%s\nwant\n%s", rec.Verdict, last, want[i])
		}
	}
}

// A failed handshake has a line before that of the session, which stays as it is.
func TestPostfixHandshakeLine(t *testing.T) {
	const head = "Nov 21 20:01:02 pod-1 sluice/smtpd[42]: S: "
	const last = head + "disconnect from unknown[2001:db8:1:2::3], helo=<me>, stage=connect, code=0\n"
	for rule, want := range map[string]string{
		"smtp.tls_version":    head + "SSL_accept error from unknown[2001:db8:1:2::3]: smtp.tls_version\n" + last,
		"smtp.relay_password": last,
	} {
		like := testRecord(t)
		rec := &stream.Record{Session: "S", Time: like.Time, Peer: like.Peer, Helo: "me", Verdict: stream.NoMessage, Stage: "connect", Rule: rule}
		if got := lineOf(t, "postfix", config.Privacy{Level: "none", ClientIP: "full"}, rec); got != want {
			t.Errorf("got\n%swant\n%s", got, want)
		}
	}
}
