package plugin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"sluice/internal/pace"
)

const (
	// firstPause and longestPause bound the wait before a worker is replaced. The first replacement comes at
	// once. Then the pause doubles until a worker has answered a message.
	firstPause   = 100 * time.Millisecond
	longestPause = 5 * time.Second
)

// A pool has the workers of one version of a module.
type pool struct {
	name   string
	key    string // see Settings.key
	hello  *hello
	report Reports
	idle   chan *worker // unbuffered: only living workers are offered
	stop   context.CancelFunc
	ended  <-chan struct{} // closed by stop
	health health
	usual  atomic.Int64 // how long an answer takes, as a time.Duration

	mu      sync.Mutex // guards users and stopped
	users   int        // Sets, transactions and scanners
	stopped bool
}

// startPool starts a module's workers side by side, and waits for their hellos. The caller is the pool's first user.
func (h *Host) startPool(ctx context.Context, s Settings, r Reports) (*pool, error) {
	p := &pool{name: s.Name, key: s.key(), report: r, idle: make(chan *worker), users: 1}
	workers, hellos, errs := make([]*worker, s.Workers), make([]*hello, s.Workers), make([]error, s.Workers)
	var starting sync.WaitGroup
	for i := range workers {
		starting.Go(func() { workers[i], hellos[i], errs[i] = p.startWorker(ctx, &s) })
	}
	starting.Wait()
	if i := slices.IndexFunc(errs, func(err error) bool { return err != nil }); i >= 0 {
		for _, w := range workers {
			if w != nil {
				w.kill()
			}
		}
		return nil, errs[i]
	}
	p.hello = hellos[0]
	p.health.init(s.Name, s.Workers)
	life, stop := context.WithCancel(h.life())
	p.stop, p.ended = stop, life.Done()
	for _, w := range workers {
		h.running.Go(func() { p.supervise(life, &s, w) })
	}
	return p, nil
}

func (p *pool) startWorker(ctx context.Context, s *Settings) (*worker, *hello, error) {
	w, err := spawn(s, p.report.Stderr)
	if err != nil {
		return nil, nil, err
	}
	h, err := w.greet(ctx, s)
	if err != nil {
		return nil, nil, err
	}
	return w, h, nil
}

// supervise lends w, and replaces it whenever it fails, until ctx ends.
func (p *pool) supervise(ctx context.Context, s *Settings, w *worker) {
	var pause time.Duration
	for {
		if p.lend(ctx, w) {
			pause = 0
		}
		p.health.ready.Add(-1)
		w.kill()
		for w = nil; w == nil; pause = min(max(2*pause, firstPause), longestPause) {
			if !pace.Sleep(ctx, pause) {
				return
			}
			w = p.replace(ctx, s)
		}
		p.health.ready.Add(1)
	}
}

// lend offers w to messages until it fails or ctx ends, and reports whether it has answered one.
func (p *pool) lend(ctx context.Context, w *worker) (answered bool) {
	for {
		select {
		case <-ctx.Done():
			return answered
		case <-w.exited:
			if w.wasTerminated() {
				p.noteTerminated()
			} else {
				p.noteFault(fmt.Errorf("%w: %s", errExit, w.state))
			}
			return answered
		case p.idle <- w:
		}
		select {
		case <-ctx.Done():
			return answered
		case err := <-w.returned:
			answered = answered || err == nil
			if err != nil && !(errors.Is(err, errInstance) && w.isInStep()) {
				return answered
			}
		}
	}
}

// replace starts another worker. It returns nil if that fails.
func (p *pool) replace(life context.Context, s *Settings) *worker {
	if life.Err() != nil {
		return nil
	}
	w, h, err := p.startWorker(life, s)
	if err == nil && !slices.Equal(h.subscribe, p.hello.subscribe) {
		w.kill()
		w, err = nil, errors.New("it subscribes to other events than at its start; reload to put the changed module in force")
	}
	if life.Err() == nil {
		p.noteStart(err)
	}
	return w
}

var errStopped = errors.New("the module's workers have been stopped")

// ask sends a message to a worker. Once it has one, that has the whole limit, even if ctx ends: otherwise a
// long queue or a sender who leaves would get healthy workers killed.
func (p *pool) ask(ctx context.Context, tenant string, frames [][]byte, limit time.Duration) (answer, error) {
	due := time.Now().Add(limit)
	if end, ok := ctx.Deadline(); ok && end.Before(due) {
		due = end
	}
	for spare := p.health.wanted; ; {
		w, err := p.awaitWorker(ctx, due.Add(-p.answerTime(limit)))
		if err != nil {
			return answer{}, err
		}
		if !w.isInStep() { // since an earlier message, so this one tries another worker
			p.noteFault(errOutOfStep)
			w.returned <- errOutOfStep
			continue
		}
		var a answer
		began := time.Now()
		err = w.exchange(tenant, frames, limit, func(kind string, content []byte) error {
			return a.take(p.name, p.hello, kind, content)
		})
		p.health.seconds.UpdateDuration(began)
		switch {
		case err == nil:
			p.noteAnswer(time.Since(began))
			if ctx.Err() == context.DeadlineExceeded {
				p.noteFault(errBusy) // the wait has made the answer late
			}
		case spare > 0 && errors.Is(err, errExit) && w.wasTerminated():
			spare-- // one signal may have reached all workers
			p.noteTerminated()
			w.returned <- err
			continue
		default:
			p.noteFault(err)
		}
		w.returned <- err
		return a, err
	}
}

// awaitWorker returns a worker that is free now, or becomes free before last.
func (p *pool) awaitWorker(ctx context.Context, last time.Time) (*worker, error) {
	select {
	case w := <-p.idle:
		return w, nil
	default:
	}
	waiting, cancel := context.WithDeadline(ctx, last)
	defer cancel()
	select {
	case w := <-p.idle:
		return w, nil
	case <-p.ended:
		return nil, errStopped
	case <-waiting.Done():
	}
	if ctx.Err() == context.Canceled { // the session has ended
		return nil, ctx.Err()
	}
	p.noteFault(errBusy)
	return nil, errBusy
}

// answerTime returns how much of limit a message must have left to wait for a worker. Under overload the oldest
// message in the queue has almost none. If it were served, every worker would only write answers that come too late.
func (p *pool) answerTime(limit time.Duration) time.Duration {
	usual := time.Duration(p.usual.Load())
	return min(usual+usual/2+limit/20, limit-limit/10)
}

// noteAnswer adds the time of an answer to the moving average. An update that is lost in a race does no harm.
func (p *pool) noteAnswer(took time.Duration) {
	usual := cmp.Or(p.usual.Load(), int64(took))
	p.usual.Store(usual + (int64(took)-usual)/8)
}

// acquire adds a user, and reports whether the workers still run. Call release in either case.
func (p *pool) acquire() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.users++
	return !p.stopped
}

// release stops the workers after their last user. It does not wait.
func (p *pool) release() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.users--
	if p.users == 0 {
		p.stopped = true
		p.stop()
	}
}
