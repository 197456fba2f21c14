package learning

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"sluice/filter/sender"
	"sluice/filter/sites"
)

// A Kind says from which sort of folder a message is.
type Kind string

const (
	Good Kind = "good" // the inbox, and folders that people have filed mail in
	Spam Kind = "spam" // Junk
	Sent Kind = "sent" // what the site's people wrote: it makes its recipients known
)

// A LessonConfig is what a Lesson needs.
type LessonConfig struct {
	Tenant string    // whose mail it is; "": an operator speaks for all
	Since  time.Time // mail that arrived earlier is left out
	Undo   bool      // take back what the same mail has taught

	Hostname    string // of this installation
	SubjectMark string // what it puts before the subject of tagged mail
	MostOctets  int    // of a message
	Sites       *sites.List
	Known       *sender.Known
	// Pass passes a message through a chain that ends with s, as if it arrived at the given time. Required.
	Pass func(ctx context.Context, s *Sampler, message []byte, at time.Time)
}

const (
	// mostPending is the number of examples after which a Lesson applies the limits: 256.
	mostPending = 256
	// mostNamed is the number of senders that a Lesson can make known: 50,000, in some 6 MiB.
	mostNamed = 50_000
	// longestName is how much of a message's name a Lesson keeps: its last 300 octets.
	longestName = 300
)

// A Lesson learns from folders of stored mail. It collects the examples that the limits allow, and changes nothing
// before Finish. It is for one goroutine.
type Lesson struct {
	LessonConfig
	learner *Learner
	tenant  uint64
	summary Summary

	staged  set
	pending []*example
	notes   map[uint64]note     // by ID, of the staged and pending examples
	floors  map[quotaKey]int64  // older mail of a sender, or of anybody (0), has no room
	named   map[string]relative // by the sender's Name
	filed   map[uint64]bool     // for an undo: the senders of whom there are filed examples
	message []byte
}

// A note is what a Lesson knows of an example besides.
type note struct {
	name string
	circumstances
	extensions []uint16 // see listExtensions
}

// A relative says why a sender would be known.
type relative uint8

const (
	hasWritten relative = 1 + iota
	wasWrittenTo
)

// Errors of BeginLesson.
var (
	ErrOff  = errors.New("learning while running is off: it needs learned.online, and no learned.model")
	ErrBusy = errors.New("this process is learning from other mail; try again when that has ended")
)

// BeginLesson returns a Lesson, which the caller must close. There is one at a time, as it may take two thirds of
// Settings.Memory once more.
func (l *Learner) BeginLesson(c LessonConfig) (*Lesson, error) {
	if !l.settings.Load().On {
		return nil, ErrOff
	}
	if !l.teaching.CompareAndSwap(false, true) {
		return nil, ErrBusy
	}
	n := &Lesson{
		LessonConfig: c, learner: l, tenant: l.key.hash(ofTenant, strings.ToLower(c.Tenant)),
		staged: set{entries: map[uint64]entry{}, room: l.countLabelRoom()},
		notes:  map[uint64]note{}, named: map[string]relative{}, filed: map[uint64]bool{},
	}
	for _, x := range l.listExamples() {
		if c.Undo && n.owns(x) {
			n.filed[x.Sender] = true
		}
	}
	return n, nil
}

// owns reports whether an example is from the folders of the Lesson's tenant.
func (n *Lesson) owns(x *example) bool { return x.isFiled() && !x.Undone && x.Tenant == n.tenant }

// Close makes way for the next Lesson. It may be called twice.
func (n *Lesson) Close() {
	if n.learner != nil {
		n.learner.teaching.Store(false)
	}
	*n = Lesson{}
}

// AddTooLarge counts a message that has more than MostOctets.
func (n *Lesson) AddTooLarge(kind Kind) {
	n.summary.Read.add(kind)
	n.summary.LeftOut.TooLarge++
}

// Add reads a message, and keeps no part of it.
func (n *Lesson) Add(ctx context.Context, kind Kind, name string, message []byte) {
	if len(message) > n.MostOctets {
		n.AddTooLarge(kind)
		return
	}
	n.summary.Read.add(kind)
	m := readStored(message, n.Hostname)
	switch at := m.findTime(time.Now()); {
	case m.index("From") < 0:
		n.summary.LeftOut.Unreadable++
	case !at.IsZero() && at.Before(n.Since):
		n.summary.LeftOut.Old++
	case kind == Sent:
		n.addSent(m)
	default:
		n.addReceived(ctx, kind, name, m, at)
	}
}

func (n *Lesson) addSent(m *storedMail) {
	names := m.listCorrespondents(n.Sites)
	for _, name := range names {
		n.addRelative(name, wasWrittenTo)
	}
	n.summary.Taken.Sent += btoi(len(names) > 0)
	n.summary.LeftOut.Impersonal += btoi(len(names) == 0)
}

