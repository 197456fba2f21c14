package daemon

import (
	"crypto/x509"
	"fmt"
	"strings"
	"testing"
	"time"

	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream"
	"sluice/stream/upstream"
)

func TestUntrustedWatch(t *testing.T) {
	w, now := newUntrustedWatch(), time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	send := func(domain string, verdict stream.Verdict, reply string) {
		to := stream.RecordRecipient{To: wire.PathOf("kim", domain), Reply: reply}
		w.note(&stream.Record{Time: now, Direction: policy.Outgoing, Verdict: verdict, Recipients: []stream.RecordRecipient{to}})
	}
	want := func(after time.Duration, named string) {
		t.Helper()
		got := ""
		for _, p := range w.listProblems(now.Add(after)) {
			_, got, _ = strings.Cut(p.What, ": ")
		}
		if got != named {
			t.Errorf("named are %q, want %q", got, named)
		}
	}
	send("slow.test", stream.DeferredByServer, "451 4.4.1 Recipient's server is slow to answer")
	send("picky.test", stream.RefusedByServer, "550 5.7.1 Your "+upstream.Untrusted)
	want(0, "")
	for n := range 7 {
		send(fmt.Sprintf("D%d.test", n), stream.DeferredByServer, "451 4.7.5 MTA-STS demands TLS, but "+upstream.Untrusted)
	}
	send("d1.test", stream.Delivered, "250 ok")
	want(time.Hour, "d0.test, d2.test, d3.test, d4.test, d5.test and 1 more")
	want(3*time.Hour, "")
}

func TestWarningFitsACertificatesLifetime(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		lifetime, left time.Duration
		want           bool
	}{
		{6 * day, 5 * day, false}, {6 * day, 2 * day, false}, {6 * day, day, true}, {6 * day, -day, true},
		{45 * day, 13 * day, false}, {45 * day, 11 * day, true},
		{90 * day, 15 * day, false}, {90 * day, 13 * day, true},
	} {
		end := now.Add(c.left)
		if got := isExpiring(&x509.Certificate{NotBefore: end.Add(-c.lifetime), NotAfter: end}, now); got != c.want {
			t.Errorf("%v of %v left: %t", c.left, c.lifetime, got)
		}
	}
}
