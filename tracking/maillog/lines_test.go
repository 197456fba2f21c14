package maillog

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// A gate is a writer that waits until it is opened.
type gate struct {
	opened chan struct{}
	b      bytes.Buffer
}

func (g *gate) Write(p []byte) (int, error) {
	<-g.opened
	return g.b.Write(p)
}

// A reader that is blocked costs log lines but never time, and the counter has
// the number of lost lines.
func TestBlockedLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &gate{opened: make(chan struct{})}
		r := NewRing(g)
		before := linesDropped.Get()
		const extra = 100
		fmt.Fprintf(r, "line 0\n")
		synctest.Wait() // the writing goroutine has taken this one and is stuck with it
		start := time.Now()
		for i := range ringLines + extra {
			fmt.Fprintf(r, "line %d\n", i+1)
		}
		if waited := time.Since(start); waited != 0 {
			t.Errorf("writing lines waited %s", waited)
		}
		if dropped := linesDropped.Get() - before; dropped != extra {
			t.Errorf("%d lines dropped, want %d", dropped, extra)
		}
		close(g.opened)
		r.Close(time.Second)
		got := strings.Split(strings.TrimSuffix(g.b.String(), "\n"), "\n")
		if len(got) != ringLines+1 {
			t.Fatalf("%d lines, want %d", len(got), ringLines+1)
		}
		for i, l := range got {
			if l != fmt.Sprintf("line %d", i) {
				t.Fatalf("line %d is %q", i, l)
			}
		}
	})
}

// The end of the process does not wait for a reader for ever.
func TestFlushIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &gate{opened: make(chan struct{})}
		r := NewRing(g)
		fmt.Fprintln(r, "x")
		start := time.Now()
		r.Close(time.Second)
		if took := time.Since(start); took != time.Second {
			t.Errorf("close took %s, want %s", took, time.Second)
		}
		before := linesDropped.Get()
		fmt.Fprintln(r, "too late")
		if linesDropped.Get() != before+1 {
			t.Error("a line after the end was not counted")
		}
		close(g.opened)
	})
}

// Lines of many goroutines stay whole, also while the ring is closed.
func TestLinesStayWhole(t *testing.T) {
	var out bytes.Buffer
	r := NewRing(&out)
	var writers sync.WaitGroup
	for w := range 8 {
		writers.Go(func() {
			for range 400 {
				fmt.Fprintf(r, "%s\n", strings.Repeat(string(rune('a'+w)), 100))
			}
		})
	}
	writers.Wait()
	r.Close(time.Minute)
	n := 0
	for line := range strings.Lines(out.String()) {
		n++
		if line != strings.Repeat(line[:1], 100)+"\n" {
			t.Fatalf("torn line %q", line)
		}
	}
	if n != 8*400 {
		t.Errorf("%d lines, want %d", n, 8*400)
	}
}

// Lines that fill batches are written without a pause, and others after gatherMost at the latest.
func TestPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		out := &gate{opened: make(chan struct{})}
		r := NewRing(out)
		defer r.Close(time.Second)
		text := make([]byte, batchSize/8)
		r.Write(text)
		synctest.Wait() // until it is being written
		for range 30 {
			r.Write(text)
		}
		close(out.opened)
		time.Sleep(gatherLines)
		if synctest.Wait(); len(r.queue) > 0 {
			t.Errorf("%d lines wait after full batches", len(r.queue))
		}
		r.Write(text)
		time.Sleep(gatherMost)
		if synctest.Wait(); out.b.Len() != 32*len(text) {
			t.Errorf("%d of 32 lines are written", out.b.Len()/len(text))
		}
	})
}

// Neither a burst during a pause nor a stop loses a line.
func TestPauseLosesNoLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		r := NewRing(&out)
		for range 2*ringLines + 1 {
			fmt.Fprintln(r, "x")
			synctest.Wait() // no time passes
		}
		fmt.Fprintln(r, "x")
		r.Close(time.Nanosecond)
		if n := strings.Count(out.String(), "\n"); n != 2*ringLines+2 {
			t.Errorf("%d of %d lines", n, 2*ringLines+2)
		}
	})
}
