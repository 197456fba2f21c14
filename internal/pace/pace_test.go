package pace

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
		defer cancel()
		for _, c := range []struct {
			pause, until time.Duration
			goesOn       bool
		}{
			{time.Minute, time.Minute, true},
			{time.Minute, 90 * time.Second, false},
			{0, 90 * time.Second, false}, // a loop must end although its timer is ready too
		} {
			if goesOn := Sleep(ctx, c.pause); goesOn != c.goesOn || time.Since(began) != c.until {
				t.Errorf("%+v: %v after %v", c, goesOn, time.Since(began))
			}
		}
	})
}

func TestJitter(t *testing.T) {
	least, most := time.Hour, time.Duration(0)
	for range 1000 {
		d := Jitter(8)
		least, most = min(least, d), max(most, d)
	}
	if least != 6 || most != 10 || Jitter(0) != 0 {
		t.Errorf("8 became %d to %d, and 0 became %d", least, most, Jitter(0))
	}
}
