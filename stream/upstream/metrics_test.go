package upstream

import (
	"fmt"
	"testing"
)

// A route that fails gets its own series, and so its alert, after many routes that work.
func TestFailingRouteIsNamedAmongMany(t *testing.T) {
	var l routeLabels
	for i := range 5000 {
		l.of(fmt.Sprint("working", i), dialOK)
	}
	got := fmt.Sprint([]string{l.of("working0", dialOK), l.of("late", dialOK), l.of("late", dialRefused), l.of("late", dialOK)})
	if want := "[working0 (other) late late]"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	for i := range 5000 {
		l.of(fmt.Sprint("failing", i), dialTimeout)
	}
	if len(l.names) != 2000 {
		t.Errorf("%d routes have series", len(l.names))
	}
}
