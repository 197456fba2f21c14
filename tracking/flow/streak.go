package flow

import (
	"slices"
	"time"

	"sluice/policy"
)

// calm is how long nothing must have failed for one delivery to end a streak: 30 s.
const calm = 30 * time.Second

// A stage is where a message has failed.
type stage string

const (
	inSluice  stage = "own"     // a part of Sluice has failed
	atConnect stage = "connect" // no server has replied
	atRCPT    stage = "rcpt"    // or at MAIL
	atData    stage = "data"
)

// A symptom is what failures with one cause have in common. It has none of a reply's words.
type symptom struct {
	Stage    stage
	Code     int
	Enhanced string
	// IsFault is set if a server, or Sluice, blames itself. All else is a refusal, which may be right.
	IsFault bool
}

// isReply reports whether a server has answered for the recipient.
func (s symptom) isReply() bool { return s.Stage == atRCPT || s.Stage == atData }

// isOfContent reports whether a refusal may be the server's verdict on one message.
func (s symptom) isOfContent(b blame) bool {
	return s.Stage == atData && !s.IsFault && b == blamesOther
}

// A streak is the failures with one symptom at one place, until deliveries have made up for them. Pods exchange it.
type streak struct {
	symptom
	Since, Last        time.Time // the first and the last failure
	Failed, Delivered  int
	Excess             int    // the failures that no delivery has made up for
	Senders, Mailboxes sample `json:",omitempty"`
	LeastMailboxes     int    // that of the last failure
	Reply              string // fit to be quoted; for inSluice, the rule
	// IsOutage stays set until the streak ends. Time alone never shows a repair.
	IsOutage  bool
	IsPartial bool     `json:",omitempty"` // the outage has only that grade
	Blame     blame    `json:",omitempty"` // that of the last failure
	Keys      []uint32 `json:",omitempty"` // of mailboxes that fail; only set for another pod

	isHeld       bool           // only mail for a mailbox that has failed counts as a repair
	hasEased     bool           // see easeAfter; only set in a copy for the status
	hasNewKeys   bool           // mailboxes have failed that no register has
	mayBeGuessed bool           // no address that has failed is known to have taken mail
	confirmed    time.Time      // when many mailboxes last failed, or the outage was found
	to           policy.Mailbox // one that has failed, or null
	repaired     time.Time      // when mail was last delivered, on any pod
	lastReply    string
	isExplained  bool // a part that is known to be down is the cause
}

func (s *streak) addFailure(a attempt, now time.Time) {
	s.Last, s.Failed, s.Blame = now, s.Failed+1, a.blame
	if a.isKnown || s.to.IsNull() {
		s.to = a.to
	}
	s.mayBeGuessed = s.mayBeGuessed && !a.isKnown
	s.Senders, s.Mailboxes, s.LeastMailboxes = s.Senders.with(a.sender), s.Mailboxes.with(a.mailbox), a.leastMailboxes
	if s.Reply == "" { // words that only one message got may tell of that message
		s.Reply = CutText(a.reply)
	} else if a.reply == s.lastReply {
		s.Reply = a.reply
	}
	s.lastReply = a.reply
}

// addDelivery makes up for one failure, or for four refusals if its own server gives such. So a filter that rejects half
// of the mail gets nowhere.
func (s *streak) addDelivery(server *history) {
	s.Delivered++
	s.Excess--
	if !s.IsFault && (server.harmless[s.symptom] > 0 || server.findStreak(s.symptom) != nil) {
		s.Excess -= 3
	}
	if s.isHeld {
		s.Excess = max(s.Excess, 1)
	}
}

func (s streak) grade() grade {
	switch {
	case !s.IsOutage:
		return healthy
	case s.IsPartial, s.hasEased:
		return partial
	}
	return outage
}

// open makes s an outage. It never lowers the grade.
func (s *streak) open(isPartial bool) {
	s.IsOutage, s.IsPartial = true, isPartial && (s.IsPartial || !s.IsOutage)
}

func (s *streak) isOver(now time.Time) bool {
	return s.Excess <= 0 || s.repaired.After(s.Last) && now.Sub(s.Last) >= calm
}

// join returns the streak of two pods together.
func (s streak) join(other streak) streak {
	if other.Since.Before(s.Since) {
		s.Since = other.Since
	}
	s.Last, s.Failed, s.Excess = later(s.Last, other.Last), s.Failed+other.Failed, s.Excess+other.Excess
	s.Senders, s.Mailboxes = s.Senders.with(other.Senders...), s.Mailboxes.with(other.Mailboxes...)
	return s
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// A sample counts senders or mailboxes up to one more than several, by checksums that are too short to name anybody.
type sample []uint16

func (s sample) with(more ...uint16) sample {
	for _, one := range more {
		if len(s) <= several && !slices.Contains(s, one) {
			s = append(slices.Clip(s), one)
		}
	}
	return s
}