func (n *Lesson) addRelative(name string, why relative) {
	if old, has := n.named[name]; name != "" && (has || len(n.named) < mostNamed) {
		n.named[strings.Clone(name)] = max(old, why)
	}
}

func (n *Lesson) addReceived(ctx context.Context, kind Kind, name string, m *storedMail, at time.Time) {
	from := m.identify(n.Sites)
	if kind == Good {
		n.addRelative(from.Name, hasWritten)
		n.summary.Unproven += btoi(from.Name == "")
	}
	x := &example{head: head{Sender: n.learner.key.hashSender(&from, n.Sites), Tenant: n.tenant, Arrived: 1}}
	if !at.IsZero() {
		x.Arrived = at.UnixNano()
	}
	x.label = label{Source: byOperator, Spam: kind == Spam, Reporter: x.Sender, Labelled: x.Arrived}
	if n.tenant != 0 {
		x.Source = byUser
	}
	// In a large store the header shows that most messages have no room, and their content is not read.
	shelf := btoi(x.Spam)
	if n.Undo && !n.filed[x.Sender] || x.Arrived < max(n.floors[quotaKey{shelf, x.Sender}], n.floors[quotaKey{shelf, 0}]) {
		return
	}
	s := &Sampler{Learner: n.learner, Sites: n.Sites, Traced: len(m.arrival.Identities) > 0, Proven: from.Name, Other: from.Other}
	s.Noted, s.Envelope = m.arrival.Identities, m.arrival.Envelope
	n.message = m.appendUnmarked(n.message[:0], n.SubjectMark)
	n.Pass(ctx, s, n.message, cmp.Or(at, time.Now()))
	if s.Sample == nil {
		n.summary.LeftOut.Unreadable++
		return
	}
	x.Text, x.features = s.Sample.text, s.Sample.features
	x.ID = x.makeID()
	if n.Undo {
		if old := n.learner.findByID(x.ID); old != nil && n.owns(old) {
			n.staged.entries[x.ID] = entry{example: old}
		}
		return
	}
	name = strings.ToValidUTF8(strings.Clone(name[max(0, len(name)-longestName):]), "\uFFFD")
	n.notes[x.ID] = note{name, s.Sample.circumstances, m.listExtensions(n.learner.key)}
	n.pending = append(n.pending, x)
	if len(n.pending) == mostPending {
		n.stage()
	}
}

// stage applies the limits to the examples so far.
func (n *Lesson) stage() {
	n.staged.merge(n.pending)
	n.pending = nil
	maps.DeleteFunc(n.notes, func(id uint64, _ note) bool { return n.staged.entries[id].example == nil })
	all, counts := n.staged.list(), quota{}
	sortNewestFirst(all)
	n.floors = map[quotaKey]int64{}
	for _, x := range all {
		own, label := quotaKey{btoi(x.Spam), x.Sender}, quotaKey{btoi(x.Spam), 0}
		counts[own]++
		if counts[own] == mostOfSender {
			n.floors[own] = x.Arrived
		}
		counts[label]++
		if counts[label] == mostOfLabel {
			n.floors[label] = x.Arrived
		}
	}
}

// Finish puts the Lesson into force, on all pods and in the stores. An error is that of ctx, or ErrOff; then nothing
// has changed.
func (n *Lesson) Finish(ctx context.Context) (Summary, error) {
	l, s := n.learner, &n.summary
	n.stage()
	var misfiled []*example
	if !n.Undo {
		n.removeUnknownMarks()
		misfiled = n.findMisfiled(ctx)
	}
	if !l.settings.Load().On {
		return Summary{}, ErrOff
	}
	if err := ctx.Err(); err != nil {
		return Summary{}, err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), keepWait) // a client that leaves now gets all of it
	defer cancel()
	if n.Undo {
		n.takeBack()
	} else {
		n.enter(misfiled)
	}
	l.offerToAll(ctx)
	m, tests := l.fitAnew(ctx, n.tenant)
	shared := l.model.Load()
	if shared.limited[n.tenant] && !n.Undo {
		s.Limits = append(s.Limits, n.describeShare(tests))
	}
	s.Counts, s.Lack = m.counts(), m.describeLack()
	if s.Counts && slices.Contains(m.leftOut, n.tenant) {
		s.Counts, s.Lack = false, "The model rests on other tenants' examples, which contradict these."
	}
	s.TagsAlone = s.Counts && m.tagsAlone()
	if s.Counts && !n.Undo {
		s.Trial = n.try(m, tests)
		n.tryEveryday(ctx, m, s.Trial)
	}
	n.changeKnown(ctx, misfiled)
	n.keep(ctx)
	out := &s.LeftOut
	out.Surplus = s.Read.sum() - s.Taken.sum() - out.Old - out.TooLarge - out.Unreadable - out.Impersonal - out.Misfiled - out.Reported
	return *s, nil
}

