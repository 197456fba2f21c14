package sender

import (
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"
	"time"

	"sluice/filter"
)

type observer func(filter.Outcome)

func (observer) Name() string { return "observer" }

func (f observer) ObserveOutcome(_ *filter.Session, _ *filter.Envelope, o filter.Outcome) { f(o) }

// The author and the client are known without authentication, and if it has failed.
func TestWithoutAuthentication(t *testing.T) {
	const message = "Received: from x.test (x.test [192.0.2.1])\r\n by mx2\r\nFrom: Bo <Bo@Shop.test>\r\nContent-Type: message/rfc822\r\n\r\n" +
		"From: inner@other.test\r\n\r\nHello.\r\n"
	want := Sender{Author: "bo@shop.test", Client: netip.MustParseAddr("192.0.2.1")}
	for _, alone := range []bool{true, false} {
		var observed Sender
		chain, err := filter.New(
			filter.Entry{Module: filter.Content{}}, Module{Exempt: relays, Alone: alone}.Entry(),
			filter.Entry{Module: observer(func(o filter.Outcome) { observed = Of(o) })},
		)
		if err != nil {
			t.Fatal(err)
		}
		visit := chain.Visit()
		visit.Connect(t.Context(), filter.Session{Peer: netip.MustParseAddrPort("198.51.100.2:25")})
		run := visit.Begin(t.Context(), filter.Envelope{})
		run.Open(nil)
		run.Write([]byte(message))
		run.Finish(t.Context())
		run.Ended(filter.Outcome{})
		if _, found := Found.LastOfRun(run); OfRun(run) != want || observed != want || found != alone {
			t.Errorf("alone %v: %+v and %+v, event %v", alone, OfRun(run), observed, found)
		}
		run.Close()
		visit.Close()
	}
}

// checkHelo checks that no HELO changes the address that is found. Servers take one word as HELO.
func checkHelo(t *testing.T, helo string) {
	t.Helper()
	if helo == "" || len(helo) > 255 || strings.ContainsAny(helo, " \t\r\n()") {
		return
	}
	for _, form := range []string{
		" from HELO! (unknown [192.0.2.1]) by mx2 with ESMTP", " from HELO! (192.0.2.1) by mx2", " from [192.0.2.1] (helo=HELO!) by mx2 with esmtp",
		" from ptr.test ([192.0.2.1]:25 helo=HELO!) by mx2", " from unknown (HELO HELO!) (192.0.2.1) by mx2",
	} {
		fields := [][]byte{[]byte(strings.Replace(form, "HELO!", helo, 1)), []byte(" from good.test ([203.0.113.9]) by x")}
		if h, _ := FirstHop(netip.MustParseAddr("198.51.100.2"), relays, fields); h.Addr != netip.MustParseAddr("192.0.2.1") {
			t.Errorf("%q: %v", fields[0], h)
		}
	}
}

func TestHeloCannotMoveTheHop(t *testing.T) {
	pieces := []string{"[", "]", "198.51.100.1", "127.0.0.1", "by", "with", "esmtpa", "helo", "=", "@", "x.test", "IPv6:", "::1", ";"}
	random := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		helo := ""
		for range 1 + random.IntN(4) {
			helo += pieces[random.IntN(len(pieces))]
		}
		checkHelo(t, helo)
	}
}

func FuzzHeader(f *testing.F) {
	f.Add("[198.51.100.1]")
	f.Add("from x (HELO [192.0.2.1]) by")
	f.Add("Doe, Jo <jo@x.test>")
	f.Fuzz(func(t *testing.T, text string) {
		checkHelo(t, text)
		if h, ok := FirstHop(netip.MustParseAddr("198.51.100.2"), relays, [][]byte{[]byte(text)}); ok != h.Addr.IsValid() || filter.Within(relays, h.Addr) {
			t.Errorf("hop %v, %v", h, ok)
		}
		if s := Identify(Facts{From: [][]byte{[]byte(text)}}); s != (Sender{Author: s.Author}) {
			t.Errorf("%+v without any proof", s)
		}
	})
}

func TestAuthorIsKnownAfterTheTimeForScanning(t *testing.T) {
	chain, err := filter.New(filter.Entry{Module: filter.Content{}}, Module{Alone: true}.Entry())
	if err != nil {
		t.Fatal(err)
	}
	visit := chain.Visit()
	defer visit.Close()
	run := visit.Begin(t.Context(), filter.Envelope{})
	defer run.Close()
	run.Open(nil)
	run.Write([]byte("From: ann@x.test\r\n\r\nHello\r\n"))
	if run.FinishBy(t.Context(), time.Unix(1, 0)); OfRun(run).Author != "ann@x.test" {
		t.Errorf("%+v", OfRun(run))
	}
}
