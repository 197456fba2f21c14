package stream

import (
	"testing"
	"testing/synctest"
)

// The bubble fails if a goroutine is left after dismiss.
func TestCrew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCrew()
		wantIdle := func(want int32) {
			t.Helper()
			if synctest.Wait(); c.idle.Load() != want {
				t.Errorf("%d goroutines wait, want %d", c.idle.Load(), want)
			}
		}
		end := make(chan struct{})
		for range 2 * mostIdle {
			c.start(func() { <-end })
		}
		wantIdle(0)
		for range 2 * mostIdle { // all run at the same time
			end <- struct{}{}
		}
		wantIdle(mostIdle)
		c.start(func() { <-end })
		wantIdle(mostIdle - 1)
		c.dismiss()
		wantIdle(0)
		end <- struct{}{} // a session outlives its listener
	})
}
