package flow

import (
	"cmp"
	"slices"
	"time"

	"sluice/policy"
	"sluice/stream"
)

// Record counts a transaction that has ended: each of its mailboxes, and the message once for each verdict.
// Outgoing mail has no mailboxes of ours, and counts only with the transaction's verdict.
func (w *Watch) Record(r *stream.Record, p *policy.Snapshot) {
	counted := make([]stream.Verdict, 0, 4)
	for i := range slices.Backward(r.Recipients) {
		to := &r.Recipients[i]
		a, ok := readAttempt(r, to, p, w.seed, w.HasDNS)
		verdict := cmp.Or(to.Verdict, r.Verdict)
		a.isRepeat = slices.Contains(counted, verdict)
		if !ok || a.Outgoing && (a.isRepeat || verdict != r.Verdict) {
			continue
		}
		if !a.isRepeat {
			counted = append(counted, verdict)
		}
		if a.Stage == "" {
			w.recordDelivery(a, r.Time)
		} else if w.recordFailure(a, r, p) {
			w.forgetMailbox(a.name)
		}
	}
}

func (w *Watch) recordDelivery(a attempt, now time.Time) {
	w.deferred.Remove(a.message)
	w.rememberMailbox(anyMailbox, now)
	if !a.Outgoing {
		w.rememberMailbox(nameDomain(a.Domain), now)
		a.isKnown = w.rememberMailbox(a.name, now)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if isNew := w.places[a.place] == nil; isNew && len(w.places) >= mostPlaces {
		a.Domain = otherDomains
	} else if h := w.troubled[a.others()]; h != nil && a.Domain != otherDomains && (isNew || h.marks[a.key].isReply()) { // its failures were counted there
		h.addDelivery(a, w.findHistory(a.server()), now)
	}
	server := w.findHistory(a.server())
	for _, h := range [...]*history{w.findHistory(a.place), w.findHistory(a.route()), server, w.findHistory(a.site())} {
		h.addDelivery(a, server, now)
	}
	if a.Server == a.first {
		return
	}
	a.Server = a.first // it has the failures in which no server answered
	for _, at := range [...]place{a.place, a.server()} {
		for _, s := range w.findHistory(at).streaks {
			if !s.isReply() {
				s.repaired = now
				s.addDelivery(server)
			}
		}
	}
}

// recordFailure reports whether the mailbox is a leaver's by now.
func (w *Watch) recordFailure(a attempt, r *stream.Record, p *policy.Snapshot) (hasLeft bool) {
	now := r.Time
	a.isKnown = !a.Outgoing && a.isReply() && w.hasTakenMail(a.name, now)
	if !a.isKnown && a.blame != blamesOther { // the address is guessed, unless the domain has never worked
		a.leastMailboxes = several
		if a.blame == noMailbox || a.Outgoing || w.hasTakenMail(nameDomain(a.Domain), now) {
			return false
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	h := w.places[a.place]
	if h == nil && !a.isKnown && !a.Outgoing && !slices.Contains(p.DomainsOf(a.Tenant), a.Domain) && !slices.Contains(p.RouteNamed(a.Route).Domains, a.Domain) {
		a.Domain, h = otherDomains, w.places[a.route()] // under a pattern, domains can be guessed too
	}
	if !a.isKnown && !a.IsFault && a.Stage == atRCPT && h.knowsMailboxes() {
		return false
	}
	if h != nil && a.blame != blamesOther && h.marks[a.key].symptom == a.symptom && h.hasLeft(a.key) {
		return true
	}
	if a.Stage != inSluice { // only now, as guessed addresses can come by the million
		a.reply = QuoteFor(r, a.reply)
	}
	if a.Code < 500 {
		first, had, _ := w.deferred.PeekOrAdd(a.message, now)
		a.isRepeat = a.isRepeat || had && now.Sub(first) >= FirstRetry
	}
	for _, at := range [...]place{a.place, a.server(), a.site()} {
		w.troubled[at] = w.findHistory(at)
		w.troubled[at].addFailure(a, now)
	}
	w.findHistory(a.route()).failed = now
	return false
}
