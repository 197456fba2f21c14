package ledger

import (
	"testing"
	"time"

	"sluice/bench/internal/traffic"
)

// at returns a time in forged books, ms milliseconds after their beginning.
func at(ms int) time.Time {
	return time.Date(2026, 1, 1, 12, 0, 0, ms*int(time.Millisecond), time.UTC)
}

func TestParseDelivery(t *testing.T) {
	const head = "Nov 21 20:48:39 mx postfix/smtp[99]: 3F2A: to=<r0.1-5@y.test>, relay=127.0.0.1[127.0.0.1]:2525, delay=0.5, delays=0.1/0/0.2/0.3, dsn=2.0.0, status="
	now := at(0)
	for _, c := range []struct {
		line    string
		stage   string
		code    int
		settled bool
	}{
		{head + "sent (250 2.0.0 taken)", traffic.StageEnd, 250, true},
		{head + "deferred (host 127.0.0.1[127.0.0.1] said: 451 4.3.0 later (in reply to end of DATA command))", traffic.StageEnd, 451, false},
		{head + "bounced (host 127.0.0.1[127.0.0.1] said: 550 5.7.1 no (in reply to RCPT TO command))", traffic.StageRcpt, 550, true},
		{head + "deferred (lost connection with 127.0.0.1[127.0.0.1] while sending end of data -- message may be sent more than once)", traffic.StageEnd, 0, false},
		{head + "deferred (lost connection with 127.0.0.1[127.0.0.1] while sending message body)", traffic.StageBody, 0, false},
		{head + "deferred (lost connection with 127.0.0.1[127.0.0.1] while receiving the initial server greeting)", traffic.StageGreeting, 0, false},
		{head + "deferred (host 127.0.0.1[127.0.0.1] refused to talk to me: 421 4.3.2 stopping)", traffic.StageConnect, 421, false},
	} {
		a, settled, ok := parseDelivery(c.line, now)
		if !ok || a.ID != "1-5" || a.Stage != c.stage || a.Code != c.code || settled != c.settled {
			t.Errorf("%s\n got %+v settled %v ok %v", c.line, a, settled, ok)
		}
		if want := now.Add(-500 * time.Millisecond); !a.Start.Equal(want) {
			t.Errorf("start %v, want %v", a.Start, want)
		}
		if listed := len(a.Accepted) == 1; listed != (c.stage == traffic.StageEnd) {
			t.Errorf("%s: accepted %v", c.line, a.Accepted)
		}
	}
	none := "Nov 21 20:48:39 mx postfix/smtp[9]: 3F2A: to=<r0.1-5@y.test>, relay=none, delay=1, delays=1/0/0/0, dsn=4.4.1, status=deferred (connect to 127.0.0.1[127.0.0.1]:1: Connection refused)"
	if a, _, ok := parseDelivery(none, now); !ok || a.Stage != traffic.StageConnect || a.Code != 0 {
		t.Errorf("relay=none: %+v %v", a, ok)
	}
	if _, _, ok := parseDelivery("Nov 21 20:48:39 mx postfix/qmgr[9]: 3F2A: removed", now); ok {
		t.Error("a line of the queue manager was taken for a delivery")
	}
}
