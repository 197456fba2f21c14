package reports

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"sluice/cluster/seal"
)

// A testClock stands until it is moved.
type testClock struct{ time.Time }

func (c *testClock) now() time.Time { return c.Time }

func noon() *testClock { return &testClock{time.Date(2026, 12, 23, 12, 0, 0, 0, time.UTC)} }

func testSealer(secret string, clock *testClock) *sealer {
	return &sealer{seal.New([]byte(secret)), clock.now}
}

// TestReceipt opens receipts on another pod, and those that are old, changed or not for the message.
func TestReceipt(t *testing.T) {
	clock := noon()
	value := testSealer("a", clock).seal("s.1", receipt{Tenant: "acme", Domain: "x.test", Sketch: []byte("sketch")}, []string{"Bob@y.test", "ann@y.test"})
	for line := range strings.Lines(value) {
		if len(line) > 78 {
			t.Errorf("a line of %d characters", len(line))
		}
	}
	other := testSealer("a", clock)
	r, err := other.open("s.1", value)
	if err != nil || r.Tenant != "acme" || r.Domain != "x.test" || string(r.Sketch) != "sketch" {
		t.Fatalf("%+v, %v", r, err)
	}
	for address, want := range map[string]bool{"bob@y.test": true, "BOB+list@Y.test": true, "eve@y.test": false, "": false} {
		if r.names(address) != want {
			t.Errorf("%q: %t", address, !want)
		}
	}
	folded := strings.ReplaceAll(value, "\n ", "\r\n\t") // as a server may write it
	changed := value[:len(value)-4] + "AAAA"
	for _, c := range []struct {
		name, id, value string
		s               *sealer
		days            int
		want            error
	}{
		{"folded anew", "s.1", folded, other, 0, nil},
		{"another message's", "s.2", value, other, 0, errForged},
		{"another installation's", "s.1", value, testSealer("b", clock), 0, errForged},
		{"changed", "s.1", changed, other, 0, errForged},
		{"cut", "s.1", value[:60], other, 0, errForged},
		{"empty", "s.1", "", other, 0, errForged},
		{"of a later version", "s.1", "v2" + value[2:], other, 0, errForged},
		{"30 days old", "s.1", value, other, receiptDays, nil},
		{"31 days old", "s.1", value, other, receiptDays + 1, errExpired},
		{"of tomorrow", "s.1", value, other, -1, nil},
		{"of the day after", "s.1", value, other, -2, errForged},
	} {
		*clock = testClock{noon().AddDate(0, 0, c.days)}
		if _, err := c.s.open(c.id, c.value); !errors.Is(err, c.want) {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

// FuzzReceipt: an arbitrary value is refused, and arbitrary sealed content is read safely.
func FuzzReceipt(f *testing.F) {
	s := testSealer("a", noon())
	f.Add(s.seal("s.1", receipt{Sketch: []byte("x")}, []string{"b@y.test"}), []byte{0, 0, 0, 1, 'x', 0, 0})
	f.Fuzz(func(t *testing.T, value string, plain []byte) {
		if _, err := s.open("other", value); err == nil {
			t.Error("taken")
		}
		if r, err := parseReceipt("", plain); err == nil && len(r.Sketch)+len(r.Tenant)+4*len(r.recipients) > len(plain) {
			t.Error(fmt.Sprint("more than there was: ", r))
		}
	})
}
