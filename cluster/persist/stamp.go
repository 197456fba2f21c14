package persist

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"time"

	"sluice/cluster/numbering"
)

// StampEntry tells the pods with stores when a pod without any writes an entry of a list. Registers have no time, so
// a pod that starts could not tell a removal from a loss, and would restore the entry.
func StampEntry(m Memory, key [16]byte, value []byte) {
	stamp := max(time.Now().UnixMicro(), readStamp(m, stampKey)+1)
	writeStamp(m, stampKey, stamp)
	writeStamp(m, hashEntry(key, value), stamp)
}

// adoptStamped makes records of the registers that StampEntry has dated after their entries, and replaces those entries.
func (r *Registers) adoptStamped(entries map[id]*entry, registers map[id]held) {
	for id, e := range entries {
		h := registers[id]
		if id.kind != numbering.ListRegister || bytes.Equal(h.value, e.valueAt(time.Now())) {
			continue
		}
		if stamp := readStamp(r.config.Memory, hashEntry(id.key, h.value)); stamp > e.stamp {
			one := record{id: id, stamp: stamp, until: h.until.UnixMicro(), horizon: max(h.until.UnixMicro(), e.horizon), value: h.value}
			r.queue([]record{one})
			entries[id] = &entry{record: one}
		}
	}
}

// hashEntry returns the key of an entry's stamp. It includes the value, so that the stamp dates no other write.
func hashEntry(key [16]byte, value []byte) [16]byte {
	sum := sha256.Sum256(append(key[:], value...))
	return [16]byte(sum[:])
}

// readStamp returns 0 if there is none.
func readStamp(m Memory, key [16]byte) int64 {
	if b, _ := m.Get(numbering.KeptRegister, key); len(b) == 8 {
		return int64(binary.BigEndian.Uint64(b))
	}
	return 0
}

func writeStamp(m Memory, key [16]byte, stamp int64) {
	m.Put(numbering.KeptRegister, key, binary.BigEndian.AppendUint64(nil, uint64(stamp)), stampLife)
}
