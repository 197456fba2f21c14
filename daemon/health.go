package daemon

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"sluice/daemon/site"
	"sluice/internal/pace"
	"sluice/policy/problem"
	"sluice/tracking/flow/lasthour"
)

const (
	// latestEvery is how often a pod asks the others for their last reports, while pages are read: every 10 s.
	latestEvery = 10 * time.Second
	// latestWait is how long a page waits for them: 250 ms. A silent pod takes longer.
	latestWait = 250 * time.Millisecond
)

// latestProblems has those of all pods for pages.
type latestProblems struct {
	status *statusPage
	all    atomic.Pointer[[]problem.Problem]
	hour   atomic.Pointer[problem.Hour]
	asking sync.WaitGroup

	mu       sync.Mutex // guards the rest
	asked    time.Time
	answered <-chan struct{}
}

func openLatestProblems(status *statusPage) (*latestProblems, service) {
	l := &latestProblems{status: status}
	return l, service{stop: func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.asking.Wait()
	}}
}

func (l *latestProblems) list() []problem.Problem { return l.listAt(time.Now()) }

// countLastHour returns the counts that came with the problems.
func (l *latestProblems) countLastHour() problem.Hour {
	l.list()
	return *l.hour.Load()
}

func (l *latestProblems) listAt(now time.Time) []problem.Problem {
	l.mu.Lock()
	if age := now.Sub(l.asked); age >= latestEvery {
		if age > time.Minute { // too old to stand in for a late answer
			own := l.status.reportFor(context.Background(), []byte(lastReport))
			hour := cmp.Or(own.Mail, new(lasthour.Sum)).Hour()
			hour.Incomplete = true
			l.all.Store(&own.Problems)
			l.hour.Store(&hour)
		}
		wait, done := context.WithTimeout(context.Background(), pace.Limit(latestWait))
		l.asked, l.answered = now, wait.Done()
		l.asking.Go(func() {
			defer done()
			gathered := l.status.gather(context.Background(), []byte(lastReport))
			l.all.Store(new(gathered.Problems))
			l.hour.Store(&gathered.Mail)
		})
	}
	answered := l.answered
	l.mu.Unlock()
	<-answered
	return *l.all.Load()
}

// watchMX looks up the MX records for the table of tenants.
func watchMX(here *site.Site, phase *phase) service {
	return service{
		run: phase.whileServing(here.MXWatch().Run),
		apply: func(next *site.State) {
			if old := here.State(); old != nil && !slices.Equal(old.Config.ListExchangers(), next.Config.ListExchangers()) {
				here.MXWatch().Forget()
			}
		},
	}
}

// countWaiting implements site.Parts.CountWaiting. s may be nil.
func (s *shelving) countWaiting(tenant string) int {
	if s == nil {
		return 0
	}
	return s.spool.CountWaiting(tenant)
}
