package cluster

import (
	"encoding/binary"
	"time"
)

// writeSize is about the size of one write: 256 KiB. New changes wait for that, and for what TCP has buffered.
const writeSize = 256 << 10

// A writer sends a stream's frames. It remembers its position in the ring and in a snapshot, as
// both take more than one write.
type writer struct {
	*stream
	flowing bool
	place   cursor  // in the ring; valid while flowing
	pieces  []piece // the rest of a snapshot
	have    []byte  // the last records of the snapshot: see progress
}

// write sends frames until the stream ends, and a BEAT every 5 s.
func (s *stream) write() {
	if s.dialed != "" { // nothing may come before our HELLO, which waits for theirs: see stream.hello
		select {
		case <-s.outbox.wake:
		case <-s.outbox.ended:
			return
		}
	}
	w := writer{stream: s}
	beat := time.NewTicker(beatEvery)
	defer beat.Stop()
	var b []byte
	for {
		if cap(b) > keptBuffer && len(w.pieces) == 0 {
			b = nil
		}
		b = w.fill(b[:0])
		if len(b) == 0 {
			select {
			case <-s.outbox.wake:
				continue
			case <-s.outbox.ended:
				return
			case <-beat.C:
				b = appendFrame(b, beatFrame, 0, nil)
			}
		}
		_ = s.conn.SetWriteDeadline(time.Now().Add(streamTimeout)) // if this fails, so does Write
		if _, err := s.conn.Write(b); err != nil {
			s.conn.Close() // so the reader fails and ends the stream
			return
		}
	}
}

// fill appends the frames of the next write: those that are due, new changes, one piece of a
// message, and one piece of a snapshot. It appends nothing if there is nothing to send.
func (w *writer) fill(b []byte) []byte {
	p := w.peer
	d, letter, ok := w.outbox.next()
	if d.hello {
		b = appendFrame(b, helloFrame, 0, func(b []byte) []byte { return appendHello(b, p.name, p.ring.lastNumber(), p.card()) })
	}
	if d.ack {
		b = appendNumber(b, ackFrame, d.applied)
	}
	if d.have {
		b = appendFrame(b, haveFrame, 0, func(b []byte) []byte { return p.nodes.have(b, true) })
	}
	if d.ask {
		b = appendFrame(b, askFrame, 0, nil)
	}
	if d.begin && !w.flowing {
		w.flowing = true
		b = w.seek(b, d.has)
	}
	if d.snapshot {
		p.pending.flush()
		w.have = p.nodes.have(nil, false)
		w.pieces = p.tables.pieces()
	}
	b = w.changes(b)
	if ok {
		b = letter.encode(b)
	}
	return w.snapshot(b)
}

// seek moves to the change after the n-th. If that change has left the ring, seek appends a GAP.
func (w *writer) seek(b []byte, n uint64) []byte {
	var missing uint64
	w.place, missing = w.peer.ring.after(n, w.peer.clock.moment())
	if missing > 0 {
		b = appendNumber(b, gapFrame, missing)
	}
	return b
}

func (w *writer) changes(b []byte) []byte {
	for w.flowing && len(b) < writeSize {
		next, behind, ok := w.peer.ring.read(w.place)
		if !ok {
			b = w.seek(b, w.place.next-1)
			continue
		}
		w.place = behind
		if len(next.records) == 0 {
			break
		}
		b = appendFrame(b, pushFrame, 0, func(b []byte) []byte {
			b = binary.BigEndian.AppendUint64(b, next.first)
			b = binary.BigEndian.AppendUint32(b, next.waited(w.peer.clock.moment()))
			return append(b, next.records...)
		})
	}
	return b
}

// snapshot appends the next piece of a snapshot, and skips empty pieces.
func (w *writer) snapshot(b []byte) []byte {
	for start := len(b); len(w.pieces) > 0 && len(b) == start; {
		next := w.pieces[0]
		w.pieces = w.pieces[1:]
		last := len(w.pieces) == 0
		flags := byte(0)
		if last {
			flags = lastFlag
		}
		b = appendFrame(b, snapFrame, flags, func(b []byte) []byte {
			b = next.table.dump(b, next.shard, w.peer.clock.moment())
			if last {
				b = append(b, w.have...)
			}
			return b
		})
		if len(b) == start+headerLen && !last {
			b = b[:start]
		}
	}
	return b
}
