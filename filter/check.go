package filter

import (
	"context"
	"sync"
	"time"

	"sluice/filter/internal/stage"
	"sluice/internal/deadline"
	"sluice/internal/stack"
)

// check calls ask for every module of b, to start its check, and does not wait. A module that is
// Prompt in this session is called at once; the others each get a goroutine and a deadline, unless
// postpone, which may be nil, takes them.
func (b *board) check(ctx context.Context, at stage.Stage, s *Session, postpone func(*Channel) bool, ask func(context.Context, *Channel)) {
	b.start(ctx, func(ch *Channel) task {
		if ch.checkPromptly(ctx, at, s, ask) || postpone != nil && postpone(ch) {
			return nil
		}
		return ch.makeTask(ask)
	})
}

// makeTask returns the task for a check, or nil if the module has too many that are overdue.
func (ch *Channel) makeTask(ask func(context.Context, *Channel)) task {
	if ch.entry.left.Load() >= maxLeft {
		ch.fail(busy)
		return nil
	}
	return func(ctx context.Context) error {
		ask(ctx, ch)
		return ctx.Err() // if ctx has ended, the check is probably incomplete
	}
}

// promptAt is Prompt for built-in modules that wait at some stages only. ch has the events of earlier checks.
type promptAt interface {
	IsPromptAt(at stage.Stage, s *Session, ch *Channel) bool
}

// checkPromptly calls the module now if it is Prompt in this session, and reports whether it did.
func (ch *Channel) checkPromptly(ctx context.Context, at stage.Stage, s *Session, ask func(context.Context, *Channel)) (prompt bool) {
	defer ch.recovered()
	switch p := ch.entry.Module.(type) {
	case promptAt:
		prompt = p.IsPromptAt(at, s, ch)
	case Prompt:
		prompt = p.IsPrompt(s)
	}
	if prompt {
		ask(ctx, ch)
	}
	return prompt
}

// A task is a call to a module that may wait: a check, or Finish.
type task func(context.Context) error

// start starts each module's task on its own goroutine. taskOf returns nil for a module that
// has no task. A further call adds tasks, also after the first ones have ended.
func (b *board) start(ctx context.Context, taskOf func(*Channel) task) {
	b.mu.Lock()
	if b.awaited == 0 {
		b.sealed, b.cancel = false, nil
	}
	b.awaited++ // until all have begun
	b.mu.Unlock()
	for i := range b.channels {
		ch := &b.channels[i]
		f := taskOf(ch)
		if f == nil {
			continue
		}
		if b.cancel == nil {
			b.ctx, b.cancel = context.WithCancel(ctx)
			b.settled = make(chan struct{})
		}
		b.mu.Lock()
		b.awaited++
		ch.awaited, ch.users = true, ch.users+1
		b.mu.Unlock()
		ch.entry.chain.running.Add(1)
		go ch.perform(b.ctx, f)
	}
	b.settle()
}

// settle records that one task is no longer awaited. After the last check it seals the board. That of content is
// sealed by Run.FinishBy.
func (b *board) settle() {
	b.mu.Lock()
	b.awaited--
	last := b.awaited == 0
	b.sealed = b.sealed || last && b.keeps
	cancel, settled := b.cancel, b.settled
	b.mu.Unlock()
	if last && cancel != nil {
		cancel()
		close(settled)
	}
}

// await waits until each task has ended or is overdue, or until ctx ends. Modules whose tasks have
// not ended by then have failed.
func (b *board) await(ctx context.Context) {
	if b == nil || b.cancel == nil { // there were no tasks
		return
	}
	select {
	case <-b.settled:
	case <-ctx.Done():
		for i := range b.channels {
			b.channels[i].abandon(lateness(ctx))
		}
	}
}

// cancelChecks cancels the checks that still run, and ignores what they find. b may be nil.
func (b *board) cancelChecks() {
	if b != nil {
		b.seal()
		b.postponed = nil
		if b.cancel != nil {
			b.cancel()
		}
	}
}

// perform runs one task. An overdue task is abandoned, but counts towards maxLeft until it returns.
func (ch *Channel) perform(ctx context.Context, f task) {
	stack.Grow[stack.KiB8]()
	defer ch.entry.chain.running.Done()
	defer func() {
		ch.release() // before the wait ends: Run.Close must not find the scanner in use
		if ch.stopAwaiting() {
			ch.board.settle()
		}
	}()
	ctx, cancel := deadline.After(ctx, ch.entry.Deadline)
	defer cancel()
	var running sync.WaitGroup
	running.Add(1)
	defer running.Done()
	overtime := time.AfterFunc(ch.entry.Deadline, func() {
		ch.entry.left.Add(1)
		ch.abandon(overdue)
		awaitOverdue(&running)
	})
	defer func() {
		if !overtime.Stop() {
			ch.entry.left.Add(-1)
		}
	}()
	returned := false
	defer func() {
		// A module can also end its goroutine without a panic.
		if recover() != nil || !returned {
			ch.fail(panicked)
		}
	}()
	err := f(ctx)
	returned = true
	switch {
	case err == nil:
	case ctx.Err() != nil:
		ch.fail(lateness(ctx))
	default:
		ch.fail(faulty)
	}
}

// abandon stops waiting for ch's task. If it was still awaited, the module has failed.
func (ch *Channel) abandon(why failure) {
	if ch.stopAwaiting() {
		ch.fail(why)
		ch.board.settle()
	}
}

// stopAwaiting marks ch's task as no longer awaited, and reports whether it was awaited before.
func (ch *Channel) stopAwaiting() bool {
	ch.board.mu.Lock()
	defer ch.board.mu.Unlock()
	was := ch.awaited
	ch.awaited = false
	return was
}

// lateness returns the failure of a task that was still running when ctx ended.
func lateness(ctx context.Context) failure {
	if ctx.Err() == context.Canceled {
		return cancelled
	}
	return overdue
}
