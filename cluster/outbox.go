package cluster

import "sync"

// An outbox holds what a stream has to send, except for changes: the writer reads those from the
// ring.
type outbox struct {
	wake  chan struct{} // receives when there is something to send
	ended chan struct{} // closed with the stream

	mu       sync.Mutex // guards the rest
	due      due
	messages []message // the oldest first
	size     int       // of their bodies
}

// due says which frames to send. A frame that is requested twice is sent once.
type due struct {
	hello bool
	ack   bool
	ask   bool
	have  bool // the numbers of the last changes we have of pods that have gone

	applied  uint64 // the number in the ACK
	begin    bool   // send changes from now on, starting after number has
	has      uint64
	snapshot bool
}

// schedule changes what is due, and wakes the writer.
func (o *outbox) schedule(change func(d *due)) {
	o.mu.Lock()
	change(&o.due)
	o.mu.Unlock()
	notify(o.wake)
}

// enqueue adds a message. It reports false if there is no room.
func (o *outbox) enqueue(l message) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.messages) >= maxMessages || o.size+len(l.body) > maxMessagesSize {
		return false
	}
	o.messages, o.size = append(o.messages, l), o.size+len(l.body)
	notify(o.wake)
	return true
}

// next removes and returns what is due, and the next piece of a message if there is one (ok).
func (o *outbox) next() (d due, piece message, ok bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	d, o.due = o.due, due{}
	if len(o.messages) == 0 {
		return d, message{}, false
	}
	piece, rest := o.messages[0].split()
	o.size -= len(piece.body)
	if piece.more {
		o.messages[0] = rest
	} else {
		o.messages = o.messages[1:]
	}
	return d, piece, true
}
