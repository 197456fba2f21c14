package summary

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/cluster/persist"
	"sluice/policy/problem"
	"sluice/tracking/stats"
)

func TestSummaries(t *testing.T) {
	monday := time.Date(2026, 6, 8, 0, 0, 0, 0, time.UTC)
	var got []string
	secrets := [][]byte{[]byte("a secret that is the same after a restart")}
	isDown, since := false, time.Time{}
	stored := map[[16]byte][]byte{}
	var atKill map[[16]byte][]byte // what the stores had when the last mail left
	s := &Sender{
		Keep: func(_ context.Context, w persist.Write) { stored[w.Key] = w.Value },
		Pods: cluster.New(cluster.Config{Secrets: secrets}),
		Readers: func() []Reader {
			return []Reader{
				{Tenant: stats.All, To: func() []string { return []string{"ops"} }, Zone: time.UTC, URL: "https://filter.test", HasScanner: true},
				{Tenant: "school", To: func() []string { return []string{"it"} }, Zone: time.FixedZone("", -5*3600)},
			}
		},
		Count: func(_ context.Context, days []string, _ stats.Selection) stats.Result {
			found := stats.Result{Since: since, Tables: map[string]stats.Table{}}
			for _, day := range days {
				if day >= "2026-06-01" && day <= "2026-06-07" {
					found.Tables[day] = stats.Table{stats.All: {Counts: stats.Counts{stats.Delivered: 200}}, "school": {Counts: stats.Counts{stats.Held: 1, stats.Phishing: 1}}}
				}
			}
			return found
		},
		Problems: func(context.Context) []problem.Problem {
			return []problem.Problem{{Code: problem.ServerDown, Tenant: "school", What: "<i>inner.test"}, {Code: problem.DirectoryFailing, Tenant: "firm"}}
		},
		OfTenant: func(all []problem.Problem, tenant string) []problem.Problem {
			return problem.OfTenant(all, nil, tenant)
		},
		Send: func(_ context.Context, to string, s *Summary) bool {
			if !isDown {
				atKill = maps.Clone(stored)
				got = append(got, fmt.Sprintf("to %s %s %s", to, s.Text(), s.HTML()))
			}
			return !isDown
		},
	}
	at := func(hour time.Duration, mails int, has ...string) {
		t.Helper()
		got = nil
		if s.Round(t.Context(), monday.Add(hour*time.Hour)); len(got) != mails {
			t.Fatalf("at %d: %q", hour, got)
		}
		for _, words := range has {
			if words, lacks := strings.CutPrefix(words, "!"); strings.Contains(got[0], words) == lacks {
				t.Errorf("%q is wrong in %s", words, got[0])
			}
		}
	}
	at(7, 0)
	at(8, 1, "to ops Sluice stopped 0 of 1,400 messages", "1 June to 7 June", "&lt;i&gt;inner.test", "https://filter.test/mail?view=review", "!too low", "Malware: 0")
	restart := func(from map[[16]byte][]byte) {
		s.Pods = cluster.New(cluster.Config{Secrets: secrets})
		for key, value := range from {
			s.Pods.Put(numbering.SummaryRegister, key, value, window)
		}
	}
	at(9, 0)
	restart(atKill)
	at(10, 0)
	isDown = true
	at(13, 0)
	isDown = false
	restart(stored)
	at(14, 1, "to it Sluice stopped 7 of 7 messages", "Phishing, fraud: 7", "Quarantined: 7", "One of your mail servers", "!inner.test", "!directory", "!href", "!Malware")
	at(15, 0)
	since = monday.Add(day)
	at(7*24+14, 2, "no incoming", "too low")
	since = monday.Add(14*day + time.Hour) // a restart without stores
	at(14*24+14, 0)
}

const day = 24 * time.Hour
