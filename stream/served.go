package stream

import (
	"errors"
	"slices"
	"time"

	"sluice/mail/dedup"
	"sluice/mail/wire"
)

// A recipient who has a message is named again when its sender retries (retry.go). If his server refuses him
// by then, the sender would report a failure for a delivered message. But at RCPT the message is not known. So
// it is remembered who has been served by a sender, and the server's refusal of such a recipient is put off: he
// is accepted, and gets that reply to the end of data if the message turns out to be another.

// servedVersion is the whole text of a servedNote.
const servedVersion = "1"

func writeServed(struct{}) string { return servedVersion }

func readServed(text string) (struct{}, error) {
	if text != servedVersion {
		return struct{}{}, errors.New("a note of another version")
	}
	return struct{}{}, nil
}

// A senderKey is what is known of a message at RCPT, and the network for which notes about it count.
type senderKey struct {
	tenant, net string
	from        wire.Path
}

func (tx *transaction) senderKey() senderKey {
	if tx.session.relay != nil { // at RCPT the tenant may not be known yet
		return senderKey{outgoingNotes, tx.session.net, tx.mail.From}
	}
	return senderKey{tx.tenant, tx.session.net, tx.mail.From}
}

func (s *Server) servedSubject(k senderKey, to wire.Path) Subject {
	return s.subject(k.tenant, "", dedup.Sender(k.from), []wire.Path{to}, anySize, contentHash{})
}

// rememberServed remembers that a recipient has a message that its sender may send again. The note is never
// deleted, as it may stand for several messages.
func (s *Server) rememberServed(k senderKey, to wire.Path, life time.Duration) {
	s.served.rememberFor(s.servedSubject(k, to), k.net, struct{}{}, life)
}

// putOffRefusals accepts those of the recipients whom the server has just refused, but who may have the message.
func (tx *transaction) putOffRefusals(asks []*ask, replies []wire.Reply) {
	s := tx.session.server
	if !slices.ContainsFunc(replies, isRefusal) || !s.served.isUsed() {
		return
	}
	var wanted []noteKey
	for i, a := range asks {
		if isRefusal(replies[i]) {
			wanted = append(wanted, noteKey{s.served.kind, s.servedSubject(tx.senderKey(), a.To)})
		}
	}
	var notes prefetched
	if remote := s.remoteNotes(); remote != nil {
		notes = prefetch(remote, wanted)
	}
	for i, a := range asks {
		if !isRefusal(replies[i]) {
			continue
		}
		if _, served := s.served.lookupIn(notes, wanted[0].subject); served {
			a.refusal, replies[i] = replies[i], wire.ReplyMayWait
		}
		wanted = wanted[1:]
	}
}

// isRefusal reports whether r is a 4xx or 5xx, other than a request to name the recipient in another transaction.
func isRefusal(r wire.Reply) bool {
	return r.Class() > 3 && r.Enhanced != wire.ReplySeparately.Enhanced
}

// countRefused returns the number of recipients whose refusal was put off.
func (tx *transaction) countRefused() (n int) {
	for i := range tx.to {
		if tx.to[i].refusal.Code != 0 {
			n++
		}
	}
	return n
}

// withholdRefused is for a message that has outgrown its window. It reports false if it can flow, as no
// recipient's refusal was put off. Otherwise it is only read, or these recipients come alone next time.
func (tx *transaction) withholdRefused() bool {
	switch n := tx.countRefused(); n {
	case 0:
		return false
	case len(tx.to):
		tx.withhold()
	default:
		tx.split("data", func(i int) turn {
			if tx.to[i].refusal.Code != 0 {
				return isRefusedByServer
			}
			return getsIt
		})
	}
	return true
}

// applyRefusals makes each refusal that was put off the outcome of its recipient, unless he has the message. It
// reports whether that has left nobody to deliver to.
func (tx *transaction) applyRefusals() bool {
	if tx.countRefused() == 0 {
		return false
	}
	outcomes := tx.message.outcomes
	for i := range tx.to {
		if r := tx.to[i].refusal; r.Code != 0 && outcomes[i].reply.Code == 0 {
			outcomes[i] = tx.outcomeOf(&group{route: tx.route, dest: tx.dest}, r).from(tx.to[i].server)
		}
	}
	return !slices.ContainsFunc(outcomes, func(o outcome) bool { return o.reply.Code == 0 })
}
