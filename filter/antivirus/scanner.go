package antivirus

import (
	"context"
	"slices"
	"time"

	"sluice/filter"
)

// Limits on the content that is held of one message, in octets of chunks.
const (
	// maxHeld is the most that is collected before engines get any of it: 16 MiB. It is reached
	// only by archives that unpack to much more, or with a window of that size. Then the message is
	// treated as if it had outgrown its window.
	maxHeld = 16 << 20
	// maxKept is the most that is also kept until it is certain that no engine needs it: 64 MiB,
	// enough for the parts of a 20 MiB message with an archive. If a message has more, or memory is
	// short, the engines get the message and all its parts.
	maxKept = 64 << 20
	// maxQueue is the largest amount of content that may wait for the slowest engine once the
	// message flows: 1 MiB, a tenth of a second for an idle clamd.
	maxQueue = 1 << 20
	// wholeSize is the size up to which engines get a part only when it is complete, even if the
	// message flows already: 64 KiB, one frame.
	wholeSize = chunkSize
)

// A scanner scans one message. All methods run on the session's goroutine, except Finish.
type scanner struct {
	module  *Module
	channel *filter.Channel
	ledger  *ledger
	ballots []*ballot

	envelope *filter.Envelope
	size     int // octets of the message

	raw    *source // the message itself; nil: no engine needs it
	open   []leaf  // parts not closed yet
	ended  []leaf  // closed parts that an engine needs or may need
	seen   map[offer]bool
	next   int   // index of the next content
	parts  int   // parts of the mail so far, without empty ones
	files  int   // those, and members of containers
	octets int64 // octets in those files
	flows  bool  // engines get content as it arrives
	all    bool  // every part is needed, as there is no room to wait for certainty

	whole    *Content     // raw for locate; nil: it was not kept, or has been read
	infected *filter.Part // what locate found
}

var (
	_ filter.PartScanner = (*scanner)(nil)
	_ filter.Overflower  = (*scanner)(nil)
)

// newScanner returns the scanner of one message.
func newScanner(m *Module, mail Mail, ch *filter.Channel) *scanner {
	s := &scanner{module: m, channel: ch, envelope: mail.Envelope, ledger: newLedger(&m.memory)}
	if m.raw {
		s.raw = s.source(nil)
		s.raw.mail = &mail
	}
	return s
}

// source returns a new source for a part, or for the whole message if p is nil.
func (s *scanner) source(p *filter.Part) *source {
	s.next++
	return newSource(s.ledger, p, s.next-1)
}

// Write collects octets of the message, or passes them to the engines.
func (s *scanner) Write(p []byte) {
	s.size += len(p)
	if s.raw == nil {
		return
	}
	s.raw.append(p)
	s.collected()
}

// collected must be called after more content has been stored. Above a limit it passes content to
// the engines early, or waits for them.
func (s *scanner) collected() {
	kept := s.ledger.kept.Load()
	if kept > maxKept || kept > wholeSize && s.module.memory.short() {
		s.giveKept()
	}
	if !s.flows && s.ledger.held.Load() > maxHeld {
		s.Overflow()
	}
	if s.flows {
		s.pace()
	}
}

// start makes a ballot for each engine.
func (s *scanner) start() {
	if s.ballots != nil {
		return
	}
	for _, e := range s.module.engines {
		var after *ballot
		if i := slices.IndexFunc(s.ballots, func(b *ballot) bool { return b.engine.name == e.after }); i >= 0 {
			after = s.ballots[i]
		}
		s.ballots = append(s.ballots, newBallot(s.module, e, after))
	}
}

// Overflow lets engines scan the content as it arrives. From now on Write and PartData may wait for
// them.
func (s *scanner) Overflow() {
	if s.flows {
		return
	}
	s.flows = true
	s.start()
	if s.raw != nil {
		for _, b := range s.ballots {
			if b.engine.feed.raw() {
				b.follow(s.raw)
			}
		}
		s.raw.stream()
	}
	for i := range s.ended {
		s.serve(&s.ended[i])
	}
	s.removeGone(0)
	for i := range s.open {
		s.serve(&s.open[i])
	}
}

// pace waits while an engine is too far behind. Once it has waited for an engine as long as that
// engine's deadline, it cancels the engine's scans.
func (s *scanner) pace() {
	for s.ledger.queued.Load() > maxQueue || s.ledger.held.Load() > maxHeld {
		slow, left := s.slowest()
		switch {
		case len(slow) == 0:
			return
		case left <= 0:
			for _, b := range slow {
				if b.paused >= b.engine.deadline {
					b.abandon(errBehind)
				}
			}
			continue
		}
		began := time.Now()
		timer := time.NewTimer(left)
		s.channel.Wait(func() {
			select {
			case <-s.ledger.space:
			case <-timer.C:
			}
		})
		timer.Stop()
		for _, b := range slow {
			if b.behind() { // otherwise the wait was for another engine
				b.paused += time.Since(began)
			}
		}
	}
}

// slowest returns the ballots of the engines that delay the sender, and the time until the first of
// them reaches its deadline.
func (s *scanner) slowest() (slow []*ballot, left time.Duration) {
	for _, b := range s.ballots {
		if !b.behind() {
			continue
		}
		if more := b.engine.deadline - b.paused; len(slow) == 0 || more < left {
			left = more
		}
		slow = append(slow, b)
	}
	return slow, left
}

// Finish waits for the votes of all engines and publishes the findings. It fails if ctx ends first.
func (s *scanner) Finish(ctx context.Context) error {
	s.start()
	if s.raw != nil && !s.flows {
		s.whole = s.raw.open(0) // keeps it until the votes are known
		defer s.whole.close()
	}
	s.endAll()
	defer s.abandon(errDone)
	stop := context.AfterFunc(ctx, func() { s.abandon(context.Cause(ctx)) })
	defer stop()
	for _, b := range s.ballots {
		b.due()
	}
	for _, b := range s.ballots {
		b.wait()
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	s.publish()
	return nil
}

// endAll ends all content, and passes the parts that are still kept to the engines that need them.
func (s *scanner) endAll() {
	if s.raw != nil {
		s.raw.end(nil)
		if !s.flows {
			for _, b := range s.ballots {
				if b.engine.feed.raw() {
					b.ask(s.raw)
				}
			}
		}
		s.raw.finish(nil)
	}
	s.closeOpen()
	for i := range s.ended {
		l := &s.ended[i]
		l.settled = true
		s.give(l)
		l.source.retain(false)
		l.source.finish(nil)
	}
	s.ended = nil
}

// closeOpen closes the parts that are still open. The message was not parsed to its end then, so
// the engines get every part.
func (s *scanner) closeOpen() {
	for _, l := range s.open {
		if l.source != nil {
			l.source.end(nil)
			l.closed, s.all = true, true
			s.ended = append(s.ended, l)
		}
	}
	s.open = nil
}

// abandon cancels all scans.
func (s *scanner) abandon(why error) {
	for _, b := range s.ballots {
		b.abandon(why)
	}
}

// Close cancels all scans. They end soon; Module.Wait waits for them.
func (s *scanner) Close() {
	s.abandon(errDone)
	if s.raw != nil {
		s.raw.finish(errDropped)
	}
	for _, l := range s.ended {
		l.source.finish(errDropped)
	}
	for _, l := range s.open {
		if l.source != nil {
			l.source.finish(errDropped)
		}
	}
}
