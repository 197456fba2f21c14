package sealed

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
)

// timeForm begins the names of objects, so that they sort by time.
const timeForm = "20060102T150405.000000"

// NewName returns a name that no other pod makes. It sorts after latest, which may be empty, even
// if a clock is wrong.
func NewName(prefix string, now time.Time, latest string) string {
	if last, ok := TimeOf(prefix, latest); ok && !now.Truncate(time.Microsecond).After(last) {
		now = last.Add(time.Microsecond)
	}
	return fmt.Sprintf("%s%s-%08x", prefix, now.UTC().Format(timeForm), rand.Uint32())
}

// TimeOf returns the time in a name. ok is false if the name is none of ours.
func TimeOf(prefix, name string) (t time.Time, ok bool) {
	at, _, ok := strings.Cut(strings.TrimPrefix(name, prefix), "-")
	t, err := time.Parse(timeForm, at)
	return t, ok && err == nil
}
