package smtptest

import (
	"fmt"
	"os"
	"runtime"
	"time"
)

// Stretch returns a limit that is meant for an idle machine, multiplied by the number of
// threads that now compete for each core. "make test" has 10 to 20 on two cores, so that
// 5 s of work take longer than a minute. Without /proc it returns limit.
func Stretch(limit time.Duration) time.Duration {
	loadavg, _ := os.ReadFile("/proc/loadavg")
	return stretch(limit, string(loadavg), runtime.NumCPU())
}

// maxStretch is the most that a limit grows to: 10 minutes, so that a test that hangs fails with
// its own message, before "go test" ends its package.
const maxStretch = 10 * time.Minute

func stretch(limit time.Duration, loadavg string, cores int) time.Duration {
	var load float64
	_, _ = fmt.Sscan(loadavg, &load) // the first figure is that of the last minute
	return max(limit, min(time.Duration(float64(limit)*load/float64(cores)), maxStretch))
}
