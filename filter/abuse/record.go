package abuse

import (
	"encoding/binary"
	"math"
	"slices"
	"time"
)

// A sender's register has his suspension, or says that it was ended. Its value is sealed:
//
//	version u8, reason u8, watched u8, since i64 (ms since 1970), count u32, of u32, length of tenant u16, tenant, address
//
// A record of another version is skipped.

const (
	recordVersion = 1
	recordHead    = 3 + 8 + 4 + 4 + 2
	// sealPurpose is the purpose of the records' seals and of the hashes that are their keys.
	sealPurpose = "outgoing suspension"
)

// ended is the Reason in the record of a suspension that was ended.
const ended = "ended"

// reasons has each Reason at its number in a record.
var reasons = []string{ended, Unknown, Refused}

func (s *Suspension) appendRecord(b []byte) []byte {
	b = append(b, recordVersion, byte(slices.Index(reasons, s.Reason)), 0)
	if s.Watched {
		b[len(b)-1] = 1
	}
	b = binary.BigEndian.AppendUint64(b, uint64(s.Since.UnixMilli()))
	b = binary.BigEndian.AppendUint32(b, uint32(min(s.Count, math.MaxInt32)))
	b = binary.BigEndian.AppendUint32(b, uint32(min(s.Of, math.MaxInt32)))
	b = binary.BigEndian.AppendUint16(b, uint16(len(s.Tenant)))
	return append(append(b, s.Tenant...), s.Address...)
}

func parseRecord(b []byte) (s Suspension, ok bool) {
	if len(b) < recordHead || b[0] != recordVersion || int(b[1]) >= len(reasons) {
		return s, false
	}
	address := recordHead + int(binary.BigEndian.Uint16(b[recordHead-2:]))
	if address >= len(b) {
		return s, false
	}
	return Suspension{
		Reason: reasons[b[1]], Watched: b[2] != 0, Since: time.UnixMilli(int64(binary.BigEndian.Uint64(b[3:]))).UTC(),
		Count: int(binary.BigEndian.Uint32(b[11:]) & math.MaxInt32), Of: int(binary.BigEndian.Uint32(b[15:]) & math.MaxInt32),
		Tenant: string(b[recordHead:address]), Address: string(b[address:]),
	}, true
}
