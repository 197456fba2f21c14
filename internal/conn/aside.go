package conn

import (
	"runtime"
	"strconv"
	"strings"
)

// An Errand is a function that runs in a goroutine of its own, because it needs much stack:
// 8 KiB to open a connection, and up to 32 KiB for a TLS handshake. A session's goroutine would
// keep that stack until the next garbage collection, and thousands of sessions wait at a time.
type Errand struct {
	done     chan struct{}
	panicked *Panic
}

// Aside starts f in a goroutine of its own. The caller must call Wait.
func Aside(f func()) *Errand {
	e := &Errand{done: make(chan struct{})}
	go e.run(f)
	return e
}

func (e *Errand) run(f func()) {
	defer close(e.done)
	defer func() {
		if panicked := recover(); panicked != nil {
			e.panicked = &Panic{PanicPlace(panicked)}
		}
	}()
	f()
}

// Done returns a channel that is closed when the function has returned.
func (e *Errand) Done() <-chan struct{} { return e.done }

// Wait returns when the function has returned. If it panicked, Wait panics with a *Panic.
func (e *Errand) Wait() {
	<-e.done
	if e.panicked != nil {
		panic(e.panicked)
	}
}

// A Panic stands for a panic in another goroutine. It leaves out that panic's value, which may
// hold parts of a message.
type Panic struct{ Place string }

// PanicPlace returns the function and line that panicked, or "unknown". Call it in the
// deferred function that has recovered the value panicked.
func PanicPlace(panicked any) string {
	if p, ok := panicked.(*Panic); ok {
		return p.Place
	}
	var pcs [16]uintptr
	frames := runtime.CallersFrames(pcs[:runtime.Callers(2, pcs[:])])
	inPanic := false
	for {
		f, more := frames.Next()
		if inPanic && !strings.HasPrefix(f.Function, "runtime.") {
			return f.Function[strings.LastIndexByte(f.Function, '/')+1:] + ":" + strconv.Itoa(f.Line)
		}
		inPanic = inPanic || f.Function == "runtime.gopanic"
		if !more {
			return "unknown"
		}
	}
}
