package stream

import (
	"math/rand/v2"
	"slices"

	"sluice/internal/mail/dedup"
	"sluice/stream/wire"
)

// One reply cannot say that some recipients get a message and others do not. In that case nobody
// gets it, and the sender is told 451. For the next attempts it is remembered which recipients
// have to wait: they get 452 to RCPT until it is their turn. So each kind of recipient comes
// alone, in whatever order the sender names them:
//
//	kind      waits for          next attempt          the one after
//	gets it   nobody             250, delivered
//	refused   those above        452                   5xx: a bounce for them alone
//	deferred  those above        452                   452, then 451 as often as it takes
//
// A note is found by the reverse-path without its tags, the recipient and the declared size, which
// is all that is known of the message at RCPT. The size keeps two messages to the same people from
// using up each other's turns. As some senders declare another size each time, the latest note for
// any size counts if there is none for this one. The sender's network is left out, as large senders
// retry from others. A wrong note costs an attempt, never a message.

// A turn says when a kind of recipient comes: those with the lowest number come first.
type turn int

const (
	getsIt turn = 0 // and the following numbers, if those who get it cannot come together
	// The other turns begin above any number of recipients that a transaction may have.
	isRefused turn = 1<<20 + iota
	// Recipients refused by policy come before those refused by the server, as the server is
	// not asked about them.
	isRefusedByServer
	isDeferred
)

// turnOf has the turn for each class of a server's reply about a recipient.
var turnOf = [...]turn{2: getsIt, 4: isDeferred, 5: isRefusedByServer}

// turnOfReply has the turn for each class of the reply that policy decided for a recipient.
var turnOfReply = [...]turn{2: getsIt, 4: isDeferred, 5: isRefused}

// A wait is the note about a recipient who has to come again at a later attempt.
type wait struct {
	turn turn
	left int // attempts at which the recipient is told to come later
	most int // the largest number of them that could have been chosen
	// hold is the beginning of the key of a message that is held for the recipient, else empty.
	// Once the message is released, the recipient no longer waits.
	hold string
}

// maxWaits is the largest number of attempts at which a recipient lets others go first: 8. Several
// recipients who are deferred for days take turns in delaying the rest, and more than 8 of them
// are unlikely.
const maxWaits = 8

// again returns the next wait, for the turn t and a random number of attempts: not below least, and
// at most one more than was possible last time. With a fixed number, messages that are retried at
// the same times could use up each other's turns for ever. With a number from the lower half, two
// recipients who are deferred for days could take turns and leave none to a third.
func (w wait) again(t turn, least int) wait {
	if least == 0 {
		return wait{t, 0, w.most, w.hold}
	}
	most := max(least, min(w.most+1, maxWaits))
	least = max(least, (most+1)/2)
	return wait{t, least + rand.IntN(most-least+1), most, w.hold}
}

// split defers the message, so that its recipients come separately at the next attempts, in the
// order of their turns. turnFor returns the turn of the i-th recipient.
func (tx *transaction) split(stage string, turnFor func(i int) turn) {
	tx.noteTurns(turnFor)
	tx.refuseParted(stage)
}

// noteTurns remembers the recipients' turns. It reports whether there was room for all.
func (tx *transaction) noteTurns(turnFor func(i int) turn) bool {
	var present []turn
	for i := range tx.to {
		present = append(present, turnFor(i))
	}
	order := slices.Compact(slices.Sorted(slices.Values(present)))
	batch, all := tx.session.server.beginNotes(), true
	defer batch.end()
	for i, t := range present {
		to, m := &tx.to[i], tx.message
		to.wait.hold = ""
		if m.decided && m.judgements[i].d.Held && !to.heldAgain { // a void release must not end the wait
			to.wait.hold = m.label.hold
		}
		all = tx.setWait(batch, tx.tenant, to.To, to.wait.again(t, slices.Index(order, t))) && all
	}
	return all
}

// refuseParted defers a message whose recipients' turns are noted.
func (tx *transaction) refuseParted(stage string) {
	tx.session.server.shareNotes()
	tx.crowded = false
	tx.refuse(wire.ReplyParted, Deferred, stage, "smtp.split")
}

