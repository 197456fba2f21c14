package filter

// A receiver is a module's PartScanner, with its optional interfaces or nil.
type receiver struct {
	channel *Channel
	parts   PartScanner
	fields  FieldScanner
	texts   TextScanner
	links   LinkScanner
}

// attach makes b pass parts to every PartScanner of r.
func (b *body) attach(r *Run) {
	r.content.body = b
	for i := range r.channels {
		ch := &r.channels[i]
		parts, ok := ch.scanner.(PartScanner)
		if !ok {
			continue
		}
		to := receiver{channel: ch, parts: parts}
		to.fields, _ = parts.(FieldScanner)
		to.texts, _ = parts.(TextScanner)
		to.links, _ = parts.(LinkScanner)
		b.receivers = append(b.receivers, to)
	}
}

// tell calls f for every receiver, in chain order, unless Content has failed.
func (b *body) tell(f func(*receiver)) {
	for i := 0; i < len(b.receivers); {
		i = b.tellFrom(i, f)
	}
}

// tellFrom calls f for the receivers from index i on. It stops after one that panics, and returns
// the index at which to continue.
func (b *body) tellFrom(i int, f func(*receiver)) (next int) {
	next = i
	defer func() {
		if recover() != nil { // the value may quote the message: it is not kept
			b.receivers[next].channel.fail(panicked)
			next++
		}
	}()
	for ; next < len(b.receivers); next++ {
		if r := &b.receivers[next]; !r.channel.failed.Load() && !b.channel.failed.Load() {
			f(r)
		}
	}
	return next
}

// link passes on an address that a part refers to.
func (b *body) link(part *Part, url []byte) {
	b.tell(func(r *receiver) {
		if r.links != nil {
			r.links.Link(part, url)
		}
	})
}
