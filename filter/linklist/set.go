package linklist

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Settings describe one list.
type Settings struct {
	Name          string   // stands for the list wherever it is shown
	URL           *url.URL // may have a key
	Every         time.Duration
	StaleAfter    time.Duration // without a change, unless the list is a file; 0: never
	MostEntries   int
	MayShrink     bool     // an edition may have half of the last one's entries, or fewer
	RedirectHosts []string // besides that of URL; as dnsname.Fold returns them
	Except        []string // domains at and below which no entry counts; likewise
}

const (
	// retryTime is how soon a server that could not be reached is tried again, unless Every is shorter: 1 minute. One
	// that has got the request may count it, and is never asked more often than the operator says.
	retryTime = time.Minute
	// shrinkTime is how long a list has to stay shrunk to be believed: 6 hours. A pod that starts takes it at once, so
	// pods differ for that long.
	shrinkTime = 6 * time.Hour
)

// A Set keeps lists up to date, across reloads. The zero Set has none.
type Set struct {
	Log *slog.Logger // nil: nothing is logged

	transport http.RoundTripper // nil: the network
	lists     atomic.Pointer[[]*list]
	running   sync.WaitGroup
}

// A list is one member of a Set, which has a goroutine of its own.
type list struct {
	Settings
	stop  context.CancelFunc
	tried chan struct{} // closed when the first attempt has ended
	state atomic.Pointer[state]
}

// A state is what is known of a list after an attempt. It does not change.
type state struct {
	edition   *edition  // the last good one; nil: none yet
	confirmed time.Time // when it was last found to be current
	problem   *Problem  // of the last attempt
	shrunk    time.Time // when it was first found Shrunk since confirmed; zero: never
}

func (s *Set) all() []*list {
	if lists := s.lists.Load(); lists != nil {
		return *lists
	}
	return nil
}

// Follow replaces the lists. A list keeps its edition as long as it keeps its URL. Those with new settings are read at
// once: Follow waits for that until ctx ends, and then they go on without it. Calls must not overlap.
func (s *Set) Follow(ctx context.Context, settings []Settings) {
	var next, fresh []*list
	old := s.all()
	for _, one := range settings {
		at := slices.IndexFunc(old, func(l *list) bool { return l.URL.String() == one.URL.String() })
		if at >= 0 && reflect.DeepEqual(old[at].Settings, one) {
			next = append(next, old[at])
			continue
		}
		known := new(state)
		if at >= 0 {
			known = old[at].state.Load()
		}
		l := s.start(context.WithoutCancel(ctx), one, known)
		next, fresh = append(next, l), append(fresh, l)
	}
	s.lists.Store(&next)
	for _, l := range old {
		if !slices.Contains(next, l) {
			l.stop()
		}
	}
	for _, l := range fresh {
		select {
		case <-l.tried:
		case <-ctx.Done():
		}
	}
}

// Stop ends all reading. The editions stay.
func (s *Set) Stop() {
	for _, l := range s.all() {
		l.stop()
	}
	s.running.Wait()
}

func (s *Set) start(ctx context.Context, settings Settings, known *state) *list {
	l := &list{Settings: settings, tried: make(chan struct{})}
	ctx, l.stop = context.WithCancel(ctx)
	l.state.Store(known)
	s.running.Go(func() { s.watch(ctx, l) })
	return l
}

// watch reads a list again and again, until ctx ends.
func (s *Set) watch(ctx context.Context, l *list) {
	pause := s.update(ctx, l)
	close(l.tried)
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
			pause = s.update(ctx, l)
		}
	}
}

// update reads a list, and returns the time until the next attempt. It logs each problem once.
func (s *Set) update(ctx context.Context, l *list) (pause time.Duration) {
	via, log, before := s.transport, s.Log, l.state.Load()
	if via == nil {
		via = transport
	}
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	settings := l.Settings
	settings.MayShrink = l.MayShrink || !before.shrunk.IsZero() && time.Since(before.shrunk) >= shrinkTime
	var isAsked atomic.Bool
	trace := &httptrace.ClientTrace{WroteHeaders: func() { isAsked.Store(true) }}
	e, problem := settings.fetch(httptrace.WithClientTrace(ctx, trace), via, before.edition)
	switch {
	case ctx.Err() != nil:
	case problem == nil:
		l.state.Store(&state{edition: e, confirmed: time.Now()})
		if e != before.edition || before.problem != nil {
			log.Info("link list read", "list", l.Name, "entries", len(e.hashes), "skipped", e.skipped)
		}
	default:
		next := *before
		next.problem = problem
		if problem.Cause == Shrunk && next.shrunk.IsZero() {
			next.shrunk = time.Now()
		}
		l.state.Store(&next)
		if before.problem == nil || *before.problem != *problem {
			log.Warn("link list not read; its last edition stays", "list", l.Name, "cause", string(problem.Cause), "problem", problem.Text)
		}
		if problem.Cause == Unreachable && !isAsked.Load() {
			return min(l.Every, retryTime)
		}
	}
	return l.Every
}
