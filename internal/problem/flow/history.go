package flow

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

const (
	// A history has the last 12 spans of 10 s in which mail came: two minutes at a busy site, and longer at a quiet one.
	spanLength, mostSpans = 10 * time.Second, 12
	// leastTrouble is how long mail must have failed: 45 s, longer than the restart of a server.
	leastTrouble = 45 * time.Second
	// Trouble is over when a message is delivered and none has failed for 30 s. After 3 such messages and two
	// minutes it is forgotten.
	calm, calmMessages = 30 * time.Second, 3
	// Without any mail, a server's trouble is shown for 12 hours, and that of Sluice's own parts for 30 minutes.
	troubleShown, ownTroubleShown = 12 * time.Hour, 30 * time.Minute
	// Mailboxes that fail 3 hours apart have no common cause.
	apart = 3 * time.Hour
	// mostReplies is how many different replies a span has in full: 8. Of more it has the codes.
	mostReplies = 8
)

// A place is where mail goes. Without Route it stands for all mail to Server, and without Server for all of its direction.
type place struct {
	Outgoing              bool
	Server, Route, Tenant string
}

func (p place) server() place { return place{Outgoing: p.Outgoing, Server: p.Server} }
func (p place) site() place   { return place{Outgoing: p.Outgoing} }

func comparePlaces(a, b place) int {
	return cmp.Or(cmp.Compare(a.Server, b.Server), cmp.Compare(a.Tenant, b.Tenant), cmp.Compare(a.Route, b.Route))
}

// A history is what has lately become of the mail of a place.
type history struct {
	delivered time.Time // the last time, on any pod
	tried     time.Time // the last failure, even one that does not count
	failed    time.Time // the last one that counts
	inRow     int       // deliveries since then
	spans     []span    // from the first failure on; nil: all is well
	// isExplained is set while a part that is known to be down is the cause.
	isExplained bool
	rhythm      rhythm
}

// A span has the messages of some seconds.
type span struct {
	began     time.Time
	delivered int
	failed    int
	weight    int
	failures  map[failure]int
	ofOne     map[place]map[failure]int // those of them that a delivery there excuses
}

// isBad reports whether 4 in 9 messages or more have failed. With a half, the edges of spans would hide a narrow majority.
func (s span) isBad() bool { return s.failed > 0 && 5*s.failed >= 4*s.delivered }

func (h *history) spanAt(now time.Time) *span {
	if n := len(h.spans); n == 0 || now.Sub(h.spans[n-1].began) >= spanLength {
		h.spans = append(h.spans[max(n+1-mostSpans, 0):], span{began: now})
	}
	return &h.spans[len(h.spans)-1]
}

// addDelivery notes a delivered message. It counts against the failures only if its own failure would have counted.
func (h *history) addDelivery(at place, now time.Time, counts bool) {
	h.delivered, h.isExplained = now, false
	h.rhythm.add(now)
	if h.spans == nil {
		return
	}
	h.excuse(at) // others get their mail there
	if h.inRow++; h.inRow >= calmMessages && now.Sub(h.failed) >= mostSpans*spanLength {
		h.spans = nil
	} else if counts {
		h.spanAt(now).delivered++
	}
}

// excuse takes back the failures that may be about single mailboxes of a place.
func (h *history) excuse(at place) {
	for i := range h.spans {
		s := &h.spans[i]
		for f, n := range s.ofOne[at] {
			s.failed, s.weight = s.failed-n, s.weight-n*f.weight
			if s.failures[f] -= n; s.failures[f] == 0 {
				delete(s.failures, f)
			}
		}
		delete(s.ofOne, at)
	}
}

func (h *history) addFailure(at place, now time.Time, f failure) {
	if now.Sub(h.failed) > apart {
		h.excuse(at)
	}
	s := h.spanAt(now)
	h.failed, h.inRow, s.failed, s.weight = now, 0, s.failed+1, s.weight+f.weight
	if s.failures == nil {
		s.failures, s.ofOne = map[failure]int{}, map[place]map[failure]int{}
	}
	if s.failures[f] == 0 && len(s.failures) >= mostReplies {
		f.reply = cutText(f.reply)
	}
	if s.failures[f]++; f.isOfOne {
		if s.ofOne[at] == nil {
			s.ofOne[at] = map[failure]int{}
		}
		s.ofOne[at][f]++
	}
}

func (h *history) isOver(now time.Time) bool {
	return h.delivered.After(h.failed) && now.Sub(h.failed) >= calm
}

// A trouble is the time in which most messages of a place have failed.
type trouble struct {
	since             time.Time
	failed, delivered int
	failure           failure // the most frequent
	// isProven is set if it has lasted long enough, and enough messages have failed.
	isProven bool
}

// findTrouble returns the longest time up to now in which most messages have failed, if there is one. h may be nil.
func (h *history) findTrouble(now time.Time) (t trouble, found bool) {
	if h == nil || h.isOver(now) {
		return t, false
	}
	var sum span
	first, weight := 0, 0
	for i, s := range slices.Backward(h.spans) {
		sum.failed, sum.delivered, sum.weight = sum.failed+s.failed, sum.delivered+s.delivered, sum.weight+s.weight
		if s.isBad() && sum.isBad() {
			t, first, weight = trouble{since: s.began, failed: sum.failed, delivered: sum.delivered}, i, sum.weight
		}
	}
	if t.failed == 0 {
		return t, false
	}
	t.failure = findCommonest(h.spans[first:])
	until, shown := now, troubleShown
	if t.failure.isOwn { // a scanner's restart may well have ended since
		until, shown = h.failed, ownTroubleShown
	}
	t.isProven = weight >= enoughWeight && until.Sub(t.since) >= leastTrouble
	return t, now.Sub(h.tried) < shown
}

// findCommonest returns the most frequent failure. A reply that only one message got may tell of that message, so only its
// codes are left.
func findCommonest(spans []span) failure {
	counts := map[failure]int{}
	for _, s := range spans {
		for f, n := range s.failures {
			counts[f] += n
		}
	}
	f := slices.MaxFunc(slices.Collect(maps.Keys(counts)), func(a, b failure) int {
		return cmp.Or(counts[a]-counts[b], cmp.Compare(b.reply, a.reply))
	})
	if counts[f] == 1 {
		f.reply = cutText(f.reply)
	}
	return f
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
