package stream

import (
	"sluice/internal/conn"
	"sluice/mail/wire"
)

// An outgoing message is held whole: the signature on top needs all of the body, and a stranger's
// server may keep what it got without the end of data. The window has the content with CRLF line ends
// and without stuffed dots, whether it came by DATA or by BDAT.
//
// Its declared size is reserved before the first recipient is accepted, so that half-read messages
// cannot starve each other. A message that is larger gets more room as long as there is some.

// outgoingShare divides Limits.Memory: outgoing mail may use one half, so that incoming mail flows.
const outgoingShare = 2

// largestOutgoing returns the size limit for outgoing mail: a larger message would never find room.
func (l *Limits) largestOutgoing() int64 {
	return max(min(l.MaxMessage, (l.Memory/outgoingShare/conn.ChunkSize-1)*conn.ChunkSize), 1)
}

// reserveOutgoing reserves n octets for outgoing mail, or reports false if there is no room for them.
func (b *budget) reserveOutgoing(n int64) bool {
	limit := b.limit.Load()
	for {
		used := b.outgoing.Load()
		if used+n > limit/outgoingShare {
			return false
		}
		if b.outgoing.CompareAndSwap(used, used+n) {
			break
		}
	}
	if b.used.Add(n) > limit {
		b.freeOutgoing(n)
		return false
	}
	return true
}

func (b *budget) freeOutgoing(n int64) {
	b.used.Add(-n)
	b.outgoing.Add(-n)
}

// addRoom reserves n more octets for the message, and reports whether there was room.
func (tx *transaction) addRoom(n int64) bool {
	if !tx.session.server.budget.reserveOutgoing(n) {
		return false
	}
	tx.out.room.limit.Add(n)
	return true
}

// freeRoom releases what is reserved for the message, except what its window uses.
func (tx *transaction) freeRoom() {
	room := &tx.out.room
	used := room.used.Load()
	tx.session.server.budget.freeOutgoing(room.limit.Swap(used) - used)
}

// reserveDeclared reserves the declared size if that has not been done, and reports whether the
// message has its room.
func (tx *transaction) reserveDeclared() bool {
	return tx.out.room.limit.Load() > 0 || tx.addRoom((max(tx.mail.Size, 0)/conn.ChunkSize+1)*conn.ChunkSize)
}

// takeWhole passes content to the modules, and holds it.
func (tx *transaction) takeWhole(pieces [][]byte) {
	m := tx.message
	bare := (m.framer.Faults | m.liner.Faults).Bare()
	if bare {
		tx.bareNewline()
	}
	for _, p := range pieces {
		if bare {
			m.scratch = wire.Normalise(m.scratch[:0], p)
			p = m.scratch
		}
		if tx.awaitsField() && m.state == holding {
			p = tx.takeUnproven(p, false)
		}
		tx.holdWhole(tx.out.secrets.pass(p))
	}
}

// holdWhole is takeWhole for normalised content of a client that has given all proofs.
func (tx *transaction) holdWhole(p []byte) {
	m, o := tx.message, tx.out
	tx.scan([][]byte{p})
	m.header.scan(p)
	for m.state == holding {
		p = p[m.window.add(p):]
		if len(p) == 0 {
			break
		}
		if !tx.addRoom(conn.ChunkSize) {
			tx.refuse(wire.ReplyMemory, Deferred, "data", "")
		}
	}
	switch {
	case m.state == draining: // the client may take long to send the rest
		m.window.flushed()
		tx.freeRoom()
	case !o.overflowed && m.window.size > tx.windowSize():
		o.overflowed = true
		tx.run.Overflow() // engines need not hold a second copy
	}
}

// endContent takes the end of the content. It adds the last line end if BDAT has brought none, as a
// signature must cover what every server gets.
func (outward) endContent(tx *transaction) {
	m := tx.message
	if tx.awaitsField() && m.state == holding {
		tx.holdWhole(tx.out.secrets.pass(tx.takeUnproven(nil, true)))
	}
	if rest := tx.out.secrets.flush(); len(rest) > 0 {
		tx.holdWhole(rest)
	}
	if n := len(m.window.held); n > 0 && m.state == holding {
		if last := m.window.held[n-1]; last[len(last)-1] != '\n' {
			tx.holdWhole([]byte("\r\n"))
		}
	}
}
