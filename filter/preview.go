package filter

import (
	"context"
	"time"
)

// A Previewer is a Scanner that has something to say about a header, but must wait for an answer. Its
// findings would come too late to tag a message that is larger than its window. So Preview is called
// for such a message, once, before the provisional decision.
//
// Preview runs on the session's goroutine, and must return when ctx ends. Finish is still called.
type Previewer interface {
	Scanner
	Preview(ctx context.Context)
}

// Preview calls the Previewers in turn, each under its deadline and ctx.
func (r *Run) Preview(ctx context.Context) {
	r.beginCall()
	defer r.endCall()
	for i := range r.channels {
		r.channels[i].preview(ctx)
	}
}

func (ch *Channel) preview(ctx context.Context) {
	p, ok := ch.scanner.(Previewer)
	if !ok || ch.failed.Load() {
		return
	}
	defer ch.recovered()
	ctx, cancel := context.WithTimeout(ctx, ch.entry.Deadline)
	defer cancel()
	// It may wait until its deadline, so only what it takes beyond that counts towards the message's limit.
	began := time.Now()
	ch.board.limit.Allow(ch.entry.Deadline)
	defer func() { ch.board.limit.Allow(min(time.Since(began)-ch.entry.Deadline, 0)) }()
	p.Preview(ctx)
}
