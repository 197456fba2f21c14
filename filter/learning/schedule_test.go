package learning

import (
	"runtime"
	"testing"
	"time"
)

func TestWhenAFitIsDue(t *testing.T) {
	n := newNetwork()
	a, b := n.add(t), n.add(t)
	b.background = noBackground
	next := 0
	// Examples come from the other pod, and b does one round.
	want := func(what string, fits bool, count int, l label) {
		t.Helper()
		a.merge(makeExamples(next, count, l, nil))
		next += count
		before := b.model.Load()
		if b.doRound(t.Context()); (b.model.Load() != before) != fits {
			t.Fatalf("%s: want a fit: %t", what, fits)
		}
	}
	want("the start", true, 1500, knownMail)
	want("nearly enough spam", true, leastForModel-1, tagged)
	want("enough for a model", true, 1, tagged)
	want("less than a hundredth", false, 15, knownMail)
	want("a hundredth", true, 1, knownMail)
	want("one spam", false, 1, tagged)
	want("a thousandth of spam", true, 1, tagged)
	want("a report", true, 1, reported)
	want("not spam", true, 1, notSpam)
	want("an undo", true, 1, label{Source: byOperator, Undone: true})
	want("one letter", false, 1, knownMail)
	for range mostRounds - 2 {
		want("within the hour", false, 0, label{})
	}
	want("after an hour", true, 0, label{})
	b.Set(Settings{On: true, Every: time.Hour, Memory: usual.Memory})
	want("new settings", true, 0, label{})
	want("an hour without news", false, 0, label{})
	want("an hour in one round", true, 1, knownMail)
}

// BenchmarkQuietSite gives two pods with a full set six good examples in each round. It reports the CPU time for fitting
// when that is due, as a share of that for fitting in each round.
func BenchmarkQuietSite(b *testing.B) {
	const features, rounds = 500, 60
	scheduled, always := newNetwork().add(b), newNetwork().add(b)
	next := 0
	add := func(n int, l label) {
		var all []*example
		for range n {
			all, next = append(all, makeExample(next, features, l.Spam, l)), next+1
		}
		scheduled.merge(all)
		always.merge(all)
	}
	add(mostOfLabel, knownMail)
	add(mostOfLabel, tagged)
	scheduled.want(mostOfLabel, mostOfLabel)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var due, each time.Duration
	for b.Loop() {
		for range rounds {
			add(6, knownMail)
			began := readThreadTime()
			scheduled.refit(b.Context())
			between := readThreadTime()
			always.fitAnew(b.Context(), 0)
			due, each = due+between-began, each+readThreadTime()-between
		}
	}
	b.ReportMetric(due.Seconds()/float64(b.N), "CPU-s/hour")
	b.ReportMetric(due.Seconds()/each.Seconds(), "share")
}
