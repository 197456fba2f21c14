package stream

import (
	"cmp"
	"math/rand/v2"
	"slices"

	"sluice/mail/dedup"
	"sluice/mail/wire"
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
// retry from others. The note of a message with another size costs one attempt, and no note ever
// costs a message.
//
// Only the end of a transaction gives out turns (endTurns), as only then is the whole message known.
// RCPT counts them down.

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

// hasReleased is the turn of those who have released a message that is larger than its window. Their copy has
// a header of its own, so an attempt together with others would serve nobody.
const hasReleased turn = -1

// turnOf has the turn for each class of a server's reply about a recipient.
var turnOf = [...]turn{2: getsIt, 4: isDeferred, 5: isRefusedByServer}

// turnOfReply has the turn for each class of the reply that policy decided for a recipient.
var turnOfReply = [...]turn{2: getsIt, 4: isDeferred, 5: isRefused}

// A wait is the note about a recipient who has to come again at a later attempt.
type wait struct {
	turn turn
	left int // attempts at which the recipient is told to come later
	most int // the largest number of them that could have been chosen
	// hold is the key of the held message whose release ends the wait, else empty. Pods up to 0.9.0
	// write only its beginning.
	hold string
	// binds means that whoever borrows this wait has to sit it out. Otherwise he is excused after one attempt, by an
	// empty note for his size. But another message may come with that size, and so escape its own wait. So the wait
	// that follows an excuse binds, or two messages with changing sizes could keep each other back for ever.
	binds bool
}

// A waitSource says which note a recipient's wait was read from.
type waitSource uint8

const (
	noNote       waitSource = iota
	ownNote                 // the one for the declared size
	borrowedNote            // the latest for any size, which may be about another message
)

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
		return wait{t, 0, w.most, w.hold, w.binds}
	}
	most := max(least, min(w.most+1, maxWaits))
	least = max(least, (most+1)/2)
	return wait{t, least + rand.IntN(most-least+1), most, w.hold, w.binds}
}

// split defers the message, so that its recipients come separately at the next attempts, in the
// order of their turns. turnFor returns the turn of the i-th recipient.
func (tx *transaction) split(stage string, turnFor func(i int) turn) {
	tx.ended.turns = make([]turn, len(tx.to))
	for i := range tx.to {
		tx.ended.turns[i] = turnFor(i)
	}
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
		if k := slices.IndexFunc(tx.noted, func(r recipient) bool { return r.To.Same(a.To) }); k >= 0 {
			a.wait, a.waitFrom = tx.noted[k].wait, tx.noted[k].waitFrom // all names of a mailbox come together
		} else {
			tx.countWait(notes, batch, a)
		}
		if a.wait.left > 0 {
			a.reply = wire.ReplySeparately
		}
	}
}

// countWait sets a recipient's wait, and counts this attempt in its notes.
func (tx *transaction) countWait(notes prefetched, batch *noteBatch, a *ask) {
	a.wait, a.waitFrom = tx.findWait(notes, a)
	if a.waitFrom == noNote {
		return
	}
	if a.wait.hold != "" && tx.setup.Policy.Released(mailbox(a.given), a.wait.hold) {
		a.wait = wait{}
		if tx.mail.Size > max(tx.setup.Lookahead, 0) {
			a.wait.turn = hasReleased
		}
	}
	if a.wait.left > 0 || a.waitFrom == borrowedNote {
		latest := a.wait
		latest.left = max(0, latest.left-1)
		own := latest
		if a.waitFrom == borrowedNote && !latest.binds {
			own = wait{}
		}
		tx.setWait(batch, a.tenant, a.To, own, latest)
	}
	tx.noted = append(tx.noted, a.recipient)
}

// findWait returns what is noted about a recipient of this sender.
func (tx *transaction) findWait(notes prefetched, a *ask) (wait, waitSource) {
	turns := &tx.session.server.turns
	if w, known := turns.lookupIn(notes, tx.turnSubject(a.tenant, a.To, tx.mail.Size)); known {
		return w, ownNote
	}
	if w, known := turns.lookupIn(notes, tx.turnSubject(a.tenant, a.To, anySize)); known {
		return w, borrowedNote
	}
	return wait{}, noNote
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

// endTurns notes when the transaction's recipients come next. After a 2xx or 5xx they no longer wait.
// Deferred recipients let those who had to come separately go first the next time, and for more
// attempts each time: they may be deferred for days.
func (tx *transaction) endTurns() {
	s, class := tx.session, tx.ended.reply.Class()
	batch := s.server.beginNotes()
	defer batch.end()
	order := slices.Clone(tx.ended.turns)
	slices.Sort(order)
	order = slices.Compact(order)
	for i := range tx.to {
		switch to := &tx.to[i]; {
		case len(order) > 0:
			t := tx.ended.turns[i]
			tx.giveTurn(batch, i, t, slices.Index(order, t))
		case class == 4 && tx.crowded:
			t := to.wait.turn
			if t >= isRefused && rand.IntN(2) == 0 {
				// Another message to this recipient may be refused, and take turns from this one.
				// Chance decides, so that neither always comes first.
				t = isDeferred
			}
			tx.giveTurn(batch, i, t, 1)
		case tx.ended.verdict == Held && len(tx.to) > 1:
			// Whoever releases it comes before the others. The recipients of other messages need not come separately.
			w := wait{turn: isDeferred, hold: tx.findAwaitedKey(i)}
			s.server.turns.rememberIn(batch, tx.turnSubject(tx.tenant, to.To, tx.mail.Size), s.net, w, retryLife)
		case to.waitFrom != noNote && (class == 2 || class == 5):
			s.server.turns.forgetIn(batch, tx.turnSubject(tx.tenant, to.To, tx.mail.Size))
			s.server.turns.forgetIn(batch, tx.turnSubject(tx.tenant, to.To, anySize))
		}
	}
}

// giveTurn notes that the i-th recipient has the turn t, after at least so many attempts.
func (tx *transaction) giveTurn(batch *noteBatch, i int, t turn, least int) {
	to := &tx.to[i]
	if t == getsIt && least == 0 && to.waitFrom == noNote {
		return // no note says the same, and a circular has thousands of such recipients
	}
	latest := to.wait.again(t, least)
	latest.hold = cmp.Or(tx.findAwaitedKey(i), latest.hold) // an attempt may end before the message is known
	own := latest
	own.binds = false
	if wasExcused := to.waitFrom == ownNote && to.wait == (wait{}); wasExcused {
		latest.binds, latest.left = true, min(latest.left, 1)
	}
	tx.setWait(batch, tx.tenant, to.To, own, latest)
}

// notesPerWait is the number of notes that setWait writes.
const notesPerWait = 2

// setWait stores a recipient's wait for the declared size, and the latest for any size.
func (tx *transaction) setWait(batch *noteBatch, tenant string, to wire.Path, own, latest wait) {
	turns, net := &tx.session.server.turns, tx.session.net
	turns.rememberIn(batch, tx.turnSubject(tenant, to, tx.mail.Size), net, own, retryLife)
	if tx.mail.Size != anySize {
		turns.rememberIn(batch, tx.turnSubject(tenant, to, anySize), net, latest, retryLife)
	}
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