// describeShare says how many of the tenant's examples count in the shared model, which has these tests.
func (n *Lesson) describeShare(tests []test) string {
	var counted Counts
	for _, t := range tests {
		if t.Source == byUser && t.Tenant == n.tenant {
			counted.add(t.kind())
		}
	}
	return fmt.Sprintf("Only %d junk messages and %d good ones of this tenant count, as the shared model serves it. "+
		"A model of its own has failed its test, or has no room in learned.memory.", counted.Spam, counted.Good)
}

// enter adds the examples to the Learner's, but for the misfiled ones.
func (n *Lesson) enter(misfiled []*example) {
	l, s := n.learner, &n.summary
	isMisfiled := map[uint64]bool{}
	for _, x := range misfiled {
		isMisfiled[x.ID] = true
		if note, is := n.notes[x.ID]; is {
			s.LeftOut.Misfiled++
			if len(s.Misfiled) < mostNames {
				s.Misfiled = append(s.Misfiled, note.name)
			}
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	var changes []*example
	for id, e := range n.staged.entries {
		x, old := *e.example, l.set.entries[id].example
		switch {
		case isMisfiled[id]:
		case old == nil || !old.isPersonal():
			changes = append(changes, &x)
		case !old.isFiled():
			s.LeftOut.Reported++
		case old.Undone || old.Spam != x.Spam:
			x.Labelled = max(x.Labelled, old.Labelled+1)
			changes = append(changes, &x)
		}
	}
	before := maps.Clone(l.set.entries)
	for _, x := range misfiled { // an earlier Lesson may have had too little to tell
		if old := before[x.ID].example; old != nil && n.owns(old) && old.Spam == x.Spam {
			changes = append(changes, old.makeUndone())
		}
	}
	l.mergeLocked(changes)
	for _, x := range changes {
		s.Changed += btoi(l.set.entries[x.ID].example == x)
	}
	for id := range n.staged.entries {
		if x := l.set.entries[id].example; x != nil && n.owns(x) && !isMisfiled[id] {
			s.Taken.add(x.kind())
		}
	}
}

func (x *example) kind() Kind {
	if x.Spam {
		return Spam
	}
	return Good
}

// takeBack takes out the examples.
func (n *Lesson) takeBack() {
	var undone []*example
	for _, x := range n.staged.list() {
		undone = append(undone, x.makeUndone())
		n.summary.Taken.add(x.kind())
	}
	n.learner.merge(undone)
	n.summary.Changed = len(undone)
}

// changeKnown makes the senders known or, for an undo, takes that back.
func (n *Lesson) changeKnown(ctx context.Context, misfiled []*example) {
	var err error
	s := &n.summary
	if n.Undo {
		s.Senders, err = n.Known.Unfile(ctx, n.Tenant, slices.Collect(maps.Keys(n.named)))
	} else {
		s.Senders, err = n.makeKnown(ctx, misfiled)
	}
	if errors.Is(err, sender.ErrShare) {
		s.Limits = append(s.Limits, "Not all senders were made known: "+err.Error()+".")
	} else if err != nil {
		s.Warnings = append(s.Warnings, "Not all known senders were changed, so run this again later: "+err.Error()+".")
	}
	if len(n.named) == mostNamed {
		s.Warnings = append(s.Warnings, "Only the first 50,000 senders were taken. Learn from fewer folders at a time.")
	}
}

// makeKnown makes those known who were written to, and those who have written, unless as much of their mail is spam.
func (n *Lesson) makeKnown(ctx context.Context, misfiled []*example) (int, error) {
	balance := map[uint64]int{}
	for _, x := range n.staged.list() {
		balance[x.Sender] += 1 - 2*btoi(x.Spam)
	}
	for _, x := range misfiled {
		if _, is := n.notes[x.ID]; is {
			balance[x.Sender] -= 1 - 2*btoi(x.Spam)
		}
	}
	var names []string
	for name, why := range n.named {
		hash := n.learner.key.hash(ofSender, name)
		if good, judged := balance[hash]; !judged || good > 0 || why == wasWrittenTo {
			names = append(names, name)
		}
	}
	return n.Known.File(ctx, n.Tenant, names)
}

// keep saves the examples in the stores.
func (n *Lesson) keep(ctx context.Context) {
	l, s := n.learner, &n.summary
	if len(l.config.Stores.Stores()) == 0 {
		s.Unkept = "The examples last only while some pod runs. With a store they outlive a restart, unless learned.keep is false."
		return
	}
	l.restore(ctx)
	if err := l.save(ctx, true); err != nil {
		s.Unkept = "No store has the examples yet; saving is tried again every few minutes: " + err.Error() + "."
	}
	s.Kept = s.Unkept == ""
}
