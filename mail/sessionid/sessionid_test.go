package sessionid

import (
	"slices"
	"testing"
	"time"
)

func TestTimes(t *testing.T) {
	began := time.Date(2026, 12, 17, 12, 34, 0, 0, time.UTC)
	session := New(began.Add(59 * time.Second))
	if session == New(began) {
		t.Error("two sessions of one minute have the same id")
	}
	const day, period = 24 * time.Hour, (minutes + 1) * time.Minute
	for _, c := range []struct {
		since, until time.Duration
		want         []time.Time
	}{
		{0, 0, []time.Time{began}},
		{-30 * day, 30 * day, []time.Time{began}},
		{time.Minute, 30 * day, nil},
		{-30 * day, -time.Second, nil},
		{-day, 365 * day, []time.Time{began.Add(2 * period), began.Add(period), began}},
	} {
		if got := slices.Collect(Times(session, began.Add(c.since), began.Add(c.until))); !slices.EqualFunc(got, c.want, time.Time.Equal) {
			t.Errorf("from %v to %v: %v, want %v", c.since, c.until, got, c.want)
		}
	}
}
