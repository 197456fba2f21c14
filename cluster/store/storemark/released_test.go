package storemark

import (
	"testing"
	"time"

	"sluice/test/released"
)

func TestReleasedMarksAreRead(t *testing.T) {
	names, err := released.Trial.Store(t).List(t.Context(), listPrefix, "")
	l := parseListing(names)
	at := func(second int) time.Time { return time.Date(2026, 12, 28, 3, 51, second, 0, time.UTC) }
	if _, whole := l.findLast(); err != nil || whole.number != 4 || !whole.time.Equal(at(14)) || !l.Restored.Equal(at(10)) || !l.Copied.Equal(at(9)) {
		t.Errorf("%q: got %+v, %v", names, l, err)
	}
}
