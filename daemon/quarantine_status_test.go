package daemon

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestDigestsDoNotStopSilently(t *testing.T) {
	now, down := time.Date(2026, 12, 15, 8, 0, 0, 0, time.UTC), errors.New("the store is down")
	w := &digestWatch{now: func() time.Time { return now }}
	for i, step := range []struct {
		after time.Duration
		do    func()
		want  string
	}{
		{0, func() { w.EndRound(down) }, ""},
		{digestGrace, func() { w.EndRound(down) }, "08:00 UTC: the store is down"},
		{0, func() { w.EndRound(nil); w.NoteDigest(true); w.NoteDigest(false); w.BeginRound() }, ""},
		{3 * time.Hour, func() {}, "has not ended"},
		{0, func() { w.NoteDigest(false); w.EndRound(nil) }, "No mail server"},
		{0, func() { w.NoteDigest(true) }, ""},
	} {
		now = now.Add(step.after)
		step.do()
		var page strings.Builder
		w.writeGauges(&page)
		if got := fmt.Sprint(w.problems()); !strings.Contains(got, step.want) || strings.Contains(page.String(), "failing 1") != (step.want != "") {
			t.Errorf("step %d: %s, %s", i, got, page.String())
		}
	}
}
