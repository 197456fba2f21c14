package cluster

import (
	"context"
	"iter"
	"slices"
	"sync"
	"time"

	"sluice/internal/pace"
)

// callTime is how long another pod may take to answer a call: 2 s.
const callTime = 2 * time.Second

// Handle registers f to answer the calls of a kind. If f returns nil, the caller gets no answer.
// ctx ends after 2 s, or when the connection to the caller fails. f may keep the body.
func (p *Peer) Handle(kind byte, f func(ctx context.Context, body []byte) []byte) {
	p.handlers.Store(kind, f)
}

// Call sends a call to the named pods, or to all others if none is named. It yields each pod with
// its answer as it arrives, or with nil if there is none within 2 s or before ctx ends. Nothing
// is sent until the sequence is read. A call and its answer are at most 16 MiB long. See
// also Unknown.
func (p *Peer) Call(ctx context.Context, kind byte, body []byte, to ...string) iter.Seq2[Member, []byte] {
	return func(yield func(Member, []byte) bool) {
		body := slices.Clone(body) // a slow pod's stream may still send it after we return
		var asking sync.WaitGroup
		defer asking.Wait()
		ctx, cancel := context.WithTimeout(ctx, pace.Limit(callTime))
		defer cancel()
		type answer struct {
			from Member
			body []byte
		}
		others, unsure := p.contacts(to)
		if unsure && len(others) == 0 {
			others = []contact{{Member: Member{Name: Unknown, Address: redisAddress, State: Unreachable}}}
		}
		answers := make(chan answer, len(others)) // room for all: the reader may stop early
		for _, n := range others {
			asking.Go(func() { answers <- answer{n.Member, n.ask(ctx, kind, body)} })
		}
		for range others {
			if a := <-answers; !yield(a.from, a.body) {
				return
			}
		}
	}
}

// calls are the calls on one stream, in both directions.
type calls struct {
	incoming message // as far as it has arrived; used by the reader alone
	backlog  backlog
	answers  sync.WaitGroup

	mu   sync.Mutex // guards the rest
	last uint32
	open map[uint32]chan<- []byte // by the call's id; nil after the stream has ended
}

// ask sends a call and returns its answer, or nil if none arrives before ctx ends. s may be nil:
// then there is no stream to the pod.
func (s *stream) ask(ctx context.Context, kind byte, body []byte) []byte {
	if s == nil || len(body) > maxBody {
		return nil
	}
	answer := make(chan []byte, 1)
	id, ok := s.calls.begin(answer)
	if !ok {
		return nil
	}
	defer s.calls.finish(id, nil)
	if !s.outbox.enqueue(message{kind: callFrame, id: id, call: kind, body: body}) {
		return nil
	}
	select {
	case b := <-answer:
		return b
	case <-ctx.Done():
		return nil
	}
}

func (c *calls) begin(answer chan<- []byte) (id uint32, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == nil {
		return 0, false
	}
	c.last++
	c.open[c.last] = answer
	return c.last, true
}

// finish passes an answer to the caller that waits for it, if one still does.
func (c *calls) finish(id uint32, body []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if answer := c.open[id]; answer != nil {
		answer <- body // the only answer: there is room
		delete(c.open, id)
	}
}

// end returns nil to all waiting callers, and waits for the handlers.
func (c *calls) end() {
	c.mu.Lock()
	for _, answer := range c.open {
		answer <- nil
	}
	c.open = nil
	c.mu.Unlock()
	c.answers.Wait()
}

// receive handles one frame of a call or an answer. After the last frame, the call goes to its
// handler, or the answer to the caller.
func (s *stream) receive(ctx context.Context, f frame) error {
	next, err := readMessage(f)
	if err != nil {
		return err
	}
	c := s.calls
	if c.incoming, err = c.incoming.join(next); err != nil || c.incoming.more {
		return err
	}
	l := c.incoming
	c.incoming = message{}
	if l.kind == replyFrame {
		if !l.none && l.body == nil {
			l.body = []byte{} // nil would mean that there is no answer
		}
		c.finish(l.id, l.body)
		return nil
	}
	if c.backlog.add(len(l.body)) {
		c.answers.Go(func() { s.outbox.enqueue(c.backlog.answer(ctx, s.peer, l)) })
	} else {
		s.outbox.enqueue(message{kind: replyFrame, id: l.id, none: true})
	}
	return nil
}

func (p *Peer) answer(ctx context.Context, l message) (reply message) {
	reply = message{kind: replyFrame, id: l.id, none: true}
	f, ok := p.handlers.Load(l.call)
	if !ok {
		return reply
	}
	defer func() {
		if recover() != nil {
			p.log.Error("a question of another pod could not be answered", "kind", l.call, "reason", "panic")
		}
	}()
	if body := f.(func(context.Context, []byte) []byte)(ctx, l.body); body != nil && len(body) <= maxBody {
		reply.none, reply.body = false, body
	}
	return reply
}
