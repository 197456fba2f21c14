package stats

import (
	"testing"
	"time"
)

func TestCountsOutlastUpgradesOfASiteWithoutStores(t *testing.T) {
	w := newWorld(t, 0)
	old, began := w.start(), w.now
	for n := range int64(3) {
		old.save("school")
		w.now = w.now.Add(time.Hour)
		next := w.start()
		if !old.HandOver(t.Context()) {
			t.Fatal("the new process does not take the counts")
		}
		next.want("school", n+1) // the old one still answers
		old.kill()
		next.want(All, n+1)
		old = next
	}
	if _, r := old.delivered(today, "school"); !r.Since.Equal(began) {
		t.Errorf("counted since %v", r.Since)
	}
}
