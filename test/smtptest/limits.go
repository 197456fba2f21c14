package smtptest

import "sluice/internal/pace"

// StretchLimits gives the program's short time limits room for a busy machine: see pace.Limit. A package whose tests
// run the program in real time calls it first in TestMain.
func StretchLimits() { pace.StretchLimits(limitStretch) }