// takeTurns finds the recipients of a group who have to wait, and replies 452 to those whose
// turn has not come.
func (tx *transaction) takeTurns(asks []ask) {
	if !tx.session.server.turns.isUsed() {
		return
	}
	notes, batch := tx.prefetchTurns(asks), tx.session.server.beginNotes()
	defer batch.end()
	for i := range asks {
		a := &asks[i]
		if !a.open() {
			continue
		}
		w, known := tx.session.server.turns.lookupIn(notes, tx.turnSubject(a.tenant, a.To, tx.mail.Size))
		if !known {
			w, _ = tx.session.server.turns.lookupIn(notes, tx.turnSubject(a.tenant, a.To, anySize))
		}
		if w.hold != "" && tx.setup.Policy.Released(mailbox(a.given), w.hold) {
			w = wait{}
			tx.setWait(batch, a.tenant, a.To, w)
		}
		if a.wait = w; w.left > 0 {
			a.reply = wire.ReplySeparately
			w.left--
			tx.setWait(batch, a.tenant, a.To, w)
		}
	}
}

// later returns what the sender gets in place of r, a 452 to a recipient: r itself or a 451.
//
// QUIRK: if other recipients had another reply, Exim 4.96 sends the message to those with a 452
// next, on the same connection. But if the message is refused for the accepted recipients, Exim
// takes that as the reply for all, and bounces the message for those with the 452 as well. So no
// 5xx follows such a 452: the message is deferred. At the next attempt it is known who is
// refused, and the others are told 451, which means the same to every sender.
func (tx *transaction) later(r wire.Reply) wire.Reply {
	switch {
	case tx.turn >= isRefused:
		r.Code = 451
	case slices.ContainsFunc(tx.asked, func(r RecordRecipient) bool { return r.Code/100 != 4 }):
		tx.pending = true
	}
	return r
}

// refuseApart reports whether r is a 5xx that Exim would take as the reply for pending
// recipients, and if so, defers the message instead. t is the turn of the refused recipients.
func (tx *transaction) refuseApart(r wire.Reply, t turn, stage string) bool {
	if r.Class() != 5 || !tx.pending || tx.turn >= isRefused {
		return false
	}
	tx.split(stage, func(int) turn { return t })
	return true
}

// noRecipients returns the reply to data without an accepted recipient. Exim takes it as the
// reply for all recipients who were told 452.
func (tx *transaction) noRecipients() wire.Reply {
	if slices.ContainsFunc(tx.asked, func(r RecordRecipient) bool { return r.Code/100 == 4 }) {
		return wire.ReplyNobodyYet
	}
	return wire.ReplySequence
}

// endTurns ends the turn of the transaction's recipients. class is that of the reply to the end
// of data. After a 2xx or 5xx they no longer wait. Deferred recipients let those who had to come
// separately go first the next time, and for more attempts each time: they may be deferred for
// days.
func (tx *transaction) endTurns(class int) {
	batch := tx.session.server.beginNotes()
	defer batch.end()
	for i := range tx.to {
		switch to := &tx.to[i]; {
		case class == 4 && tx.crowded:
			t := to.wait.turn
			if t >= isRefused && rand.IntN(2) == 0 {
				// Another message to this recipient may be refused, and take turns from this one.
				// Chance decides, so that neither always comes first.
				t = isDeferred
			}
			tx.setWait(batch, tx.tenant, to.To, to.wait.again(t, 1))
		case to.wait != (wait{}) && (class == 2 || class == 5):
			tx.setWait(batch, tx.tenant, to.To, wait{})
		}
	}
}

// setWait stores w for a recipient of this message, or deletes the stored wait if w is zero.
// It reports false if there is no room.
func (tx *transaction) setWait(batch *noteBatch, tenant string, to wire.Path, w wait) bool {
	turns, net, stored := &tx.session.server.turns, tx.session.net, true
	for _, size := range [...]int64{tx.mail.Size, anySize} {
		if subject := tx.turnSubject(tenant, to, size); w != (wait{}) {
			stored = turns.rememberIn(batch, subject, net, w, retryLife) && stored
		} else {
			turns.forgetIn(batch, subject)
		}
	}
	return stored
}

// anySize stands for any declared size, or for none.
const anySize = -1

// turnSubject returns the Subject under which the turn of a recipient is remembered, for this
// sender and a size. The size in it is negative, so that it cannot equal the Subject of a message.
func (tx *transaction) turnSubject(tenant string, to wire.Path, size int64) Subject {
	if tx.session.relay != nil { // at RCPT the tenant may not be known yet
		tenant = outgoingNotes
	}
	return tx.session.server.subject(tenant, "", dedup.Sender(tx.mail.From), []wire.Path{to}, anySize-1-size, contentHash{})
}
