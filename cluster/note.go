package cluster

import "sluice/cluster/numbering"

// Notes are the registers in which package stream keeps what a message's next attempt needs. Most are
// deleted within minutes, but would live for a day. So a deleted note does not stay among the registers,
// where it would take the room of a value, but goes to a table of its own with slots of 28 bytes.
//
// When that table is full, the deletion that would expire first is forgotten. The note can then come
// back from a pod that has missed its deletion.

// lastNote is the highest kind of notes: 15.
const lastNote = 15

// A deletion is a note that was deleted.
type deletion struct {
	until   moment
	version uint32
}

// priority implements entry.
func (d deletion) priority(now moment) uint32 { return uint32(max(d.until, now) - now) }

func (d deletion) register() register { return register{until: d.until, version: d.version} }

// update is table.update, but keeps deleted notes in t.deletions. If there is no room for a note,
// it calls change all the same: a deletion needs none.
func (t *registers) update(now moment, key registerKey, change func(r *register)) bool {
	if key.kind == numbering.VoteRegister {
		return t.reports.update(now, key.key, change)
	}
	if key.kind > lastNote {
		return t.table.update(now, key, change)
	}
	room := t.table.update(now, key, func(r *register) {
		if wasDeleted := t.changeNote(now, key, r, change); r.length == 0 {
			*r = register{}
		} else if wasDeleted {
			t.deletions.update(now, key, func(d *deletion) { *d = deletion{} })
		}
	})
	if room {
		return true
	}
	var r register
	t.changeNote(now, key, &r, change)
	return r.length == 0
}

// changeNote changes the note r or, if r is zero, its deletion. It stores the result only if that is a deletion.
func (t *registers) changeNote(now moment, key registerKey, r *register, change func(r *register)) (wasDeleted bool) {
	old, wasDeleted := t.deletions.get(now, key)
	if wasDeleted && r.until == 0 {
		*r = old.register()
	}
	change(r)
	if r.length == 0 {
		t.deletions.update(now, key, func(d *deletion) { *d = deletion{r.until, r.version} })
	}
	return wasDeleted
}

// dumpDeletions appends the records of the deleted notes that are sent with a shard of the registers.
func (t *registers) dumpDeletions(b []byte, shard int, now moment) []byte {
	for i := shard; i < t.deletions.len(); i += t.table.len() {
		t.deletions.each(i, now, func(key registerKey, d *deletion) {
			r := d.register()
			b = encodeRegister(b, key, &r, now)
		})
	}
	return b
}

// findFirstVersion returns the lowest version that a write of a kind may have. A deletion that is
// forgotten here may be left on another pod, and must lose against a new note. So the versions of notes
// and reports follow the clock, up to the year 2105. A wrong clock matters only in that case.
func (p *Peer) findFirstVersion(kind byte) uint32 {
	if kind > lastNote && kind != numbering.VoteRegister {
		return 1
	}
	return uint32(min(max(p.clock.now().Unix(), 1), 1<<32-1<<24))
}
