//go:build integration

package stream_test

import (
	"slices"
	"strings"
	"testing"

	"sluice/policy"
	"sluice/stream"
	"sluice/test/smtptest"
)

// Real queues keep a small and a large message that is held for one of two, until it is released.
func TestQueuesKeepHeldMail(t *testing.T) {
	t.Parallel()
	type sender interface {
		Queued() int
		Delivered() [][]byte // the bounces
	}
	for name, start := range map[string]func(t *testing.T, relay string) (string, sender){
		"Postfix": func(t *testing.T, relay string) (string, sender) {
			p := startSender(t, relay, nil)
			return p.Addr, p
		},
		"Exim": func(t *testing.T, relay string) (string, sender) {
			e := smtptest.StartExim(t, smtptest.EximOptions{Relay: relay})
			return e.Addr, e
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			allowed := policy.Personal{Listing: policy.Allowed}
			people := &deciders{personal: map[string]policy.Personal{"bea.small": allowed, "bea.large": allowed}}
			s := startHolding(t, startServer(t, nil), people)
			addr, queue := start(t, s.addr)
			sizes := map[string]int{"small": 0, "large": 50_000}
			for size, lines := range sizes {
				submit(t, addr, doubtful(size)+strings.Repeat("0123456789\r\n", lines), "ann."+size+"@y.test", "bea."+size+"@y.test")
			}
			s.messages(2)
			for size := range sizes {
				var attempts []stream.Record
				smtptest.Await(t, smtptest.Patience, "ten attempts", func() bool {
					attempts = slices.DeleteFunc(slices.Clone(s.records(0)), func(r stream.Record) bool {
						return len(r.Recipients) == 0 || r.Recipients[0].To.Local() != "ann."+size
					})
					return len(attempts) >= 10
				})
				people.release("ann."+size, attempts[0].Hold)
			}
			smtptest.Await(t, smtptest.Patience, "an empty queue", func() bool { return len(s.up.Messages()) >= 4 && queue.Queued() == 0 })
			var got []string
			for _, m := range s.up.Messages() {
				got = append(got, m.To...)
			}
			slices.Sort(got)
			want := []string{"ann.large@y.test", "ann.small@y.test", "bea.large@y.test", "bea.small@y.test"}
			if bounces := len(queue.Delivered()); !slices.Equal(got, want) || bounces > 0 {
				t.Errorf("copies for %v, and %d bounces", got, bounces)
			}
		})
	}
}
