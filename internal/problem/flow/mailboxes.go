package flow

import (
	"hash/maphash"
	"strings"
	"time"

	"sluice/internal/mail/mailaddr"
	"sluice/stream/wire"
)

const (
	// mostMailboxes is how many a pod remembers by itself: 32,768, in about 7 MB.
	mostMailboxes = 1 << 15
	// labelEvery is how often a mailbox's label is renewed: once a day. It lasts 36 days.
	labelEvery, labelLife = 24 * time.Hour, 36 * 24 * time.Hour
	// tookMail is the label's value. It is that of a sender who was seen, so that neither pushes the other out.
	tookMail = 2
	// anyMailbox has a label if any has.
	anyMailbox = "took mail 1"
)

// A mailbox is one that has lately taken mail. Other pods, and this one after a restart, know that by its label.
// The spool's labels cannot serve: it removes them at the first "no such user".
type mailbox struct {
	labelled time.Time
	// Since its last delivery it has failed with symptom in so many streaks, and last at failed.
	symptom symptom
	streaks int
	failed  time.Time
}

// nameMailbox returns the subject of a label. ann+shop@ is ann@, or else a sender could make several mailboxes of one.
func nameMailbox(to wire.Path) string {
	local, _, _ := strings.Cut(to.Local(), "+")
	return mailaddr.Lower(anyMailbox + " " + local + "@" + to.Domain())
}

// findMailbox reports whether a mailbox has lately taken mail. It may ask Redis, so w.mu is not held.
func (w *Watch) findMailbox(name string, now time.Time) (mailbox, bool) {
	m, _ := w.mailboxes.Get(maphash.String(w.seed, name))
	if now.Sub(m.labelled) < labelLife {
		return m, true
	}
	values, _ := w.Pods.Labels([]byte(name))
	return m, values[0] == tookMail
}

// rememberMailbox notes a delivery, and reports whether it is not the first that this process has seen there.
func (w *Watch) rememberMailbox(name string, now time.Time) bool {
	key := maphash.String(w.seed, name)
	m, isKnown := w.mailboxes.Get(key)
	// If a domain accepts every address, guessed ones must not fill the memory that pods share.
	if now.Sub(m.labelled) >= labelEvery && (isKnown || w.mailboxes.Len() < mostMailboxes) {
		w.Pods.RenewLabel([]byte(name), tookMail)
		m.labelled = now
	}
	w.mailboxes.Add(key, mailbox{labelled: m.labelled})
	return isKnown
}

// failsAlone notes a refusal in s, which may be nil. It reports whether the mailbox has twice failed like that while others
// got mail, as that of a leaver or a full one does.
func (m *mailbox) failsAlone(a attempt, s *streak, now time.Time) bool {
	if m.symptom != a.symptom {
		m.symptom, m.streaks = a.symptom, 1
	} else if s == nil || s.Since.After(m.failed) {
		m.streaks++
	}
	m.failed = now
	return m.streaks > 2
}

// HasDelivered reports whether any pod is known to have delivered mail.
func (w *Watch) HasDelivered(now time.Time) bool {
	_, has := w.findMailbox(anyMailbox, now)
	return has
}
