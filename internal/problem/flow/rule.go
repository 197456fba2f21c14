package flow

import (
	"math"
	"slices"
	"time"
)

const (
	// leastTrouble is how long mail must have failed: 45 s, longer than the restart of a server.
	leastTrouble = 45 * time.Second
	// calm is how long nothing must have failed for one delivery to end a streak: 30 s.
	calm = 30 * time.Second
	// several is how many senders and mailboxes show that a refusal is about none of them: 3.
	several = 3
	// An outage takes 3 messages with a fault, 5 that are refused unseen, or 10 that the server has read. Where such
	// refusals are usual, it takes as many as come in a row once in a billion times, but 40 at most.
	leastFaults, leastUnseen, leastRead, mostNeeded = 3, 5, 10, 40
	byChance                                        = 1e-9
)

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
	IsOutage bool

	repaired    time.Time // when mail was last delivered, on any pod
	lastReply   string
	isExplained bool // a part that is known to be down is the cause
}

// isOutage is the rule: mail of several senders has failed for several mailboxes, for longer than a restart takes, and
// more often than by chance. usual is the share of a healthy day's messages with this symptom, and takers the
// number of mailboxes that are known to take mail there.
func isOutage(s streak, usual float64, takers int) bool {
	if s.Last.Sub(s.Since) < leastTrouble || len(s.Mailboxes) < s.LeastMailboxes {
		return false
	}
	if s.IsFault {
		return s.Excess >= leastFaults && len(s.Senders) > 1
	}
	if s.Failed < leastUnseen || s.Stage == atData && s.Excess < leastRead {
		return false
	}
	return len(s.Senders) >= several && len(s.Mailboxes) >= min(several, takers/2+1) &&
		(s.Excess >= mostNeeded || math.Pow(usual, float64(s.Excess)) <= byChance)
}

func (s *streak) addFailure(a attempt, now time.Time) {
	s.Last, s.Failed, s.Excess = now, s.Failed+1, min(s.Excess+1, mostNeeded)
	s.Senders, s.Mailboxes, s.LeastMailboxes = s.Senders.with(a.sender), s.Mailboxes.with(a.mailbox), a.leastMailboxes
	if s.Reply == "" { // words that only one message got may tell of that message
		s.Reply = cutText(a.reply)
	} else if a.reply == s.lastReply {
		s.Reply = a.reply
	}
	s.lastReply = a.reply
}

// addDelivery makes up for one failure, or for four refusals if its own server gives such. So a filter that rejects half
// of the mail gets nowhere, and one mailbox that is left hides no outage.
func (s *streak) addDelivery(server *history) {
	s.Delivered++
	if s.Excess--; !s.IsFault && (server.harmless[s.symptom] > 0 || server.findStreak(s.symptom) != nil) {
		s.Excess -= 3
	}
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
