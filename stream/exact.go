package stream

import (
	"crypto/sha256"

	"sluice/policy"
	"sluice/stream/wire"
)

// Pods of the first version recognise only a message that comes again octet for octet, and have two
// kinds of notes for it. As they may run beside this one, both are written and read here too:
//
//	Server.replies  a lost 250, by network, reverse-path, all recipients and content
//	Server.exact    a copy whose sender was told 451, by reverse-path, one recipient and content

// Bounds of these notes for one client network, as those pods have them.
const (
	repliesOfNet = 64
	exactOfNet   = 1024
)

// exactTransaction returns the Subject of this transaction in Server.replies.
func (tx *transaction) exactTransaction() Subject {
	var space [8]wire.Path
	to := space[:0]
	for i := range tx.to {
		to = append(to, tx.to[i].To)
	}
	return tx.exactSubject(tx.session.net, to...)
}

// exactCopy returns the Subject of the i-th recipient's copy in Server.exact.
func (tx *transaction) exactCopy(i int) Subject { return tx.exactSubject("", tx.to[i].To) }

// exactSubject returns the Subject of these very octets to some recipients, from a client in net,
// or from any client if net is empty. Call it only after the last octet of content.
func (tx *transaction) exactSubject(net string, to ...wire.Path) Subject {
	m := tx.message
	var both [2 * sha256.Size]byte
	body := m.bodySum()
	copy(both[copy(both[:], m.head[:]):], body[:])
	return tx.session.server.subject(tx.tenant, net, tx.mail.From, to, m.size, sha256.Sum256(both[:]))
}

// findExactReply notes that all recipients have the message, if the 250 for this very transaction
// is remembered. It reports false if that is in doubt.
func (tx *transaction) findExactReply(notes prefetched) bool {
	if !tx.message.claim.known {
		return true
	}
	r, known := tx.session.server.replies.lookupIn(notes, tx.message.claim.subject)
	if !known || r == inDoubt {
		return !known
	}
	tx.message.claim.stored = true
	for i := range tx.to {
		if !tx.message.outcomes[i].earlier {
			tx.hasExactCopy(i, r)
		}
	}
	return true
}

// findExactCopy notes that the i-th recipient has the message, if Server.exact says so, and renews
// that note. It reports false if that is in doubt.
func (tx *transaction) findExactCopy(notes prefetched, i int) bool {
	exact, subject := &tx.session.server.exact, tx.exactCopy(i)
	r, known := exact.lookupIn(notes, subject)
	if !known || r == inDoubt {
		return !known
	}
	exact.remember(subject, tx.session.net, r)
	tx.hasExactCopy(i, r)
	tx.message.claim.exact = append(tx.message.claim.exact, subject)
	return true
}

// hasExactCopy is hasCopy for a note without an action. The same octets most likely had the one that they have now.
func (tx *transaction) hasExactCopy(i int, r wire.Reply) {
	action := policy.Deliver
	if d := tx.message.judgements[i].d; !d.Refuses() {
		action = d.Action
	}
	tx.hasCopy(i, action, r)
}
