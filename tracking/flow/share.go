package flow

import (
	"maps"
	"slices"
	"time"
)

const (
	// A place is judged by the last 100 mailboxes that were sent mail. The last 10 give an early warning.
	mostRecent, mostLatest = 100, 10
	// leftAfter is how long a mailbox must fail while others get mail to be a leaver's: 3 days, longer than a weekend.
	leftAfter = 72 * time.Hour
)

// A mark says that a mailbox has failed since it last took mail.
type mark struct {
	symptom
	since  time.Time
	counts bool // it is a working mailbox, and the refusal is not about one message
}

// A share says how many of a place's working mailboxes fail with one symptom.
type share struct {
	mailboxes, failing int
	latest             int  // those that fail among the last mostLatest
	hasMore            bool // the place has mailboxes that this process has not seen, as after a restart
	isPassing          bool // mailboxes have got over it before, as they do over greylisting
}

// isHigh reports whether most mailboxes fail, or most of the latest.
func (s share) isHigh() bool {
	return s.failing > 1 && (2*s.failing > s.mailboxes || 2*s.latest > mostLatest)
}

// keepsStreak reports whether a share that was high still holds its streak. One near a half would else begin it anew all the time.
func (s share) keepsStreak() bool { return s.isHigh() || 4*s.failing > s.mailboxes }

// isMost reports whether it is certain that most mailboxes fail.
func (s share) isMost() bool {
	return s.failing > 1 && 2*s.failing > s.mailboxes && (!s.hasMore || 2*s.failing > mostLatest)
}

func (h *history) findShare(of symptom) share {
	s := share{hasMore: h.hasMore, isPassing: slices.Contains(h.passing, of)}
	for _, key := range slices.Backward(h.recent) {
		if h.hasLeft(key) {
			continue
		}
		if m := h.marks[key]; m.counts && m.symptom == of {
			s.failing++
		}
		s.mailboxes++
		if s.mailboxes <= mostLatest {
			s.latest = s.failing
		}
	}
	return s
}

func (h *history) hasLeft(key uint32) bool {
	m, has := h.marks[key]
	return has && h.delivered.Sub(m.since) > leftAfter
}

// noteRecent makes a mailbox the latest, and reports whether it was among the recent ones.
func (h *history) noteRecent(key uint32) bool {
	i := slices.Index(h.recent, key)
	if i >= 0 || len(h.recent) == mostRecent {
		h.recent = slices.Delete(h.recent, max(i, 0), max(i, 0)+1)
	}
	h.recent = append(h.recent, key)
	return i >= 0
}

// setMark notes that a mailbox has failed. It keeps the time of an earlier failure of the same kind.
func (h *history) setMark(key uint32, m mark) {
	if old := h.marks[key]; old.symptom == m.symptom {
		m.since = old.since
		if !m.counts {
			return
		}
	}
	if h.marks == nil {
		h.marks = map[uint32]mark{}
	}
	h.marks[key] = m
	if m.counts && !h.noteRecent(key) {
		h.hasMore = true
	}
}

// markFailure notes a server's refusal of a mailbox. Guessed addresses take little room.
func (h *history) markFailure(a attempt, now time.Time) {
	if a.Outgoing || !a.isReply() || !a.isKnown && (a.IsFault || len(h.marks) >= mostRecent) {
		return
	}
	isAgain := h.marks[a.key].symptom == a.symptom
	h.setMark(a.key, mark{a.symptom, now, a.isKnown && (isAgain || !a.isOfContent(a.blame))})
}

// noteRecovery is called when a mailbox has got over a symptom. The others count again when they fail again.
func (h *history) noteRecovery(of symptom) {
	maps.DeleteFunc(h.marks, func(key uint32, m mark) bool { return m.symptom == of && !h.hasLeft(key) })
	if !slices.Contains(h.passing, of) && len(h.passing) < mostSymptoms {
		h.passing = append(h.passing, of)
	}
	if s := h.findStreak(of); s != nil {
		s.isHeld = false
	}
}

// listFailed returns up to mostRecent mailboxes that fail with a symptom. Those that began last come first, as others may be leavers.
func (h *history) listFailed(of symptom) (keys []uint32) {
	for key, m := range h.marks {
		if m.symptom == of && !h.hasLeft(key) {
			keys = append(keys, key)
		}
	}
	slices.SortFunc(keys, func(a, b uint32) int { return h.marks[b].since.Compare(h.marks[a].since) })
	return keys[:min(mostRecent, len(keys))]
}
