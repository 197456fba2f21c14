//go:build integration

package stream_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/literal"
	"sluice/policy"
	"sluice/test/smtptest"
)

// Real queues bring a large message back for its marks, and each recipient gets one copy with his own.
func TestQueuesRetryForMarks(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]func(t *testing.T, relay string) string{
		"Postfix": func(t *testing.T, relay string) string { return startSender(t, relay, nil).Addr },
		"Exim": func(t *testing.T, relay string) string {
			return smtptest.StartExim(t, smtptest.EximOptions{Relay: relay}).Addr
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startSluice(t, startServer(t, nil), withModules(t, filter.Entry{Module: literal.Module{}}), withSettings(func(all *policy.Settings) {
				weighing(all)
				all.Rules = map[string]policy.RuleSetting{literal.RuleGTUBE: {Score: new(7.0), Action: new(policy.Deliver)}}
			}))
			addr, body := start(t, s.addr), "Subject: x\r\n\r\n"+strings.Repeat("0123456789\r\n", 30_000)
			want, seen := map[string]string{}, 0
			for _, c := range []struct {
				end   string
				marks map[string]string
				codes []int
			}{
				{"", map[string]string{"clean@y.test": "plain"}, []int{250}},
				{literal.GTUBE(), map[string]string{"one@y.test": "tag"}, []int{451, 250}},
				{literal.GTUBE(), map[string]string{"b@y.test": "tag", "lax@y.test": "plain", "z@y.test": "tag"}, []int{451, 250, 250}},
			} {
				submit(t, addr, body+c.end+"\r\n", slices.Sorted(maps.Keys(c.marks))...)
				// Exim retries each address by itself after a 452, so the tagged ones may need further attempts.
				if name == "Exim" && len(c.marks) > 1 {
					c.codes = c.codes[:2]
					smtptest.Await(t, smtptest.Patience, "all copies", func() bool { return len(marksOf(s.up)) == len(want)+len(c.marks) })
				}
				var codes []int
				for _, r := range s.records(seen + len(c.codes))[seen:][:len(c.codes)] {
					codes = append(codes, r.Code)
				}
				seen += len(codes)
				if maps.Copy(want, c.marks); !slices.Equal(codes, c.codes) || !maps.Equal(marksOf(s.up), want) {
					t.Fatalf("replies %v, want %v; copies %v, want %v", codes, c.codes, marksOf(s.up), want)
				}
			}
		})
	}
}
