package flow

import (
	"math"
	"time"
)

const (
	// leastTrouble is how long mail must have failed: 45 s, longer than the restart of a server.
	leastTrouble = 45 * time.Second
	// several is how many senders and mailboxes show that a refusal is about none of them: 3.
	several = 3
	// A run takes 3 messages with a fault, 5 that are refused unseen, or 10 that the server has read. Where such
	// refusals are usual, it takes as many as come in a row once in a billion times, but 40 at most.
	leastFaults, leastUnseen, leastRead, mostNeeded = 3, 5, 10, 40
	byChance                                        = 1e-9
)

// A grade is what the rule makes of a streak.
type grade int

const (
	healthy grade = iota
	partial       // a warning: some mailboxes fail, and they may be leavers
	outage
)

// gradeStreak is the rule: most mailboxes fail, or a run of messages does that is too long for chance. usual is the share
// of a healthy day's messages with this symptom.
func gradeStreak(s streak, of share, usual float64) grade {
	if s.Last.Sub(s.Since) < leastTrouble || len(s.Mailboxes) < s.LeastMailboxes && !of.isHigh() {
		return healthy
	}
	isUnusual := func(n int) bool { return n >= mostNeeded || math.Pow(usual, float64(n)) <= byChance }
	isGeneral := len(s.Senders) >= several
	isRun := isGeneral && len(s.Mailboxes) >= min(several, of.mailboxes/2+1) && isUnusual(s.Excess) &&
		s.Failed >= leastUnseen && (s.Stage != atData || s.Excess >= leastRead)
	mayBeRight := of.isPassing || s.isOfContent(s.Blame)
	switch {
	case s.IsFault && s.Excess >= leastFaults && len(s.Senders) > 1:
		return outage
	case s.Blame == noMailbox && of.isMost() && isGeneral && s.Failed >= leastUnseen:
		return outage
	case s.Excess >= mostNeeded && isGeneral && of.failing > several && 3*of.failing > of.mailboxes: // the others may be idle
		return outage
	case isRun && (s.Blame == blamesOther || s.Blame == blamesMailbox && of.isHigh()):
		return outage
	case isRun && (s.Blame == blamesMailbox || s.Excess >= leastRead):
		return partial
	case of.isHigh() && (s.Blame == noMailbox || isGeneral && (!mayBeRight || isUnusual(s.Failed) && s.Failed >= leastRead)):
		return partial
	}
	return healthy
}
