package attachment

import (
	"slices"

	"sluice/filter"
	"sluice/mail/unpack"
)

// The signature of a disc image is at 32 KiB, after the octets that are known when a part is
// opened: it is one octet into the 17th sector of 2,048 octets (ECMA-119 section 7.1.1, ECMA-167
// section 2/8.3.1).
const (
	discMarkAt   = 16*2048 + 1
	discMarkSize = 5
)

// discMarks has the type of image for each signature.
var discMarks = map[[discMarkSize]byte]unpack.Type{
	{'C', 'D', '0', '0', '1'}: unpack.TypeISO,
	{'B', 'E', 'A', '0', '1'}: unpack.TypeUDF,
}

// A disc is an open part, which may be a disc image.
type disc struct {
	part *filter.Part
	read int64 // octets read so far
	mark [discMarkSize]byte
}

type discs []disc

func (d discs) find(p *filter.Part) int {
	return slices.IndexFunc(d, func(one disc) bool { return one.part == p })
}

// read reads the next octets of p. It returns the type of disc image that they show, or "".
func (d discs) read(p *filter.Part, b []byte) unpack.Type {
	i := d.find(p)
	if i < 0 {
		return ""
	}
	one := &d[i]
	start := one.read
	one.read += int64(len(b))
	if one.read <= discMarkAt || start >= discMarkAt+discMarkSize {
		return ""
	}
	from := max(0, discMarkAt-start) // in b
	copy(one.mark[start+from-discMarkAt:], b[from:])
	if one.read < discMarkAt+discMarkSize {
		return ""
	}
	return discMarks[one.mark]
}
