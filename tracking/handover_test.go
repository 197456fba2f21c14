package tracking

import (
	"context"
	"net"
	"slices"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/test/smtptest"
)

// fill adds many outcomes, enough for some segments, and returns their ids, the newest first.
func fill(l *Log, from, many int) (all []string) {
	for n := from; n < from+many; n++ {
		o := ordinary(n, noon.Add(time.Duration(n)*time.Millisecond))
		l.ring.Add(o)
		all = append(all, o.ID)
	}
	slices.Reverse(all)
	return all
}

// everything returns the ids of all that a pod remembers by itself, the newest first.
func everything(t testing.TB, l *Log) []string {
	return pages(t, &Log{ring: l.ring}, Query{Owners: everybody, Limit: maxLimit})
}

func TestStoppingPodLeavesItsHistory(t *testing.T) {
	c := clock{at: noon}
	logs, nodes := pods(Config{Now: c.now}, "a", "b", "c", "d")
	want := fill(logs[0], 0, 20_000)
	nodes[3].silent = true
	logs = append(logs, NewLog(New(Config{Now: c.now, Pod: "e"}), nodes[0].ether.join("e"), nil))
	logs[4].HandOver(t.Context()) // it stops, too
	if lost := logs[0].HandOver(t.Context()); lost != 0 {
		t.Errorf("%d are lost", lost)
	}
	b, c2 := everything(t, logs[1]), everything(t, logs[2])
	if e := everything(t, logs[4]); len(e) > 0 {
		t.Errorf("a pod that stops got %d", len(e))
	}
	if len(b) == 0 || len(c2) == 0 {
		t.Errorf("%d and %d: one has all", len(b), len(c2))
	}
	nodes[0].silent = true // it has gone
	logs[0].ring = New(Config{Now: c.now})
	got := append(b, c2...)
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("%d of %d are left", len(got), len(want))
	}
}

// A full pod takes what is newer than its own, and the oldest of all are lost.
// Time is virtual, or a busy machine would use up the 2 s that a pod has for a search.
func TestFullHeir(t *testing.T) { smtptest.Bubble(t, testFullHeir) }

func testFullHeir(t *testing.T) {
	c := clock{at: noon}
	logs, _ := pods(Config{Now: c.now, Memory: 3 << 20}, "a", "b")
	older, newer := fill(logs[1], 0, 11_000), fill(logs[0], 11_000, 11_000)
	lost := logs[0].HandOver(t.Context())
	got := everything(t, logs[1])
	if len(got) < 10_000 || lost > 1000 || !slices.Contains(got, newer[0]) || slices.Contains(got, older[len(older)-1]) {
		t.Errorf("%d of %d lost, the heir has %d", lost, len(newer), len(got))
	}
}

// Nobody else is there: then the history is lost, and the pod says so.
func TestLonelyPod(t *testing.T) {
	l := one(Config{}, ordinary(1, noon))
	if lost := l.HandOver(t.Context()); lost != 1 {
		t.Errorf("%d lost, want 1", lost)
	}
}

// Two processes of one pod: the newer one gets everything, though others have as much room.
func TestReplacedProcess(t *testing.T) {
	smtptest.CheckLeaks(t)
	c := clock{at: noon}
	older, newer := cluster.New(cluster.Config{Name: "pod", Now: c.now}), cluster.New(cluster.Config{Name: "pod", Now: c.now})
	before, after := NewLog(New(Config{Now: c.now}), older, nil), NewLog(New(Config{Now: c.now}), newer, nil)
	ours, theirs := net.Pipe()
	defer ours.Close()
	defer theirs.Close()
	attached := make(chan error, 2)
	go func() { attached <- older.Attach(ours) }()
	go func() { attached <- newer.Attach(theirs) }()
	for range 2 {
		if err := <-attached; err != nil {
			t.Fatal(err)
		}
	}
	want := fill(before, 0, 12_000)
	r, err := after.Search(t.Context(), Query{Owners: everybody, Limit: 5})
	if err != nil || len(r.Mail) != 5 || r.Mail[0].ID != want[0] {
		t.Errorf("while both run the newer one finds %d, %v", len(r.Mail), err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if lost := before.HandOver(ctx); lost != 0 {
		t.Errorf("%d are lost", lost)
	}
	if got := everything(t, after); !slices.Equal(got, want) {
		t.Errorf("%d of %d are left", len(got), len(want))
	}
}
