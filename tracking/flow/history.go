package flow

import (
	"cmp"
	"slices"
	"time"
)

const (
	// mostSymptoms is how many a place follows at once: 16.
	mostSymptoms = 16
	// usualAmong is how many of the latest deliveries show what is usual: about 500.
	usualAmong = 500
	// otherDomains is the Domain of outgoing mail, and of domains that only a pattern or an alias leads to a route.
	otherDomains = "*"
)

// A place is where mail goes. Without Domain it stands for all mail of Route and Tenant, without these for all mail to
// Server, and without Server for all of its direction.
type place struct {
	Outgoing              bool
	Server, Route, Tenant string
	Domain                string `json:",omitempty"`
}

func (p place) others() place { return place{p.Outgoing, p.Server, p.Route, p.Tenant, otherDomains} }
func (p place) server() place { return place{Outgoing: p.Outgoing, Server: p.Server} }
func (p place) site() place   { return place{Outgoing: p.Outgoing} }

func comparePlaces(a, b place) int {
	return cmp.Or(cmp.Compare(a.Server, b.Server), cmp.Compare(a.Tenant, b.Tenant), cmp.Compare(a.Route, b.Route), cmp.Compare(a.Domain, b.Domain))
}

// A history is what has lately become of the mail of a place.
type history struct {
	delivered, failed time.Time // the last times; delivered is that of any pod
	streaks           []*streak
	repeats           int // rises with each delivery to a known mailbox, and falls with each to a new one
	deliveries        int
	harmless          map[symptom]int // how many streaks among these deliveries were no outage
	rhythm            rhythm

	// These give the share of failing mailboxes.
	recent  []uint32 // working mailboxes that were sent mail, the latest last
	marks   map[uint32]mark
	hasMore bool
	passing []symptom
}

// findStreak returns nil if there is none. h may be nil.
func (h *history) findStreak(of symptom) *streak {
	if h != nil {
		if i := slices.IndexFunc(h.streaks, func(s *streak) bool { return s.symptom == of }); i >= 0 {
			return h.streaks[i]
		}
	}
	return nil
}

// knowsMailboxes reports whether most mail goes to mailboxes that are remembered. Then other addresses are taken for
// guessed, whatever the server says of them. h may be nil.
func (h *history) knowsMailboxes() bool { return h != nil && h.repeats >= several }

// findUsual estimates how usual a symptom is. It begins at an eighth, at which an outage takes ten messages.
func (h *history) findUsual(of symptom) float64 {
	return float64(h.harmless[of]+1) / float64(h.deliveries+8)
}

func (h *history) addDelivery(a attempt, server *history, now time.Time) {
	if m, hasFailed := h.marks[a.key]; hasFailed && !h.hasLeft(a.key) {
		h.noteRecovery(m.symptom)
	}
	delete(h.marks, a.key)
	if !a.Outgoing {
		h.noteRecent(a.key)
	}
	h.noteDelivered(now)
	if a.isRepeat {
		return
	}
	h.rhythm.add(now)
	h.repeats = min(h.repeats+1, 3*several)
	if !a.isKnown {
		h.repeats = max(h.repeats-several, 0)
	}
	h.hasMore = h.hasMore && !h.knowsMailboxes()
	h.deliveries++
	if h.deliveries == usualAmong {
		h.deliveries /= 2
		for of := range h.harmless {
			h.harmless[of] /= 2
			if h.harmless[of] == 0 {
				delete(h.harmless, of)
			}
		}
	}
	for _, s := range h.streaks {
		if !a.isSuspect {
			s.addDelivery(server)
		}
	}
	h.endStreaks(now)
}

func (h *history) noteDelivered(at time.Time) {
	h.delivered = later(h.delivered, at)
	for _, s := range h.streaks {
		if !s.isHeld {
			s.repaired = later(s.repaired, at)
		}
	}
}

// addFailure notes a failed message. A repeat is no further message, but shows that the trouble lasts.
func (h *history) addFailure(a attempt, now time.Time) {
	h.endStreaks(now)
	h.failed = now
	h.markFailure(a, now)
	of, m := h.findShare(a.symptom), h.marks[a.key]
	// A mailbox that has failed while others got mail makes no run, unless many do.
	failsAlone := m.symptom == a.symptom && m.since.Before(h.delivered) && !a.IsFault && !a.isOfContent(a.blame)
	s := h.findStreak(a.symptom)
	switch {
	case s != nil && a.isRepeat:
		s.Last = now
	case s != nil:
		s.addFailure(a, now)
		if of.isHigh() || !failsAlone {
			s.Excess = min(s.Excess+1, mostNeeded)
		}
	case len(h.streaks) < mostSymptoms:
		s = &streak{symptom: a.symptom, Since: now, Excess: 1, mayBeGuessed: true}
		s.addFailure(a, now)
		h.streaks = append(h.streaks, s)
	default:
		return
	}
	s.hasNewKeys = s.hasNewKeys || m.since.Equal(now)
	s.isHeld = of.isHigh() || s.isHeld && (of.keepsStreak() || !s.confirmed.IsZero())
}

// easeOutage makes a warning of an outage that only waits for the repair of a few mailboxes, while the others get mail.
// It ends one of guessed addresses, which nobody will repair.
func (h *history) easeOutage(s *streak) {
	hasMail := s.Excess == 1 && s.Delivered > 0 || h.delivered.Sub(s.Last) >= calm
	switch {
	case !s.IsOutage || !s.isHeld || !hasMail || h.findShare(s.symptom).keepsStreak():
	case s.mayBeGuessed && h.knowsMailboxes():
		s.Excess = 0
	default:
		s.Excess, s.IsPartial = min(s.Excess, 1), true
	}
}

// endStreaks removes those that are over, and learns from them what is usual.
func (h *history) endStreaks(now time.Time) {
	h.streaks = slices.DeleteFunc(h.streaks, func(s *streak) bool {
		if s.isOver(now) && !s.IsOutage {
			if h.harmless == nil {
				h.harmless = map[symptom]int{}
			}
			h.harmless[s.symptom]++
		}
		return s.isOver(now)
	})
}

// A rhythm counts the deliveries of the latest hour that had one, and of the 24 hours before it.
type rhythm struct {
	hour   int64 // since 1970
	counts [25]uint8
}

func (r *rhythm) add(now time.Time) {
	const hours = int64(len(r.counts))
	hour := now.Unix() / 3600
	for r.hour = max(r.hour, hour-hours); r.hour < hour; {
		r.hour++
		r.counts[r.hour%hours] = 0
	}
	if n := &r.counts[r.hour%hours]; *n < 255 {
		*n++
	}
}

// longestPause returns how long it is usual to get no mail, and false if some hour had none. That is the time in which the
// quietest hour would bring 6 messages, but at least an hour.
func (r *rhythm) longestPause() (time.Duration, bool) {
	least := uint8(255)
	for i, n := range r.counts {
		if int64(i) != r.hour%int64(len(r.counts)) {
			least = min(least, n)
		}
	}
	return max(6*time.Hour/time.Duration(max(least, 1)), time.Hour), least > 0
}
