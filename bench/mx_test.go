package main

import (
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
)

func TestMXListHasOnlyListedClients(t *testing.T) {
	e := &env{mx: &mxSite{}}
	if err := e.serveMXNames(t.Context(), 0, false); err != nil {
		t.Fatal(err)
	}
	for reversed, want := range map[string]int{"1.9.0.240": 1, "1.0.0.243": 1, "2.0.0.127": 1, "1.0.0.127": 0, "1.9.0.244": 0, "1.0.18.198": 0, "word": 0} {
		m, err := dns.Exchange(new(dns.Msg).SetQuestion(reversed+"."+listZone+".", dns.TypeA), e.names)
		if err != nil || len(m.Answer) != want {
			t.Errorf("%s: %v, %v", reversed, m, err)
		}
	}
	if n := e.mx.questions.Load(); n != 7 {
		t.Errorf("counted %d questions of 7", n)
	}
}

func TestMXSummary(t *testing.T) {
	samples := []mxSample{
		{Round: 1, Peer: peerSluice, Kind: mxDay, CPU: 1}, {Round: 2, Peer: peerSluice, Kind: mxDay, CPU: 3}, {Round: 1, Peer: peerSluice, Kind: mxListed, CPU: 9},
		{Round: 1, Peer: peerPostscreen, Kind: mxDay, CPU: 10, Connections: 50, Accepted: 10, Seconds: 2, added: []time.Duration{1e6, 9e6}},
		{Round: 2, Peer: peerPostscreen, Kind: mxDay, CPU: 10, Connections: 50, Accepted: 8, Seconds: 2, added: []time.Duration{2e6}, Refused: refusals{"554 no": 2}},
	}
	s := summariseMX(samples, peerPostscreen, mxDay)
	if s.SluiceCPU != (spread{0.1, 0.2, 0.3}) || s.Rate != (spread{4, 4.5, 5}) || s.AddedP50 != 2 || s.AddedP99 != 9 || s.Refused.total() != 2 {
		t.Errorf("%+v", s)
	}
}

// A peer that lets a listed client in would seem cheap or dear for the wrong reason.
func TestMXDemandsRefusals(t *testing.T) {
	m := newMXRun()
	m.env = &env{scratch: t.TempDir()}
	if err := m.prepare(t.Context()); err != nil {
		t.Fatal(err)
	}
	if len(m.direct) != mixedVariants {
		t.Errorf("%d messages were timed without a peer", len(m.direct))
	}
	// The sink takes the PROXY header for a command, so the clients talk to it without one.
	c, err := (&dialer{address: m.server}).dial(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer c.quit()
	if err := askRefusal(c, "x.test", "nobody@y.test", "5.1.1"); err != nil {
		t.Error(err)
	}
	c.reset(new(outcome))
	if err := askRefusal(c, "x.test", sideRecipient, listZone); err == nil || !strings.Contains(err.Error(), "rcpt: 250") {
		t.Errorf("an accepted recipient gives %v", err)
	}
}
