package dedup

import (
	"encoding/binary"

	"github.com/zeebo/blake3"

	"sluice/mail/wire"
)

// A Sum is a BLAKE3 hash. It has no key, so it must not be stored or shared where it could be
// compared with a guess.
type Sum [32]byte

// Identify returns the sum that is equal for all attempts of a message, and differs for all other
// messages. header is a sum from ReadHeader or SumShown, or the hash of the header as it came. body
// is the hash of the body, or zero for those who cannot wait for its end.
func Identify(from wire.Path, header, body Sum) Sum {
	from = Sender(from)
	var space [384]byte // a path has at most 256 octets (RFC 5321 section 4.5.3.1.3)
	b := append(append(space[:0], header[:]...), body[:]...)
	b = binary.BigEndian.AppendUint32(b, uint32(len(from.Local())))
	return blake3.Sum256(append(append(b, from.Local()...), from.Domain()...))
}
