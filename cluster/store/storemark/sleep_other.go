//go:build !linux

package storemark

import "time"

func measureSleep() time.Duration { return 0 }
