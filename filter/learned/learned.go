// Package learned scores messages by a model that was trained with an operator's own spam and good
// mail.
//
//	header, visible text --> excerpt --> Model.Score --> rank among good mail --> finding
//	folders of mail      --> excerpt --> Trainer     --> Model, a file
//
// excerpt.go selects the text that counts, features.go turns it into numbers, trainer.go learns
// from them, file.go has the format of a model and quality.go measures one. rank.go compares a
// score with those of the last good messages, which determines the points. So a model that does not
// fit the mail has no effect.
//
// The module alone never refuses or tags a message. It has no model of its own: the one that ships with the
// program reads only text, and is in filter/starter.
package learned

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"sluice/filter"
	"sluice/filter/sender"
	"sluice/policy"
	"sluice/policy/catalog"
)

const (
	module    = "learned"
	ruleScore = module + ".score"
	ruleGood  = module + ".good"
)

// Rules of the module.
var Rules = catalog.Export[filter.Rules](catalog.Learned)

// A Module scores messages by a model. It serves all sessions at once.
type Module struct {
	// OnlyKnown lets only mail of known senders count as good mail, and not all that is authenticated.
	// It needs the program's own modules in the chain, which say who is known.
	OnlyKnown bool

	model *Model // nil: it has no effect
	good  *ranks // scores of good mail

	// judged has the scores of messages without an outcome yet, by *filter.Envelope.
	judged sync.Map
}

var (
	_ filter.ContentModule   = (*Module)(nil)
	_ filter.OutcomeObserver = (*Module)(nil)
	_ filter.Successor       = (*Module)(nil)
)

// New returns a module with a model. If model is nil, it uses that of its predecessor (Succeed).
func New(model *Model) *Module {
	m := &Module{model: model}
	if model != nil {
		m.good = newRanks(model.good)
	}
	return m
}

func (*Module) Name() string { return module }

// Entry returns the module's entry in a chain. Its failures do not hold up mail.
func (m *Module) Entry() filter.Entry { return filter.Entry{Module: m, OnFailure: policy.Open} }

// Succeed takes over the scores of good mail if the model is the same, and the model too if m has
// none.
func (m *Module) Succeed(before filter.Module) {
	if b, is := before.(*Module); is && b.model != nil && (m.model == nil || m.model.Sum == b.model.Sum) {
		m.model, m.good = b.model, b.good
	}
}

// Retire does nothing: nothing runs in the background.
func (*Module) Retire() {}

func (m *Module) Open(_ *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	if m.model == nil {
		return nil
	}
	return open(ch, func(text []byte) { m.judge(e, ch, text) }, func() { m.judged.Delete(e) })
}

// judge publishes the points for an excerpt.
func (m *Module) judge(e *filter.Envelope, ch *filter.Channel, text []byte) {
	score, ok := m.model.Score(text)
	if !ok {
		return
	}
	m.judged.Store(e, score)
	higher, of := m.good.above(score)
	f := policy.Finding{Rule: ruleScore, Score: points(higher, of)}
	if f.Score < 0 {
		f.Rule = ruleGood
	}
	if f.Score != 0 {
		f.Detail = fmt.Sprintf("%d of %d good messages look as much like spam", higher, of)
		ch.Publish(f)
	}
}

// doubtful is the score at which a delivered message no longer counts as good: 4.
const doubtful = 4

// ObserveOutcome adds the score of a good message to those that new scores are compared with.
func (m *Module) ObserveOutcome(_ *filter.Session, e *filter.Envelope, o filter.Outcome) {
	if score, judged := m.judged.LoadAndDelete(e); judged && isGood(&o) && (!m.OnlyKnown || sender.IsKnown(o)) {
		m.good.add(score.(float64))
	}
}

// isGood reports whether a message was delivered and authenticated, and other modules found little
// wrong with it. The score of this module is ignored, or it would only confirm itself.
func isGood(o *filter.Outcome) bool {
	others := o.Score
	for _, f := range o.Findings {
		if f.Module == module || f.Mild {
			others -= f.Score
		}
	}
	byRule := o.Threshold == 0 && (o.Tagged || o.Shadow != policy.Deliver) // not by the sum of scores
	return o.Verdict == "delivered" && !byRule && !sender.IsReleased(o) && others < doubtful &&
		slices.ContainsFunc(o.Identities, func(i filter.Identity) bool { return i.Authenticates })
}

// A Reader is a module that passes the excerpt of each message to Take, for training and measuring.
// The text is valid during the call.
type Reader struct {
	Take func(text []byte)
}

var _ filter.ContentModule = Reader{}

func (Reader) Name() string { return module }

func (r Reader) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	return open(ch, r.Take, func() {})
}

// A scanner reads one message.
type scanner struct {
	excerpt excerpt
	take    func(text []byte)
	done    func()
	files   int  // octets of attachments
	taken   bool // take was called
}

// enoughFiles is the number of octets of attachments after which a message is judged without
// waiting for its end: 64 KiB. That is before it outgrows its window.
const enoughFiles = 64 << 10

var scanners = sync.Pool{New: func() any { return new(scanner) }}

var (
	_ filter.FieldScanner = (*scanner)(nil)
	_ filter.Ready        = (*scanner)(nil)
)

// open returns a scanner that passes the message's excerpt to take, and calls done when it is
// closed.
func open(ch *filter.Channel, take func([]byte), done func()) *scanner {
	s := scanners.Get().(*scanner)
	s.take, s.done = take, done
	filter.Shown.Subscribe(ch, s.excerpt.addText)
	return s
}

func (*scanner) Write([]byte)           {}
func (*scanner) OpenPart(*filter.Part)  {}
func (*scanner) ClosePart(*filter.Part) {}

// PartData judges the message when much data has followed its text.
func (s *scanner) PartData(p *filter.Part, b []byte) {
	if isShown(p) || !s.excerpt.hasText() {
		return
	}
	s.files += len(b)
	if s.files > enoughFiles {
		s.judge()
	}
}

// judge passes on the excerpt, once.
func (s *scanner) judge() {
	if !s.taken {
		s.taken = true
		s.take(s.excerpt.text())
	}
}

// IsReady returns true: Finish does not wait.
func (*scanner) IsReady() bool { return true }

// Finish judges the message, unless PartData has done so.
func (s *scanner) Finish(context.Context) error {
	s.judge()
	return nil
}

func (s *scanner) Close() {
	s.done()
	s.take, s.done, s.files, s.taken = nil, nil, 0, false
	s.excerpt.reset()
	scanners.Put(s)
}
