package quarantine

import (
	"cmp"
	"context"
	"encoding/binary"
	"slices"
	"time"

	"sluice/cluster/numbering"
)

// While there is room, digests are also recorded in a register for each mailbox. With Redis and no store, that is the only
// record that outlasts all pods.

// toldRegister is the kind of the cluster registers that store what earlier digests have listed.
const toldRegister = numbering.ToldRegister

// maxTold is the largest number of keys in a told: 120, in 484 bytes. They are those of the newest
// messages; older ones are recognised by their time. Such a message is listed again only if all
// pods have forgotten its first attempt while its sender still tries.
const maxTold = 120

// defaultRegisters is what Config.Registers means if it is zero: 4,096. With the default memory, the
// cluster begins to refuse registers of one kind at about this number.
const defaultRegisters = 4096

// hasRegistersFor reports whether so many mailboxes can have a register each. If not, none gets one.
func (d *Desk) hasRegistersFor(mailboxes int) bool {
	return mailboxes <= cmp.Or(d.Registers, defaultRegisters)
}

// A told records what earlier digests listed for a mailbox: every message that arrived by the time
// until, and those in keys, which has the first half of each message's Held.key.
type told struct {
	until time.Time
	keys  []uint32
}

// told returns what the register says of the mailbox of g. If there is none, it assumes all messages up
// to the last digest before both the pods' memory and the logbook begin. The latter begins at since.
// If the register cannot be read, it returns the error and goes by the logbook's beginning alone.
func (d *Desk) told(ctx context.Context, g *digest, since time.Time) (t told, err error) {
	b, ok, err := d.Pods.Lookup(ctx, toldRegister, d.toldKey(g.mailbox))
	if !ok || len(b) < 4 {
		if begins := d.Now().Add(-d.Pods.Remembers()); begins.Before(since) && err == nil {
			since = begins
		}
		return told{until: g.plan.last(since)}, err
	}
	t.until = time.Unix(int64(binary.BigEndian.Uint32(b))*60, 0)
	for b = b[4:]; len(b) >= 4; b = b[4:] {
		t.keys = append(t.keys, binary.BigEndian.Uint32(b))
	}
	return t, nil
}

// has reports whether an earlier digest has listed a message. For one in the vault only the logbook counts,
// as until may be a guess.
func (t *told) has(h *Held) bool {
	return h.entry == nil && (!h.Time.After(t.until) || slices.Contains(t.keys, uint32(h.key()>>32)))
}

// tell records that a digest has listed its messages. before is the result of told. The time
// moves on only if the keys do not fit, and never after a search that was not whole: it would cover
// messages that were not listed.
func (d *Desk) tell(g *digest, before told, whole bool) {
	until := before.until
	if whole && len(g.held)+len(before.keys) > maxTold {
		until = g.due
	}
	b := binary.BigEndian.AppendUint32(nil, uint32(max(until.Unix(), 0)/60))
	for i := range g.held {
		b = binary.BigEndian.AppendUint32(b, uint32(g.held[i].key()>>32))
	}
	for _, k := range before.keys {
		b = binary.BigEndian.AppendUint32(b, k)
	}
	d.Pods.Put(toldRegister, d.toldKey(g.mailbox), b[:min(len(b), 4+4*maxTold)], listed)
}

// toldKey returns the register's key, a hash that does not reveal the mailbox.
func (d *Desk) toldKey(mailbox string) [16]byte {
	sum := d.Keys.Hash("told", mailbox)
	return [16]byte(sum[:16])
}
