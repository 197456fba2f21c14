package flow

import (
	"hash/maphash"
	"strings"
	"time"

	"sluice/mail/wire"
	"sluice/policy/mailaddr"
)

const (
	// mostMailboxes is how many a pod remembers by itself: 32,768, in about 5 MB.
	mostMailboxes = 1 << 15
	// labelEvery is how often a mailbox's label is renewed: once a day. It lasts 36 days.
	labelEvery, labelLife = 24 * time.Hour, 36 * 24 * time.Hour
	// tookMail is the label's value. It is that of a sender who was seen, so that neither pushes the other out.
	tookMail = 2
	// anyMailbox has a label if any has.
	anyMailbox = "took mail 1"
)

// nameMailbox returns the subject of a label. ann+shop@ is ann@, or else a sender could make several mailboxes of one.
func nameMailbox(to wire.Path) string {
	local, _, _ := strings.Cut(to.Local(), "+")
	return mailaddr.Lower(anyMailbox + " " + local + "@" + to.Domain())
}

// nameDomain returns the subject of the label that some mailbox of a domain has one.
func nameDomain(domain string) string { return anyMailbox + " @" + domain }

// hasTakenMail reports whether a mailbox has lately taken mail. Other pods, and this one after a restart, know that by its
// label. The spool's labels cannot serve: it removes them at the first "no such user". It may ask Redis, so w.mu is not held.
func (w *Watch) hasTakenMail(name string, now time.Time) bool {
	if labelled, _ := w.mailboxes.Get(maphash.String(w.seed, name)); now.Sub(labelled) < labelLife {
		return true
	}
	values, _ := w.Pods.Labels([]byte(name))
	return values[0] == tookMail
}

// rememberMailbox notes a delivery, and reports whether it is not the first that this process has seen there.
func (w *Watch) rememberMailbox(name string, now time.Time) bool {
	key := maphash.String(w.seed, name)
	labelled, isKnown := w.mailboxes.Get(key)
	if now.Sub(labelled) < labelEvery {
		return true
	}
	// If a domain accepts every address, guessed ones must not fill the memory that pods share.
	if isKnown || w.mailboxes.Len() < mostMailboxes {
		w.Pods.RenewLabel([]byte(name), tookMail)
		labelled = now
	}
	w.mailboxes.Add(key, labelled)
	return isKnown
}

// forgetMailbox has a leaver's address count as a guessed one, also after a restart.
func (w *Watch) forgetMailbox(name string) {
	w.mailboxes.Remove(maphash.String(w.seed, name))
	w.Pods.RemoveLabel([]byte(name))
}

// HasDelivered reports whether any pod is known to have delivered mail.
func (w *Watch) HasDelivered(now time.Time) bool { return w.hasTakenMail(anyMailbox, now) }
