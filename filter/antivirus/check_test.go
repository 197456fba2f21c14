package antivirus

import (
	"context"
	"io"
	"net"
	"strings"
	"testing"
	"time"
)

func TestCheckLetsVirusScannersScan(t *testing.T) {
	icapSays := func(text string) *Module {
		return icapModule(t, serve(t, asICAP(goodOptions, func(s *icapSide) bool { s.all(); s.say(text); return true })), false)
	}
	for name, c := range map[string]struct {
		module  *Module
		problem string
	}{
		"clamd scans":         {patient(t, serve(t, answers("stream: OK"))), ""},
		"clamd has no folder": {patient(t, serve(t, answers("Can't create temporary file ERROR"))), ", but it cannot scan"},
		"clamd hangs":         {moduleFor(t, serve(t, neverScans(func() {})), true), ", but it has not scanned"},
		"ICAP scans":          {icapSays(noContent), ""},
		"ICAP has no engine":  {icapSays("ICAP/1.0 500 Server Error\r\nEncapsulated: null-body=0\r\n\r\n"), ", but it cannot scan"},
	} {
		if r := c.module.Check(t.Context())[0]; r.Works != (c.problem == "") || !strings.Contains(r.String(), c.problem) {
			t.Errorf("%s: %s", name, r)
		}
	}
}

// neverScans returns a clamd that tells its version, calls asked for each scan, and gives it no answer.
func neverScans(asked func()) func(net.Conn) {
	return func(c net.Conn) {
		asClamd(func(*clamdSide) bool {
			asked()
			_, _ = io.Copy(io.Discard, c)
			return false
		})(c)
	}
}

// An expiring is a context whose deadline has come once it is cancelled.
type expiring struct{ context.Context }

func (e expiring) Err() error {
	if e.Context.Err() != nil {
		return context.DeadlineExceeded
	}
	return nil
}

// The status waits for a second only, and mail far longer.
func TestCheckInAHurryDoesNotBlameABusyScanner(t *testing.T) {
	ctx, expire := context.WithCancel(t.Context())
	defer expire()
	if r := patient(t, serve(t, neverScans(expire))).Check(expiring{ctx})[0]; !r.Works || ctx.Err() == nil {
		t.Error(r, ctx.Err())
	}
}

// A service may answer 503 to a connection beyond its limit.
func TestCheckKeepsTheLimitOfConnections(t *testing.T) {
	m := icapModule(t, serve(t, asICAP(goodOptions, func(s *icapSide) bool {
		s.all()
		s.say("ICAP/1.0 503 Service overloaded\r\nEncapsulated: null-body=0\r\n\r\n")
		return true
	})), false)
	at := m.engines[0].Engine.(*icap).endpoints[0]
	at.mu.Lock()
	at.conns.SetLimit(1)
	at.mu.Unlock()
	if _, err := at.acquire(t.Context(), false); err != nil { // as for a message
		t.Fatal(err)
	}
	defer at.release(nil, false)
	r := CheckResult{Works: true}
	if at.scanSample(t.Context(), 100*time.Millisecond, &r); !r.Works {
		t.Error(r)
	}
}
