package pace

import "time"

// stretch multiplies every Limit. Only tests change it.
var stretch time.Duration = 1

// Limit returns d, the time after which work that is under way is given up. In tests of the whole program it is longer,
// as a busy machine would otherwise decide their results.
func Limit(d time.Duration) time.Duration { return d * stretch }

// StretchLimits makes every Limit so many times as long. It is for tests, and must be called before any other goroutine starts.
func StretchLimits(times int) { stretch = time.Duration(times) }
