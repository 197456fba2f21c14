package cluster

import "time"

// tables holds all entries that a pod has. Each kind has its own table, so that a flood of one
// kind evicts nothing of another.
type tables struct {
	greylist   greylist
	known      knownTable
	reputation reputation
	registers  *registers
	labels     labels
	byKind     map[kind]replicated
	changes    changeCounts
}

// A replicated table is exchanged with other pods.
type replicated interface {
	// merge merges the body of a record. An error is a protocolError.
	merge(body []byte, a arrival) error
	// dump appends the records of all entries of a shard.
	dump(b []byte, shard int, now moment) []byte
	// len returns the number of shards.
	len() int
	// fill returns the part of the table that is in use, from 0 to 1.
	fill(now moment) float64
	// count returns the number of entries.
	count(now moment) int
}

// newTables returns empty tables that grow to 57/64 of memory, in bytes. The rest is for
// reports, the ring and buffers.
func newTables(memory int) *tables {
	part := memory / 16
	t := &tables{
		greylist:   greylist{newTable[subject, firstSeen](4 * part)},
		known:      knownTable{newTable[subject, known](2 * part)},
		reputation: reputation{newTable[subject, counts](3 * part)},
		registers:  newRegisters(4 * part),
		labels:     labels{newTable[subject, label](part)},
	}
	t.byKind = map[kind]replicated{
		greylistKind:   t.greylist,
		knownKind:      t.known,
		reputationKind: t.reputation,
		registerKind:   t.registers,
		labelKind:      t.labels,
	}
	return t
}

// merge merges the first record of b, and returns the rest. It skips kinds that it does not
// know.
func (t *tables) merge(b []byte, a arrival) (rest []byte, err error) {
	k, body, rest, err := cutRecord(b)
	if err != nil {
		return nil, err
	}
	if table, ok := t.byKind[k]; ok {
		err = table.merge(body, a)
		if !a.snapshot {
			t.changes.add(k, body)
		}
	}
	return rest, err
}

// Fill returns how full the memory for each kind of entries is, from 0 to 1: greylist, known,
// reputation, register, report and label.
func (p *Peer) Fill() map[string]float64 {
	reports := p.tables.registers.reports
	full := map[string]float64{"report": min(float64(reports.count(p.clock.moment()))/float64(reports.room), 1)}
	for k, table := range p.tables.byKind {
		full[k.String()] = table.fill(p.clock.moment())
	}
	return full
}

// Refusals returns how long ago an entry last found no room on this pod, for greylist and register, if one ever did.
// The other kinds forget old entries instead.
func (p *Peer) Refusals() map[string]time.Duration {
	ago := map[string]time.Duration{}
	for k, at := range map[kind]uint32{greylistKind: p.tables.greylist.refusedAt.Load(), registerKind: p.tables.registers.refusedAt.Load()} {
		if at != 0 {
			ago[k.String()] = p.clock.moment().since(moment(at))
		}
	}
	return ago
}

// Entries returns the number of entries of each kind, by the names that Fill uses, with those of
// reports among the registers. It returns nil if they are in Redis and cannot be counted.
func (p *Peer) Entries() map[string]int {
	count, all := map[kind]int{}, map[string]int{}
	if p.engine != nil {
		var ok bool
		if count, ok = engineOf(p).entries(); !ok {
			return nil
		}
	}
	for k, table := range p.tables.byKind {
		all[k.String()] = count[k] + table.count(p.clock.moment())
	}
	return all
}

// A piece is one shard of one table. A snapshot has a frame for each piece.
type piece struct {
	table replicated
	shard int
}

func (t *tables) pieces() []piece {
	var all []piece
	for _, table := range t.byKind {
		for shard := range table.len() {
			all = append(all, piece{table, shard})
		}
	}
	return all
}
