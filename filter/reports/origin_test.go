package reports

import (
	"context"
	"errors"
	"iter"
	"strings"
	"testing"

	"sluice/cluster"
	"sluice/filter"
	"sluice/filter/reports/origin"
)

// A neighbour is another pod, which is silent until it has handlers.
type neighbour map[byte]func(context.Context, []byte) []byte

func (n neighbour) Handle(kind byte, f func(context.Context, []byte) []byte) { n[kind] = f }

func (n neighbour) Call(ctx context.Context, kind byte, body []byte, _ ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) {
		var answer []byte
		if f := n[kind]; f != nil {
			answer = f(ctx, body)
		}
		yield(cluster.Member{}, answer)
	}
}

// TestRecall: a message is reported by its id at another pod than the one that saw it, and that is undone.
func TestRecall(t *testing.T) {
	memory := cluster.New(cluster.Config{})
	saw, asks := site{newDesk(t, memory, noon()), t}, site{newDesk(t, memory, noon()), t}
	pods := neighbour{}
	asks.origins = origin.New(pods, nil)
	saw.origins = origin.New(pods, nil) // the later one answers
	saw.send("shop.test", textOf(1))
	var r Report
	if err := asks.Recall(t.Context(), &r, "abc.1"); err != nil || r.Domain != "shop.test" || r.ID != "abc.1" {
		t.Fatalf("%+v, %v", r, err)
	}
	changed := strings.Replace(textOf(1), "word", "another word", 3)
	for _, want := range []string{"campaign", ""} {
		asks.take(r)
		if got, _ := asks.send("other.test", changed); got != want {
			t.Errorf("undo %t: a copy gets %q, want %q", r.Undo, got, want)
		}
		r.Undo = true
	}
	if err := asks.Recall(t.Context(), &r, "abc.2"); !errors.Is(err, ErrForgotten) {
		t.Errorf("an unknown id: %v", err)
	}
	clear(pods)
	if err := asks.Recall(t.Context(), &r, "abc.2"); !errors.Is(err, ErrSilent) {
		t.Errorf("a silent pod: %v", err)
	}
}

// A refused message has no file that could be reported, and an empty one is not "too old".
func TestRecallRefusedAndEmpty(t *testing.T) {
	for text, want := range map[string]Result{textOf(1): Counted, "": Empty} {
		d := newDesk(t, cluster.New(cluster.Config{}), noon())
		pass(t, d, nil, passage{client: "192.0.2.1", text: text, outcome: filter.Outcome{Verdict: "rejected"}})
		var r Report
		if err := d.Recall(t.Context(), &r, "abc.1"); err != nil {
			t.Fatal(err)
		}
		if _, _, result := d.take(r); result != want {
			t.Errorf("%.10q: %s, want %s", text, result, want)
		}
	}
}
