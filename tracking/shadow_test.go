package tracking

import (
	"testing"
	"time"

	"sluice/policy"
)

func TestShadowedMailIsFoundOnAllPods(t *testing.T) {
	var all []*Outcome
	for i, a := range []policy.Action{policy.Deliver, policy.Tag, policy.Deliver, policy.Reject, policy.Deliver, policy.Quarantine} {
		all = append(all, &Outcome{
			ID: id{session: 7, serial: uint32(i + 1)}.String(), Time: noon.Add(-time.Duration(i) * time.Second), Verdict: "delivered", Rule: "links.mismatch",
			To: []Recipient{{Address: "ann@school.test", Weight: policy.Weight{Action: a}}},
		})
	}
	logs, _ := pods(atNoon(), "asking", "answering")
	for _, o := range all {
		logs[1].ring.Add(o)
	}
	for name, l := range map[string]*Log{"own": logs[1], "another's": logs[0]} {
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
