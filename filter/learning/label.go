package learning

import (
	"cmp"
	"context"
	"encoding/binary"
	"math"
	"slices"
	"strings"
	"time"
)

// An Opinion is what a person says about a message in a report. It needs ID or Sample.
type Opinion struct {
	// ID is the message's id. The caller must have made sure that the person may judge this message.
	ID   string
	Ham  bool
	Undo bool // it takes the example out, whatever its label
	// User is the person's address, and Tenant that user's tenant. Empty: an operator.
	User, Tenant string
	// Sender is the Name of the message's sender.Sender, if it is known.
	Sender string
	// Sample is the message itself, if there is one. It is used if no pod has the example any more.
	Sample *Sample
}

// mostOpinions is the number of opinions that may wait for other pods' answers: 256, with at most 10 KiB each.
const mostOpinions = 256

// Label labels the example of a message, on whichever pod has it. It does that in the background, and
// waits only while many other opinions wait, until ctx ends. It does nothing while learning is off.
func (l *Learner) Label(ctx context.Context, o Opinion) {
	if !l.settings.Load().On {
		return
	}
	select {
	case l.opinions <- o:
		return
	default:
	}
	select {
	case l.opinions <- o:
	case <-ctx.Done():
		l.config.Log.Warn("a report is not learned from: too many wait")
	}
}

// justEnded is the number of the latest messages among which Convict looks: 256.
const justEnded = 256

// Convict labels a message as spam that has just ended on this pod: it went to a trap. It does not wait.
func (l *Learner) Convict(id string) {
	latest, _ := l.waiting.listLatest(justEnded)
	message := l.key.hash(ofMessage, id)
	for _, w := range slices.Backward(latest) {
		if w.Message == message {
			x := w.example
			x.label = label{Source: byEvidence, Spam: true, Labelled: time.Now().UnixNano()}
			l.waiting.addFresh(x)
			return
		}
	}
}

// A query describes the example of a reported message. Zero stands for what is not known.
type query struct{ message, text, sender, tenant uint64 }

func (q query) append(b []byte) []byte {
	for _, n := range [...]uint64{q.message, q.text, q.sender, q.tenant} {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	return b
}

// rate returns how well an example fits: 0 if not at all, and bestFit if none can fit better.
func (q query) rate(x *example) int {
	switch {
	case q.tenant != 0 && x.Tenant != q.tenant:
		return 0
	case q.message != 0 && x.Message == q.message:
		return bestFit - btoi(x.isEmpty())
	case q.text != 0 && x.Text == q.text && (q.sender == 0 || x.Sender == q.sender):
		return 2 - btoi(x.isEmpty())
	}
	return 0
}

const bestFit = 4

// choose returns the example that fits better, or nil if neither fits. best may be nil.
func (q query) choose(best, x *example) *example {
	if n := q.rate(x); n > 0 && (best == nil || n > q.rate(best)) {
		return x
	}
	return best
}

// findHere returns this pod's example that fits a query best, or nil.
func (l *Learner) findHere(q query) (best *example) {
	for _, x := range l.listExamples() {
		best = q.choose(best, x)
	}
	latest, _ := l.waiting.listLatest(math.MaxInt)
	for _, w := range slices.Backward(latest) {
		best = q.choose(best, &w.example)
	}
	return best
}

// enterOpinion gives the example of a message its label.
func (l *Learner) enterOpinion(ctx context.Context, o Opinion) {
	k := l.key
	q := query{message: k.hash(ofMessage, o.ID), sender: k.hash(ofSender, o.Sender)}
	by := label{Source: byOperator, Spam: !o.Ham, Undone: o.Undo, Labelled: time.Now().UnixNano()}
	if o.User != "" {
		q.tenant = k.hash(ofTenant, strings.ToLower(o.Tenant))
		by.Source, by.Reporter = byUser, k.hash(ofUser, strings.ToLower(o.User))
	}
	if o.Sample != nil {
		q.text = o.Sample.text
	}
	found := l.find(ctx, q)
	if found == nil && o.Sample != nil && o.Sample.atOnce != q.text {
		earlier := q
		earlier.text = o.Sample.atOnce
		found = l.findHere(earlier) // every pod has all labelled examples
	}
	x := l.makeExample(q, found, o)
	if x == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	old, had := l.set.entries[x.ID]
	if had {
		by.Labelled = max(by.Labelled, old.Labelled+1) // another pod's clock may be ahead
		if x.isEmpty() {
			x.features = old.features
		}
	}
	by.Labelled = max(by.Labelled, x.Labelled+1)
	x.label = by
	if o.Undo {
		x.features = features{}
	}
	l.mergeLocked([]*example{x})
}

// makeExample returns a copy of the example that was found or, if that is nil, a new one. It returns
// nil if the opinion has nothing to teach.
func (l *Learner) makeExample(q query, found *example, o Opinion) *example {
	x := &example{head: head{Message: q.message, Text: q.message, Sender: q.sender, Tenant: q.tenant, Arrived: time.Now().UnixNano()}}
	switch {
	case found != nil:
		*x = *found
		x.Message = cmp.Or(q.message, x.Message) // an undo has only the id
	case o.Sample != nil:
		if o.User != "" && !o.Ham && !o.Undo && findStandings(l.listExamples()).known[o.Sample.claimed] > 0 {
			return nil // it may be a known sender's, and nothing proves that it is
		}
		x.Text, x.Sender = o.Sample.text, o.Sample.sender
		x.ID = x.makeID()
	case q.message != 0 && q.sender != 0:
		x.ID = x.makeID()
	default:
		return nil
	}
	if x.isEmpty() && o.Sample != nil {
		x.features = o.Sample.features
	}
	return x
}
