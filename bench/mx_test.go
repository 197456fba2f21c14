package main

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
)

func TestMXListsHaveOnlyListedClients(t *testing.T) {
	e := &env{mx: &mxSite{resolved: map[dns.Question]time.Time{}}}
	if err := e.serveMXNames(t.Context(), 0, false); err != nil {
		t.Fatal(err)
	}
	cases := map[string]string{
		"1.9.0.240." + listZone: "127.0.0.2", "1.0.0.243." + listZone: "127.0.0.2", "2.0.0.127." + listZone: "127.0.0.2",
		"1.0.0.127." + listZone: "", "1.9.0.244." + listZone: "", "1.0.18.198." + listZone: "", "word." + listZone: "",
		"1.8.0.240." + zenZone: "127.0.0.4", "1.9.0.240." + zenZone: "127.0.0.11", "2.0.0.127." + zenZone: "127.0.0.2", "1.9.0.244." + zenZone: "",
		"test." + dblZone: "127.0.1.2", "stranger1.test." + dblZone: "", "2.0.0.127." + dnswlZone: "127.0.10.0", "1.9.0.240." + dnswlZone: "",
	}
	for name, want := range cases {
		m, err := dns.Exchange(new(dns.Msg).SetQuestion(name+".", dns.TypeA), e.names)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, rr := range m.Answer {
			got += rr.(*dns.A).A.String()
		}
		if got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
	if n := e.mx.questions.Load(); n != int64(len(cases)) {
		t.Errorf("counted %d questions of %d", n, len(cases))
	}
}

func TestMXBaselinesRunWithEachConfiguration(t *testing.T) {
	for list, want := range map[string]string{
		"sluice,setup,smtpd": "sluice baseline baseline2 setup setup-baseline setup-baseline2 smtpd",
		"setup":              "setup setup-baseline setup-baseline2",
		"smtpd":              "baseline baseline2 smtpd",
	} {
		chosen := slices.DeleteFunc(mxPeers(), func(p *peer) bool { return !strings.Contains(list, p.name) })
		var names []string
		for _, p := range addBaselines(chosen, []string{"a", "b"}) {
			names = append(names, p.name)
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%s: %s", list, got)
		}
	}
}

func TestMXSummary(t *testing.T) {
	samples := []mxSample{
		{Round: 1, Peer: peerSluice, Kind: mxDay, CPU: 1}, {Round: 2, Peer: peerSluice, Kind: mxDay, CPU: 3}, {Round: 1, Peer: peerSluice, Kind: mxListed, CPU: 9},
		{Round: 1, Peer: peerSetup, Kind: mxDay, CPU: 5}, {Round: 2, Peer: peerSetup, Kind: mxDay, CPU: 5},
		{Round: 1, Peer: peerPostscreen, Kind: mxDay, CPU: 10, Connections: 50, Accepted: 10, Seconds: 2, added: []time.Duration{1e6, 9e6}},
		{Round: 2, Peer: peerPostscreen, Kind: mxDay, CPU: 10, Connections: 50, Accepted: 8, Seconds: 2, added: []time.Duration{2e6}, Refused: refusals{"554 no": 2}},
	}
	s := summariseMX(samples, peerPostscreen, mxDay)
	if s.SluiceCPU != (spread{0.1, 0.2, 0.3}) || s.SetupCPU.Median != 0.5 || s.Rate != (spread{4, 4.5, 5}) || s.AddedP50 != 2 || s.AddedP99 != 9 || s.Refused.total() != 2 {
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
	c.reset(new(outcome))
	if o := offerSpam(c, "x.test", 1); !o.ok() {
		t.Errorf("a listed client that is let in: %v", o.failure())
	}
}
