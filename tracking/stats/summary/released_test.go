package summary

import (
	"context"
	"slices"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/cluster/persist"
	"sluice/policy/problem"
	"sluice/test/released"
	"sluice/tracking/stats"
)

// The release has noted the week for ops@school.test.
func TestReleasedSummaryIsNotSentAgain(t *testing.T) {
	released.Fifth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		var got []string
		s := &Sender{
			Pods: cluster.New(cluster.Config{Secrets: [][]byte{[]byte(released.ClusterSecret)}}),
			Readers: func() []Reader {
				return []Reader{{Tenant: stats.All, To: func() []string { return []string{"ops@school.test", "new@school.test"} }, Zone: time.UTC}}
			},
			Count:    func(context.Context, []string, stats.Selection) stats.Result { return stats.Result{} },
			Problems: func(context.Context) []problem.Problem { return nil },
			Keep:     func(context.Context, persist.Write) {},
			Send:     func(_ context.Context, to string, _ *Summary) bool { got = append(got, to); return true },
		}
		for key, value := range released.Fifth.Registers(t, numbering.SummaryRegister) {
			s.Pods.Put(numbering.SummaryRegister, key, value, window)
		}
		if s.Round(t.Context(), time.Now()); !slices.Equal(got, []string{"new@school.test"}) {
			t.Errorf("summaries go to %q", got)
		}
	})
}
