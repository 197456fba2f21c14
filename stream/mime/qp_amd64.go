//go:build !purego

package mime

import "golang.org/x/sys/cpu"

func decodeUsualLines(dst, src []byte) (read, wrote int) {
	if !hasAVX2 {
		return decodeLinesPortably(dst, src)
	}
	return decodeLinesAVX2(dst, src[:min(len(src), len(dst))], &keptOctets) // no line grows
}

var hasAVX2 = cpu.X86.HasAVX2 && cpu.X86.HasBMI1 && cpu.X86.HasBMI2 && cpu.X86.HasPOPCNT

// decodeLinesAVX2 is decodeLinesPortably for 32 octets at a time. It replaces each "=" by the value of the
// next two octets, and then leaves out those and the soft breaks. dst must be as long as src.
//
//go:noescape
func decodeLinesAVX2(dst, src []byte, kept *[256][8]byte) (read, wrote int)

// keptOctets has the indexes of the bits that are set in each octet.
var keptOctets = func() (t [256][8]byte) {
	for mask := range t {
		indexes := t[mask][:0]
		for i := range byte(8) {
			if mask>>i&1 != 0 {
				indexes = append(indexes, i)
			}
		}
	}
	return t
}()
