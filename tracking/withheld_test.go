package tracking

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"sluice/policy"
)

func TestWithheldPointsAreStored(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		o := Outcome{ID: "T.1", Time: time.Unix(1, 0), Hold: "key", Author: "a@b.test", Findings: []Finding{{Rule: "links.lone"}}, About: map[int][]int{0: {0}}}
		for range 1 + r.IntN(maxRecipients) {
			points := r.IntN(4)
			o.To = append(o.To, Recipient{Weight: policy.Weight{Withheld: float64(points) * 1.25, Sure: points > 0 && r.IntN(2) == 0}})
		}
		var p encoder
		p.begin(segmentSize, 1)
		p.add(&o)
		d := newDecoder(&p.segment)
		for entry := range p.entries() {
			d.read(entry)
		}
		if !slices.Equal(d.To, o.To) || !slices.Equal(d.Findings, o.Findings) || d.Author != o.Author || len(d.About) != 1 {
			t.Fatalf("with %d recipients: %v", len(o.To), d.Findings)
		}
	}
}

func TestWithheldPointsOfOtherRecipientsAreDropped(t *testing.T) {
	for detail, want := range map[string]bool{"4000 true 1 01": true, "4000 true 2 01": false, "4000 true 1 zz": false, "": false} {
		o := Outcome{To: make([]Recipient, 1), Findings: []Finding{{Module: withheldModule, Detail: detail}}}
		if o.takeWithheld(); o.To[0].Weight.Sure != want || len(o.Findings) > 0 {
			t.Errorf("%q: %+v", detail, o)
		}
	}
}
