package traffic

import (
	"testing"
	"time"
)

func TestParseArrival(t *testing.T) {
	for in, want := range map[string]Arrival{"closed": {}, "open:100": {10 * time.Millisecond, 1}, "burst:5/2s": {2 * time.Second, 5}} {
		if got, err := ParseArrival(in); err != nil || got != want {
			t.Errorf("ParseArrival(%q) = %v, %v", in, got, err)
		}
	}
	for _, bad := range []string{"", "open", "open:0", "open:-1", "open:NaN", "burst:0/1s", "burst:3", "burst:3/x", "poisson:1"} {
		if _, err := ParseArrival(bad); err == nil {
			t.Errorf("no error for arrival %q", bad)
		}
	}
	burst := Arrival{time.Second, 3}
	if burst.due(2) != 0 || burst.due(3) != time.Second || burst.due(7) != 2*time.Second {
		t.Errorf("burst due at %v %v %v", burst.due(2), burst.due(3), burst.due(7))
	}
}
