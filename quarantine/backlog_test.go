package quarantine

import (
	"testing"
	"time"
)

func TestChooseStep(t *testing.T) {
	at := func(day, hour int) time.Time { return time.Date(2026, 3, day, hour, 0, 0, 0, time.UTC) }
	oldest, due := at(2, 12), at(9, 8)
	for what, c := range map[string]struct {
		since, due time.Time
		hasFailed  bool
		want       dayStep
	}{
		"before the last digest":                 {at(9, 7), due, false, takeDay},
		"at its time":                            {due, due, false, takeDay},
		"after it":                               {at(9, 9), due, false, keepDay},
		"the mailbox gets no digests":            {at(5, 0), time.Time{}, false, keepDay},
		"a store has failed":                     {at(9, 7), due, true, keepDay},
		"later entries of that day are in reach": {at(2, 0), due, false, takeDay},
		"the whole day is too old":               {at(1, 23), due, false, dropDay},
		"the same, after a failure":              {at(1, 23), due, true, dropDay},
		"the same, without digests":              {at(1, 23), time.Time{}, false, dropDay},
	} {
		if got := chooseStep(c.since, oldest, c.due, c.hasFailed); got != c.want {
			t.Errorf("%s: step %d, want %d", what, got, c.want)
		}
	}
}
