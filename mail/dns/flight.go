package dns

import (
	"context"

	"github.com/VictoriaMetrics/metrics"

	"sluice/internal/stack"
)

var panics = metrics.GetOrCreateCounter("sluice_panics_total") // of the whole program

// A flight is a question under way, shared by all look-ups that need the answer.
type flight struct {
	done   chan struct{} // closed when answer is set
	answer *answer
}

// ask returns the flight of a question, and begins one if there is none. It returns nil if ctx
// ends before there is room for another question, or if the Resolver is closed.
func (r *Resolver) ask(ctx context.Context, q question, p purpose) *flight {
	r.mu.Lock()
	f := r.asked[q]
	r.mu.Unlock()
	if f != nil {
		return f
	}
	leave := func() {}
	if p < forRoute {
		if !r.takeRoom(ctx) {
			return nil
		}
		leave = func() { <-r.room }
	}
	f = &flight{done: make(chan struct{})}
	r.mu.Lock()
	defer r.mu.Unlock()
	switch other, known := r.asked[q], r.cache.get(q); { // both may have changed while we waited
	case r.closed:
		leave()
		return nil
	case other != nil:
		leave()
		return other
	case known.current(r.now()):
		leave()
		f.answer = known
		close(f.done)
		return f
	}
	r.asked[q] = f
	r.running.Go(func() {
		stack.Grow[stack.KiB8]()
		defer leave()
		r.fly(f, q, p)
	})
	return f
}

// takeRoom counts a question of a module. If there is no room, it waits until ctx ends, and reports whether
// it got some.
func (r *Resolver) takeRoom(ctx context.Context) bool {
	select {
	case r.room <- struct{}{}:
		return true
	default:
	}
	select {
	case r.room <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// fly asks the servers, and stores their answer in the flight and the cache.
func (r *Resolver) fly(f *flight, q question, p purpose) {
	defer close(f.done)
	defer func() {
		if recover() != nil {
			panics.Inc()
			f.answer = failed(errPanic, nil)
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.asked, q)
	}()
	f.answer = r.resolve(q, p)
	now := r.now()
	if f.answer.failed() {
		var before *answer
		if p != forList {
			before = r.cache.get(q).old(now)
		}
		f.answer = failed(f.answer.err, before)
	}
	f.answer.expires = now.Add(f.answer.life)
	r.cache.put(q, f.answer)
}
