package tracking

import (
	"context"
	"encoding/json"
	"iter"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/policy"
)

// An earlierPod answers searches as pods do that do not know Query.Shadow.
type earlierPod struct{ *Log }

func (earlierPod) Handle(byte, func(context.Context, []byte) []byte) {}

func (p earlierPod) Call(ctx context.Context, _ byte, body []byte, _ ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) {
		var q Query
		_ = json.Unmarshal(body, &q)
		q.Shadow = false
		body, _ = json.Marshal(q)
		yield(cluster.Member{Name: "earlier"}, p.answerSearch(ctx, body))
	}
}

func TestShadowedMailIsFoundOnEarlierPods(t *testing.T) {
	var all []*Outcome
	for i, a := range []policy.Action{policy.Deliver, policy.Tag, policy.Deliver, policy.Reject, policy.Deliver, policy.Quarantine} {
		all = append(all, &Outcome{
			ID: id{session: 7, serial: uint32(i + 1)}.String(), Time: noon.Add(-time.Duration(i) * time.Second), Verdict: "delivered", Rule: "links.mismatch",
			To: []Recipient{{Address: "ann@school.test", Weight: policy.Weight{Action: a}}},
		})
	}
	for name, l := range map[string]*Log{"own": one(Config{}, all...), "earlier": NewLog(one(Config{}).ring, earlierPod{one(Config{}, all...)}, nil)} {
		got := ""
		for q := (Query{Owners: everybody, Shadow: true, Limit: 2}); ; {
			r, err := l.Search(t.Context(), q)
			if err != nil {
				t.Fatal(err)
			}
			for _, o := range r.Mail {
				e, _ := o.Would()
				got += string(e) + " "
			}
			if q.Next = r.Next; q.Next == "" {
				break
			}
		}
		if got != "refused held " {
			t.Errorf("%s: %s", name, got)
		}
	}
}
