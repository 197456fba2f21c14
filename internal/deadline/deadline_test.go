package deadline

import (
	"context"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// However a context ends, and whether or not somebody waits for it by then, it ends as those of package context do.
func TestAfterEndsAsWithTimeout(t *testing.T) {
	for _, c := range []struct {
		how          string
		outer, inner time.Duration
		want         error
	}{
		{"time", time.Hour, time.Second, context.DeadlineExceeded},
		{"time", time.Second, time.Hour, context.DeadlineExceeded},
		{"cancel", time.Hour, time.Hour, context.Canceled},
		{"root", time.Hour, time.Hour, context.Canceled},
	} {
		for _, waits := range []bool{false, true} {
			smtptest.Bubble(t, func(t *testing.T) {
				root, endRoot := context.WithCancel(t.Context())
				defer endRoot()
				outer, endOuter := After(root, c.outer)
				defer endOuter()
				inner, cancel := After(outer, c.inner)
				defer cancel()
				if waits {
					child, stop := context.WithCancel(inner)
					defer stop()
					inner = child
				}
				if time.Sleep(time.Second - 1); inner.Err() != nil {
					t.Errorf("%+v has ended early", c)
				}
				map[string]func(){"time": func() { time.Sleep(2 * time.Nanosecond) }, "cancel": cancel, "root": endRoot}[c.how]()
				if err := inner.Err(); err != c.want {
					t.Fatalf("%+v, waits %t: %v", c, waits, err)
				}
				<-inner.Done()
			})
		}
	}
}
