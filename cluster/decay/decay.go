// Package decay says how the counts of reputation fade, for the cluster that keeps them and for those who take one back.
package decay

import (
	"math"
	"time"
)

// HalfLife is the time in which counts halve: 7 days.
const HalfLife = 7 * 24 * time.Hour

// Left returns what is left of a count of 1 at an age.
func Left(age time.Duration) float64 { return math.Exp2(-float64(age) / float64(HalfLife)) }
