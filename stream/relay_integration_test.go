//go:build integration

package stream_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"sluice/policy"
	"sluice/test/smtptest"
)

func TestQueuesReachTwentyDomains(t *testing.T) {
	t.Parallel()
	type queue interface {
		AwaitDelivered(n int) [][]byte
		Bounced() map[string][]string
		Queued() int
	}
	for name, start := range map[string]func(t *testing.T, relay string) (addr string, q queue){
		"Postfix": func(t *testing.T, relay string) (string, queue) {
			p := startSender(t, relay, nil)
			return p.Addr, p
		},
		"Exim": func(t *testing.T, relay string) (string, queue) {
			e := smtptest.StartExim(t, smtptest.EximOptions{Relay: relay})
			return e.Addr, e
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			strict := startServer(t, func(c smtptest.Command) (a smtptest.Answer) {
				if c.Verb == "." {
					a.Reply = "554 5.7.1 not this text"
				}
				return a
			}, func(s *smtptest.Server) { s.Extensions = []string{"PIPELINING", "8BITMIME"} })
			h := startSmartHost(t, nil, func(c *config) { c.Listener.TLS = nil }, withSettings(func(s *policy.Settings) {
				s.Relay.Clients[0].Networks = hostOnly("127.0.0.1")
				s.Relay.Routes = append(s.Relay.Routes, routeTo(strict.Addr(), "strict.test"), routeTo(closedPort(t), "dead.test"))
			}))
			addr, sender := start(t, h.addr)
			var good []string
			for i := range 18 {
				good = append(good, fmt.Sprintf("p@d%02d.test", i))
			}
			submit(t, addr, agenda, append([]string{"p@dead.test", "p@strict.test"}, good...)...)
			h.records(1)
			if n := len(h.far.Messages()); n != len(good) {
				t.Errorf("%d domains have it after the first attempt", n)
			}
			sender.AwaitDelivered(1)
			if bounced := sender.Bounced(); len(bounced) != 1 || len(bounced["p@strict.test"]) != 1 || !strings.Contains(bounced["p@strict.test"][0], "not this text") {
				t.Errorf("bounces: %v", bounced)
			}
			n := 0
			smtptest.Await(t, promiseGuard, "an attempt for the dead domain alone", func() bool {
				n++
				r := h.records(n)[n-1].Recipients
				return len(r) == 1 && r[0].To.Domain() == "dead.test" && r[0].Code == 451
			})
			var got []string
			for _, m := range h.far.Messages() {
				got = append(got, m.To...)
			}
			if slices.Sort(got); !slices.Equal(got, good) || sender.Queued() == 0 {
				t.Errorf("copies for %q; %d queued", got, sender.Queued())
			}
		})
	}
}
