// Package mxwatch knows whether the MX records of tenants' domains point here. It looks them up in the background, so
// that no page waits for a name server.
package mxwatch

import (
	"context"
	"maps"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"sluice/internal/pace"
)

// A State says whether MX records point here. Programs get it.
type State string

const (
	Yes     State = "yes"
	Partly  State = "partly" // some mail goes past the filter, or a host gets none
	No      State = "no"
	Unknown State = "unknown" // not looked up yet, or the look-up has failed
)

// Join returns the State of several records or domains together. That of none is Unknown.
func Join(all ...State) State {
	has := map[State]bool{}
	for _, s := range all {
		has[s] = true
	}
	switch {
	case has[Partly], has[Yes] && has[No]:
		return Partly
	case has[No]:
		return No
	case has[Yes] && !has[Unknown]:
		return Yes
	}
	return Unknown
}

const (
	// pause is the time between two look-ups: 100 ms. atOnce of them may be under way: 16, as some name servers hang.
	pause, atOnce = 100 * time.Millisecond, 16
	// life is how long an answer is good: an hour. If it is not Yes and somebody asks, it is shortLife: a minute.
	life, shortLife = time.Hour, time.Minute
	// maxAsked is how many domains can wait for their look-up ahead of the others: 1,000.
	maxAsked = 1000
)

// A Watch has the last answer for each domain. It looks nothing up until somebody asks; from then on it goes over all
// domains each hour.
type Watch struct {
	check func(ctx context.Context, domain string) State
	list  func() []string
	asked chan string

	mu      sync.Mutex // guards answers
	answers map[string]answer
}

type answer struct {
	state   State
	time    time.Time
	pending bool // a look-up is under way, or waits in Watch.asked
}

// New returns a Watch of the domains that list returns. The caller runs it.
func New(list func() []string, check func(ctx context.Context, domain string) State) *Watch {
	return &Watch{check: check, list: list, asked: make(chan string, maxAsked), answers: map[string]answer{}}
}

// State returns the last answer for a domain at once. If that is old, the domain is looked up ahead of others.
func (w *Watch) State(domain string) State {
	w.mu.Lock()
	defer w.mu.Unlock()
	a := w.answers[domain]
	if age := time.Since(a.time); !a.pending && (age >= life || age >= shortLife && a.state != Yes) {
		select {
		case w.asked <- domain:
			a.pending = true
			w.answers[domain] = a
		default: // the round comes to it
		}
	}
	if a.state == "" {
		return Unknown
	}
	return a.state
}

// Note takes the answer of a look-up that somebody else has made. It ignores a domain of which nobody has asked.
func (w *Watch) Note(domain string, state State) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, known := w.answers[domain]; known {
		w.answers[domain] = answer{state: state, time: time.Now()}
	}
}

// Forget drops all answers, for when "here" has changed.
func (w *Watch) Forget() {
	w.mu.Lock()
	defer w.mu.Unlock()
	clear(w.answers)
}

// Run looks domains up until ctx ends.
func (w *Watch) Run(ctx context.Context) {
	var running errgroup.Group
	running.SetLimit(atOnce)
	defer running.Wait() // its functions return no error
	var round []string
	var again <-chan time.Time // nil: nobody has asked yet
	for {
		var domain string
		if len(round) > 0 && len(w.asked) == 0 {
			domain, round = round[0], round[1:]
			if !w.claim(domain) {
				continue
			}
		} else {
			select {
			case <-ctx.Done():
				return
			case domain = <-w.asked:
			case <-again:
				again = nil
			}
		}
		if again == nil {
			round, again = w.beginRound(), time.After(life)
		}
		if domain != "" {
			running.Go(func() error {
				w.Note(domain, w.check(ctx, domain))
				return nil
			})
		}
		if !pace.Sleep(ctx, pause) {
			return
		}
	}
}

// beginRound returns all domains, and drops the answers for those that have gone.
func (w *Watch) beginRound() []string {
	all, stays := w.list(), map[string]bool{}
	for _, domain := range all {
		stays[domain] = true
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.answers, func(domain string, a answer) bool { return !stays[domain] && !a.pending })
	return all
}

// claim reports whether a round is to look a domain up.
func (w *Watch) claim(domain string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	a := w.answers[domain]
	if a.pending || time.Since(a.time) < life/2 {
		return false
	}
	a.pending = true
	w.answers[domain] = a
	return true
}
