package antivirus

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"
)

// A CheckResult is what Check found at one address of an engine.
type CheckResult struct {
	Engine  string `json:"engine"`
	Address string `json:"address"`
	Works   bool   `json:"works"`
	Found   string `json:"found,omitempty"`   // what the engine says about itself
	Problem string `json:"problem,omitempty"` // empty: none
}

// String returns the result as one line.
func (r CheckResult) String() string {
	if r.Found != "" && r.Problem != "" {
		r.Found += ", but "
	}
	return "engine " + r.Engine + ": " + r.Address + ": " + r.Found + r.Problem
}

// Check tests each address of each engine, and returns one result for each address, in the order of
// the settings. clamd and ICAP services also scan a few harmless octets, unless the deadline of ctx
// comes first. Other engines get no message, as they would log it or learn from it. Check omits
// engines of other packages.
func (m *Module) Check(ctx context.Context) []CheckResult {
	var results []CheckResult
	var checks []func(*CheckResult)
	for _, e := range m.engines {
		if remote, ok := e.Engine.(interface{ addresses() endpoints }); ok {
			for _, at := range remote.addresses() {
				results = append(results, CheckResult{Engine: e.name, Address: at.address})
				checks = append(checks, func(r *CheckResult) {
					at.describe(ctx, r)
					if r.Works && at.talk != nil {
						at.scanSample(ctx, e.deadline, r)
					}
				})
			}
		}
	}
	var asking sync.WaitGroup
	for i, check := range checks {
		asking.Go(func() { check(&results[i]) })
	}
	asking.Wait()
	return results
}

func (all endpoints) addresses() endpoints { return all }

// describe checks the engine at this address, and stores the result in r.
func (e *endpoint) describe(ctx context.Context, r *CheckResult) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	found, err := e.check(ctx)
	switch {
	case err == nil:
		r.Works, r.Found = true, found
	case ctx.Err() != nil:
		r.Problem = "no answer within " + connectTimeout.String()
	default:
		r.Problem = err.Error()
		if fault, is := errors.AsType[*net.OpError](err); is && fault.Op == "dial" {
			r.Problem += "; start it, or correct its address"
		}
	}
}

// sample is what Check lets a virus scanner scan. clamd calls less than 6 octets clean without a look.
const sample = "Sluice tests whether this engine can scan.\r\n"

// scanSample notes in r if the engine at this address fails to scan within the time that it has for
// mail. It waits its turn within the engine's limit of connections, and leaves the breaker alone.
func (e *endpoint) scanSample(ctx context.Context, deadline time.Duration, r *CheckResult) {
	s := newSource(newLedger(&memory{limit: firstChunk}), nil, 0)
	s.append([]byte(sample))
	content := s.open(0)
	defer content.close()
	s.finish(nil)

	limited, cancel := context.WithTimeout(ctx, deadline)
	defer cancel()
	if _, err := e.acquire(limited, false); err != nil {
		return // it is busy with mail
	}
	defer e.release(nil, false)
	c, err := e.open(limited)
	if err == nil {
		defer c.Close()
		defer c.guard(limited)()
		_, _, err = e.talk(limited, c, content)
	}
	switch {
	case err == nil, ctx.Err() == context.DeadlineExceeded: // a busy engine may be slower than the caller's patience
	case limited.Err() != nil:
		r.Works, r.Problem = false, "it has not scanned a harmless text within "+deadline.String()
	default:
		r.Works, r.Problem = false, "it cannot scan a harmless text ("+err.Error()+"); see its log, and whether it may write to its temporary folder"
	}
}
