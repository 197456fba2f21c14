package persist

import (
	"testing"

	"sluice/cluster"
	"sluice/cluster/numbering"
)

// twoShards is a memory whose registers can get lost in two parts.
type twoShards struct{ *cluster.Peer }

func (twoShards) Spread(key [16]byte) [][16]byte {
	other := key
	other[8]++
	return [][16]byte{key, other}
}

// The values of an emptied shard must not count as removed, whichever shard it is.
func TestMarksCoverEachShard(t *testing.T) {
	memory := twoShards{cluster.New(cluster.Config{})}
	m := newMarks(memory)
	for shard := range 2 {
		if m.leave(); !m.intact(t.Context()) {
			t.Fatal("a new mark is not intact")
		}
		memory.Put(numbering.KeptRegister, m.keys()[shard], nil, 0)
		if m.intact(t.Context()) {
			t.Errorf("the loss of shard %d is not noticed", shard)
		}
	}
}
