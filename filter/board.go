package filter

import (
	"context"
	"slices"
	"sync"

	"sluice/policy"
)

// A board holds what has been published about one subject: a connection, a HELO, a sender, a
// recipient, or the content of a message.
type board struct {
	channels     []Channel // of the modules that are called, in chain order
	oneRecipient bool      // the subject is a recipient, or several
	body         *body     // of the message while Content takes it apart; else nil
	before       []*board  // of earlier checks; may contain nil
	keeps        bool      // events are kept for modules that are called later

	// For the tasks that start has started; nil if there are none.
	cancel  context.CancelFunc
	settled chan struct{} // closed when awaited falls to 0

	mu      sync.Mutex // guards what follows, and the channels; never held while a module runs
	awaited int        // tasks that have neither ended nor been abandoned
	subs    []subscription
	events  []published
	votes   []EngineVote
	nested  int  // callbacks that are running
	sealed  bool // the checks have ended or were cancelled: nothing more is accepted
}

// A note is a finding with the recipient that it is about.
type note struct {
	policy.Finding
	to int // the one recipient it is about, counted from 1; 0: all
}

type subscription struct {
	topic any // *Topic[T]
	f     any // func(T)
	ch    *Channel
}

// published is an event that is kept for modules that are called later.
type published struct {
	topic any // *Topic[T]
	event any // T
}

// newBoard returns a board for checks by some modules.
func newBoard(modules []*entry) *board {
	b := &board{channels: make([]Channel, len(modules)), keeps: true}
	b.join(modules)
	return b
}

// fewModules is the largest number of modules for which a contentBoard needs no second allocation:
// 16, a few more than are built in. Their channels take about 2.5 KiB.
const fewModules = 16

// A contentBoard is the board of a message's content, together with other data of the same
// lifetime.
type contentBoard struct {
	board
	few      [fewModules]Channel
	envelope Envelope
}

func newContentBoard(modules []*entry) *contentBoard {
	b := &contentBoard{}
	if n := len(modules); n <= fewModules {
		b.channels = b.few[:n]
	} else {
		b.channels = make([]Channel, n)
	}
	b.join(modules)
	return b
}

// join connects one channel to b for each module.
func (b *board) join(modules []*entry) {
	for i, e := range modules {
		b.channels[i].board, b.channels[i].entry = b, e
	}
}

// unlessEmpty returns b, or nil if no task was started and nothing was published. That saves
// memory, as idle sessions keep their boards.
func (b *board) unlessEmpty() *board {
	if b.cancel != nil || len(b.events) > 0 {
		return b
	}
	for i := range b.channels {
		if ch := &b.channels[i]; len(ch.notes)+len(ch.results) > 0 {
			return b
		}
	}
	return nil
}

func (b *board) seal() {
	b.mu.Lock()
	b.sealed = true
	b.mu.Unlock()
}

// eachNote calls f for each finding, in chain order. f must not publish.
func (b *board) eachNote(f func(note)) {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for i := range b.channels {
		for _, n := range b.channels[i].notes {
			f(n)
		}
	}
}

// findings returns prior, followed by b's findings except those about single recipients. It does
// not change prior, and allocates only if it adds findings.
func (b *board) findings(prior []policy.Finding) []policy.Finding {
	all := slices.Clip(prior)
	b.eachNote(func(n note) {
		if n.to == 0 {
			all = append(all, n.Finding)
		}
	})
	return all
}

// collect calls of for each channel, in chain order, and returns all the texts together.
func (b *board) collect(of func(*Channel) []string) (texts []string) {
	if b == nil {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for i := range b.channels {
		texts = append(texts, of(&b.channels[i])...)
	}
	return texts
}

func (b *board) subscribe(s subscription) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.sealed {
		if b.subs == nil {
			b.subs = make([]subscription, 0, fewModules)
		}
		b.subs = append(b.subs, s)
	}
}

// hasSubscriber reports whether there is a subscription to topic.
func (b *board) hasSubscriber(topic any) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.ContainsFunc(b.subs, func(s subscription) bool { return s.topic == topic })
}

// findSubscription returns the next subscription to topic from index i on, and its index. That is -1
// if there is none, or if from may not publish any more.
func (b *board) findSubscription(from *Channel, topic any, i int) (subscription, int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !from.open() {
		dropped.Inc()
		return subscription{}, -1
	}
	for ; i < len(b.subs); i++ {
		if b.subs[i].topic == topic {
			return b.subs[i], i
		}
	}
	return subscription{}, -1
}

// keep stores an event for modules that are called later.
func (b *board) keep(from *Channel, e published) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !from.open() || len(b.events) >= maxFindings {
		dropped.Inc()
		return
	}
	b.events = append(b.events, e)
}

// eventsOf returns the events of a topic that were kept.
func (b *board) eventsOf(topic any) (events []any) {
	if b == nil {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, e := range b.events {
		if e.topic == topic {
			events = append(events, e.event)
		}
	}
	return events
}
