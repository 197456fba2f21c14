package cluster

import (
	"context"
	"sync"

	"sluice/internal/pace"
)

const (
	// maxHandled is the largest number of calls from one pod that are handled at once: 8. Further ones
	// wait, within their 2 s.
	maxHandled = 8
	// maxBacklog is the largest number of calls from one pod that are handled or wait: 1024, and
	// maxBacklogSize the most that their bodies take: 128 MiB. Further ones get no answer.
	maxBacklog     = 1024
	maxBacklogSize = maxHandled * maxBody
)

// A backlog has the calls of one pod that are not answered yet. The zero value is empty.
type backlog struct {
	mu    sync.Mutex // guards the rest
	calls int
	size  int
	busy  chan struct{} // one element for each call that is being handled
}

// add counts a call whose body has a size. It reports false if there is no room.
func (b *backlog) add(size int) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.calls >= maxBacklog || b.size+size > maxBacklogSize {
		return false
	}
	if b.busy == nil {
		b.busy = make(chan struct{}, maxHandled)
	}
	b.calls, b.size = b.calls+1, b.size+size
	return true
}

func (b *backlog) remove(size int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.calls, b.size = b.calls-1, b.size-size
}

// answer waits for the turn of a call that was added, has p answer it, and removes it.
func (b *backlog) answer(ctx context.Context, p *Peer, call message) (reply message) {
	defer b.remove(len(call.body))
	ctx, cancel := context.WithTimeout(ctx, pace.Limit(callTime))
	defer cancel()
	select {
	case b.busy <- struct{}{}:
		defer func() { <-b.busy }()
		return p.answer(ctx, call)
	case <-ctx.Done():
		return message{kind: replyFrame, id: call.id, none: true}
	}
}
