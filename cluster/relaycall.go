package cluster

import (
	"context"
	"slices"
	"time"
)

// Redis closes the connection of a subscriber for whom too much is waiting: by default 32 MiB, or
// 8 MiB for a minute. So only the beginning of a long call or answer is sent at once. The recipient
// grants the rest, and shares one allowance among all senders.
const (
	// firstPiece is how much is sent without a grant: 32 KiB.
	firstPiece = 32 << 10
	// maxGranted is the most that a pod has granted but not received: 4 MiB.
	maxGranted = 4 << 20
	// maxGrant is the part of it that one transfer gets: half, so that a pod that hangs does not hold
	// up the others.
	maxGrant = maxGranted / 2
)

// relayCalls are the calls through Redis, in both directions. relay.mu guards them.
type relayCalls struct {
	lastID    uint32
	open      map[transferKey]chan<- []byte // our calls, by the key of their answers
	sending   map[transferKey]*transfer     // that wait for a grant
	receiving []*transfer                   // the oldest first
}

// A transferKey identifies a call or an answer, in one direction.
type transferKey struct {
	pod   string // the other one
	id    uint32
	reply bool
}

func (k transferKey) packet(kind packetKind) *packet {
	p := &packet{kind: kind, to: k.pod, id: k.id}
	if k.reply {
		p.flags = replyBit
	}
	return p
}

// A transfer is a call or an answer on its way.
type transfer struct {
	transferKey
	call    byte
	total   int
	body    []byte // the sender has all of it, the recipient what has arrived
	allowed int    // how much the sender has sent, or the recipient has granted
	until   time.Time
}

// ask sends a call and returns its answer, or nil if none arrives before ctx ends.
func (r *relay) ask(ctx context.Context, pod string, kind byte, body []byte) []byte {
	r.mu.Lock()
	if !r.roster.isReachable(r.roster.pods[pod]) || len(body) > maxBody {
		r.mu.Unlock()
		return nil
	}
	r.lastID++
	answer, call, reply := make(chan []byte, 1), transferKey{pod, r.lastID, false}, transferKey{pod, r.lastID, true}
	r.open[reply] = answer
	if !r.send(call, kind, body) {
		r.finish(reply, nil)
	}
	r.mu.Unlock()
	select {
	case b := <-answer:
		return b
	case <-ctx.Done():
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.sending, call)
	r.finish(reply, nil)
	r.dropReceiving(func(t *transfer) bool { return t.transferKey == reply })
	r.grant()
	return nil
}

// finish passes an answer to the caller that waits for it, if one still does.
func (r *relay) finish(key transferKey, body []byte) {
	if answer := r.open[key]; answer != nil {
		answer <- body // the only answer: there is room
		delete(r.open, key)
	}
}

// send begins to send a call or an answer. It reports false if that is not possible.
func (r *relay) send(key transferKey, call byte, body []byte) bool {
	r.sending[key] = &transfer{transferKey: key, call: call, total: len(body), body: body, until: time.Now().Add(callTime)}
	return r.sendPieces(key, firstPiece)
}

func (r *relay) sendNoAnswer(key transferKey) {
	p := transferKey{key.pod, key.id, true}.packet(piecePacket)
	p.flags |= noneBit
	r.enqueue(p)
}

// sendPieces queues the pieces of a transfer up to an offset, and reports whether there was room.
func (r *relay) sendPieces(key transferKey, upTo int) bool {
	for t := r.sending[key]; t != nil && t.allowed < upTo; {
		end := min(t.allowed+pieceSize, upTo, t.total)
		p := key.packet(piecePacket)
		p.call, p.total, p.offset, p.data = t.call, t.total, t.allowed, t.body[t.allowed:end]
		t.allowed = end
		if queued := r.enqueue(p); !queued || end == t.total {
			delete(r.sending, key)
			return queued
		}
	}
	return true
}

// receivePiece handles a piece. After the last one, the call goes to its handler, or the answer to
// the caller.
func (r *relay) receivePiece(ctx context.Context, from *relayPod, p *packet) {
	defer r.grant()
	key := transferKey{from.name, p.id, p.flags&replyBit != 0}
	same := func(t *transfer) bool { return t.transferKey == key }
	at := slices.IndexFunc(r.receiving, same)
	if at < 0 {
		if !r.accept(from, key, p) {
			return
		}
		at = len(r.receiving) - 1
	}
	t := r.receiving[at]
	if p.offset != len(t.body) || p.total != t.total { // a piece was lost
		r.dropReceiving(same)
		return
	}
	t.body = append(t.body, p.data...)
	if len(t.body) < t.total {
		return
	}
	r.receiving = slices.Delete(r.receiving, at, at+1)
	if key.reply {
		r.finish(key, t.body)
		return
	}
	r.answers.Go(func() { r.answer(ctx, from, t) })
}

// accept adds a transfer to receiving, if p is its first piece and it is wanted.
func (r *relay) accept(from *relayPod, key transferKey, p *packet) bool {
	switch {
	case p.offset > 0, key.reply && r.open[key] == nil:
		return false
	case p.flags&noneBit != 0:
		r.finish(key, nil)
		return false
	case !key.reply && !from.backlog.add(p.total):
		r.sendNoAnswer(key)
		return false
	}
	r.receiving = append(r.receiving, &transfer{
		transferKey: key, call: p.call, total: p.total, allowed: len(p.data), until: time.Now().Add(callTime),
		body: []byte{}, // nil would mean that there is no answer
	})
	return true
}

// answer calls the handler of a call, and sends its answer.
func (r *relay) answer(ctx context.Context, from *relayPod, t *transfer) {
	reply := from.backlog.answer(ctx, r.peer, message{id: t.id, call: t.call, body: t.body})
	r.mu.Lock()
	defer r.mu.Unlock()
	if reply.none {
		r.sendNoAnswer(t.transferKey)
		return
	}
	r.send(transferKey{t.pod, t.id, true}, t.call, reply.body)
}

// grant drops transfers for which nobody waits any more, and lets others go on as far as the
// allowance reaches.
func (r *relay) grant() {
	now := time.Now()
	for key, t := range r.sending {
		if now.After(t.until) {
			delete(r.sending, key)
		}
	}
	r.dropReceiving(func(t *transfer) bool { return now.After(t.until) })
	free := maxGranted
	for _, t := range r.receiving {
		free -= t.allowed - len(t.body)
	}
	for _, t := range r.receiving {
		upTo := min(t.total, len(t.body)+maxGrant, t.allowed+free)
		if upTo <= t.allowed || upTo < t.total && upTo-t.allowed < pieceSize {
			continue
		}
		p := t.packet(grantPacket)
		p.call, p.total, p.offset = t.call, t.total, upTo
		r.enqueue(p)
		free, t.allowed = free-(upTo-t.allowed), upTo
	}
}

// dropReceiving gives up the incomplete transfers that match.
func (r *relay) dropReceiving(match func(*transfer) bool) {
	r.receiving = slices.DeleteFunc(r.receiving, func(t *transfer) bool {
		if !match(t) {
			return false
		}
		if t.reply {
			r.finish(t.transferKey, nil)
		} else if n := r.roster.pods[t.pod]; n != nil {
			n.backlog.remove(t.total)
		}
		return true
	})
}

// dropCalls gives up all calls to and from a pod.
func (r *relay) dropCalls(pod string) {
	for key := range r.open {
		if key.pod == pod {
			r.finish(key, nil)
		}
	}
	for key := range r.sending {
		if key.pod == pod {
			delete(r.sending, key)
		}
	}
	r.dropReceiving(func(t *transfer) bool { return t.pod == pod })
	r.grant()
}
