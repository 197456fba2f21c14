package retries

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

const (
	ann, bea, aliasOfAnn      = 1, 2, 3
	delivered, held, deferred = 0, 2, 3
)

// to returns the steps of an attempt for some recipients, in the state of s.
func to(s Step, envelopes ...uint64) (steps []Step) {
	for _, s.Envelope = range envelopes {
		steps = append(steps, s)
	}
	return steps
}

func TestFold(t *testing.T) {
	bare, whole := Step{State: Retried, Shown: deferred}, Step{State: Retried, Shown: deferred, Content: 7}
	passed, spooled := Step{Content: 7}, Step{State: Stored, Shown: deferred, Content: 7}
	kept := Step{State: Stored, Shown: held, Alone: true, Content: 7}
	from := func(s Step, net uint64, spf SPF) Step { s.Net, s.SPF = net, spf; return s }
	again := func(s Step) Step { s.Again = true; return s }
	for _, c := range []struct {
		name string
		all  [][]Step // in the order of time; ids are 1, 2 and so on
		rows []int
	}{
		{"too early twice", [][]Step{to(whole, ann), to(whole, ann), to(passed, ann)}, []int{2, 2, 2}},
		{"another content", [][]Step{to(whole, ann), to(Step{Content: 8}, ann)}, []int{0, 1}},
		{"another recipient", [][]Step{to(whole, ann), to(passed, bea)}, []int{0, 1}},
		{"two equal messages", [][]Step{to(passed, ann), to(passed, ann)}, []int{0, 1}},
		{"a missed 250", [][]Step{to(passed, ann), to(Step{Content: 7, Again: true}, ann)}, []int{1, 1}},
		{"a pool", [][]Step{to(from(whole, 1, Named), ann), to(from(passed, 2, Named), ann)}, []int{1, 1}},
		{"a stranger's copy", [][]Step{to(from(whole, 1, Named), ann), to(from(passed, 2, Unnamed), ann), to(from(passed, 3, Named), ann)}, []int{2, 1, 2}},
		{"at RCPT", [][]Step{to(bare, ann), to(bare, ann), to(passed, ann), to(Step{Content: 8}, ann)}, []int{2, 2, 2, 3}},
		{"at RCPT, from a pool", [][]Step{to(from(bare, 1, Unknown), ann), to(from(passed, 2, Named), ann)}, []int{1, 1}},
		{"at RCPT, and a stranger", [][]Step{to(from(bare, 1, Unnamed), ann), to(from(passed, 2, Unnamed), ann)}, []int{0, 1}},
		{"a stranger at RCPT", [][]Step{to(from(bare, 1, Unnamed), ann), to(from(passed, 2, Named), ann)}, []int{0, 1}},
		{"at RCPT, and days later", [][]Step{to(bare, ann), to(Step{At: 2 * Pause.Milliseconds()}, ann)}, []int{0, 1}},
		{"an envelope hides no content", [][]Step{to(whole, ann), to(bare, ann)}, []int{0, 1}},
		{"one of two has passed", [][]Step{to(whole, ann, bea), to(passed, ann)}, []int{0, 1}},
		{"one after the other", [][]Step{to(whole, ann, bea), to(passed, ann), to(passed, bea)}, []int{2, 2, 2}},
		{"one does not exist", [][]Step{append(to(whole, ann), Step{Envelope: bea, State: Beside}), to(passed, ann)}, []int{1, 1}},
		{"held, and stamped anew", [][]Step{to(Step{State: Retried, Content: 8, Hold: 5}, ann), to(Step{Content: 9, Hold: 5}, ann)}, []int{1, 1}},
		{"released at last", [][]Step{to(kept, ann), to(Step{Arrival: 1, State: Futile}, ann), to(Step{Arrival: 1}, ann)}, []int{2, -1, 2}},
		{"not released", [][]Step{to(kept, ann), to(Step{Arrival: 1, State: Futile}, ann), to(passed, ann)}, []int{0, -1, 2}},
		{"stored, and the 250 is missed", [][]Step{to(kept, ann), to(again(kept), ann)}, []int{0, 0}},
		{"stored twice", [][]Step{to(kept, ann), to(kept, ann)}, []int{0, 1}},
		{"stored for another at the retry", [][]Step{to(kept, ann), to(again(kept), ann, bea)}, []int{0, 1}},
		{"stored beside a failure, and released", [][]Step{to(whole, ann), to(again(kept), ann), to(Step{Arrival: 1}, ann)}, []int{2, 2, 2}},
		{"drained before the retry", [][]Step{to(spooled, ann), to(Step{Arrival: 1}, ann), to(again(spooled), ann)}, []int{1, 1, 1}},
		{"retried one at a time", [][]Step{to(spooled, ann, bea), to(again(spooled), ann), to(again(spooled), bea), to(Step{Arrival: 1}, ann, bea)}, []int{3, 3, 3, 3}},
		{"released under the first name", [][]Step{to(kept, ann, aliasOfAnn), to(Step{Arrival: 1}, ann)}, []int{1, 1}},
		{"drained", [][]Step{to(spooled, ann, bea), to(Step{Arrival: 1, State: Stored, Shown: deferred}, ann), to(Step{Arrival: 1}, bea), to(Step{Arrival: 1}, ann)}, []int{3, 3, 3, 3}},
	} {
		for i, steps := range c.all {
			for n := range steps {
				steps[n].ID, steps[n].At = uint64(i+1), steps[n].At+int64(i)*time.Minute.Milliseconds()
			}
		}
		var rows []int
		for _, p := range Fold(c.all, len(c.all), FirstNames{aliasOfAnn: ann}) {
			rows = append(rows, p.Row)
		}
		if !slices.Equal(rows, c.rows) {
			t.Errorf("%s: rows %v, want %v", c.name, rows, c.rows)
		}
	}
}

// Whatever comes, each attempt is in a row of its own message, and the order does not matter.
func TestFoldLosesNothing(t *testing.T) {
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 1))
		all := make([][]Step, 30)
		for i := range all {
			s := Step{At: r.Int64N(20), ID: uint64(i + 1), Content: r.Uint32N(3), Hold: r.Uint32N(2), Net: r.Uint64N(2), SPF: SPF(r.IntN(3)), Again: r.IntN(5) == 0, Shown: uint8(r.IntN(2))}
			if r.IntN(4) == 0 {
				s.Arrival = r.Uint64N(30)
			}
			all[i] = to(s, ann, bea)[r.IntN(2):]
			for n := range all[i] {
				all[i][n].State = State(r.IntN(int(Futile)))
			}
		}
		places := Fold(all, len(all), nil)
		slices.Reverse(all)
		reversed := Fold(all, len(all), nil)
		for i, p := range places {
			if last := len(all) - 1; places[p.Row].Row != p.Row || places[p.Row].Message != p.Message || reversed[last-i].Row != last-p.Row {
				t.Fatalf("seed %d: attempt %d is at %+v", seed, i, p)
			}
		}
	}
}
