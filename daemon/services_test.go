package daemon

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"

	"sluice/daemon/site"
	"sluice/policy/problem"
)

// Each function of a service is called, in the table's order, and the stops backwards.
func TestServicesAreDrivenByTheTable(t *testing.T) {
	var calls []string
	ran := make(chan string, 2)
	fake := func(name string) row {
		note := func(what string) { calls = append(calls, what+" "+name) }
		return row{name, service{
			apply:    func(*site.State) { note("apply") },
			run:      func(context.Context) { ran <- name },
			ready:    func() error { return nil },
			start:    func(context.Context) { note("start") },
			stop:     func() { note("stop") },
			problems: func() []problem.Problem { return []problem.Problem{{Subject: name, What: "problem of " + name}} },
			gauges:   func(w io.Writer) { fmt.Fprintln(w, "gauge_of_"+name) },
			memory:   func(site.Config) int64 { return 1 << 40 },
		}}
	}
	t.Setenv("GOMEMLIMIT", "off") // the limit of this process stays
	p := newTestProgram(t, goodConfig(t, ""))
	p.services = append(p.services, fake("a"), fake("b"))

	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	p.enter(ctx, &running, func(err error) { t.Error(err) })
	if _, err := p.reload(); err != nil {
		t.Error(err)
	}
	shown := fmt.Sprint(p.status.report(ctx).Problems) + callAdmin(p, "GET /metrics", "").Body.String()
	for _, want := range []string{"problem of a", "problem of b", "gauge_of_a", "gauge_of_b"} {
		if !strings.Contains(shown, want) {
			t.Errorf("%q is not shown", want)
		}
	}
	if got := p.countMemory(p.site.State()); got>>40 != 2 {
		t.Errorf("the memory limit is %d", got)
	}
	stop()
	running.Wait()
	p.stopServices()
	const want = "start a, start b, apply a, apply b, stop b, stop a"
	if got := strings.Join(calls, ", "); got != want || len(ran) != 2 {
		t.Errorf("%d have run; calls: %s", len(ran), got)
	}
}
