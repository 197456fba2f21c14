package mailcount

import (
	"context"
	"encoding/binary"
	"slices"
	"time"

	"github.com/zeebo/xxh3"

	"sluice/stream"
	"sluice/tracking/stats"
)

// A message that is held at its sender leaves two kinds of labels when it is counted. One, by its key, keeps
// further held attempts from counting. One for each recipient keeps the last attempt from counting,
// whether it passes or is rejected: the record of that attempt has no key, and no sign that it was ever held.
// So all incoming mail waits in a queue for a look-up, which is made for many messages at once.

// Labels are the memory of all pods. A *cluster.Peer implements it.
type Labels interface {
	Labels(subjects ...[]byte) (values []byte, ages []time.Duration)
	SetLabel(subject []byte, value byte)
}

const (
	// counted is the label of a held message that was counted. It is the lowest, so it makes way first.
	counted = 1
	// maxQueued is the number of messages that wait for their look-up: 4,096. Of others, held ones count
	// at their next attempt, and the rest count without a look-up.
	maxQueued = 4096
	// maxLookup is the number of labels in one look-up: 256.
	maxLookup = 256
	// maxKnown is the number of labels that a pod remembers itself, also while Redis fails: 40,000, or 8 MB.
	maxKnown = 40_000
)

// An attempt is one at which a message was held at its sender, or got a final reply to its content.
type attempt struct {
	event      stats.Event
	hold       string // the subject of a held message's label, else ""
	recipients int    // how many of queue.recipients are its own
}

// A recipientSubject is the subject of the label for one recipient of a held message: recipientPrefix,
// Record.Sum, and a hash of the address.
type recipientSubject [len(recipientPrefix) + 32 + 8]byte

// recipientPrefix has the version of that subject.
const recipientPrefix = "held for 1\x00"

func subjectOf(rec *stream.Record, to *stream.RecordRecipient) (s recipientSubject) {
	address := xxh3.HashStringSeed(to.To.Local(), xxh3.HashString(to.To.Domain()))
	binary.BigEndian.AppendUint64(append(append(s[:0], recipientPrefix...), rec.Sum[:]...), address)
	return s
}

// A queue has attempts in their order. Its slices are used again, so a message allocates nothing.
type queue struct {
	attempts   []attempt
	recipients []recipientSubject
}

// enqueue lets an event about incoming mail wait for its look-up.
func (r *Recorder) enqueue(e *stats.Event, rec *stream.Record, most fate) {
	a, held := attempt{event: *e}, most == withheld
	if held {
		a.hold = "held\x00" + rec.Hold + e.Tenant
		if r.known.Contains(a.hold) {
			return
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	q := &r.waiting
	if len(q.attempts) == maxQueued {
		if !held {
			r.counter.Add(e)
		}
		return
	}
	for i := range rec.Recipients {
		to := &rec.Recipients[i]
		if f := fateOf(rec, to); to.Tenant == e.Tenant && to.Code < 400 && (f == most || f > withheld) {
			q.recipients = append(q.recipients, subjectOf(rec, to))
			a.recipients++
		}
	}
	q.attempts = append(q.attempts, a)
	if held || len(q.recipients) >= maxLookup { // other pods need the labels of held mail before its next attempt
		select {
		case r.wake <- struct{}{}:
		default:
		}
	}
}

// Run counts held mail at once, and other mail before the queue is full, until ctx ends.
func (r *Recorder) Run(ctx context.Context) {
	for ctx.Err() == nil {
		select {
		case <-r.wake:
		case <-ctx.Done():
		}
		r.settle()
	}
}

// settle counts all attempts that wait. The counter calls it before it reads or stores its counts.
func (r *Recorder) settle() {
	r.settling.Lock()
	defer r.settling.Unlock()
	r.mu.Lock()
	q := r.waiting
	r.waiting = queue{r.spare.attempts[:0], r.spare.recipients[:0]}
	r.mu.Unlock()
	r.spare = q
	r.lookUp(q)
	for i := range q.attempts {
		a := &q.attempts[i]
		if own := q.recipients[:a.recipients]; a.hold != "" {
			r.countHeld(a, own)
		} else {
			r.countFinal(a, own)
		}
		q.recipients = q.recipients[a.recipients:]
	}
}

// lookUp adds to known the labels that other pods, or earlier processes, have set for the attempts of q.
func (r *Recorder) lookUp(q queue) {
	subjects := make([][]byte, 0, len(q.recipients))
	for i := range q.attempts {
		a := &q.attempts[i]
		if a.hold != "" {
			subjects = append(subjects, []byte(a.hold))
		} else {
			for n := range a.recipients {
				subjects = append(subjects, q.recipients[n][:])
			}
		}
		q.recipients = q.recipients[a.recipients:]
	}
	for some := range slices.Chunk(subjects, maxLookup) {
		values, _ := r.labels.Labels(some...)
		for i, value := range values {
			if value != 0 {
				r.known.Add(string(some[i]), struct{}{})
			}
		}
	}
}

func (r *Recorder) countHeld(a *attempt, recipients []recipientSubject) {
	if known, _ := r.known.ContainsOrAdd(a.hold, struct{}{}); known {
		return
	}
	r.labels.SetLabel([]byte(a.hold), counted)
	for i := range recipients {
		r.known.Add(string(recipients[i][:]), struct{}{})
		r.labels.SetLabel(recipients[i][:], counted)
	}
	r.counter.Add(&a.event)
}

// countFinal counts a message for the recipients for whom it has not counted as held. Their labels
// are used up, as a device may send the same octets again as a new message.
func (r *Recorder) countFinal(a *attempt, recipients []recipientSubject) {
	wereHeld := 0
	for i := 0; i < len(recipients) && r.known.Len() > 0; i++ {
		if r.known.Remove(string(recipients[i][:])) {
			r.labels.SetLabel(recipients[i][:], 0)
			wereHeld++
		}
	}
	if wereHeld == 0 || wereHeld < len(recipients) {
		n := &a.event.Counts[stats.Recipients]
		*n = max(0, *n-int64(wereHeld)) // those of a rejected message are not counted
		r.counter.Add(&a.event)
	}
}
