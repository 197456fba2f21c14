package wire

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

// Lines that are skipped hide no fault, dot or end of data, wherever in a step that is.
func TestUsualLinesHideNothing(t *testing.T) {
	usual := bytes.Repeat([]byte("some text \x8d\x8a\tand more.\r\n\r\n"), 7)
	for _, odd := range []string{"\r", "\n", "\x00", "\r\r\n", "\r\n\n", "\n.\n", "\r\n.", "\r\n..\r\n", "\r\n.\r\n", "\r\n.\x00\r\n", "\r\n\x00.\r\n"} {
		for at := range len(usual) {
			p := bytes.Join([][]byte{usual[:at], usual[at:]}, []byte(odd))
			compare(t, p, nil, scanPieces(t, p, nil), referenceScan(p))
		}
	}
}

func TestUsualLinesHideNoLongLine(t *testing.T) {
	for before := range 2 * step {
		for n := maxTextLine - 2*step; n <= maxTextLine+2*step; n++ {
			var p []byte
			for _, length := range []int{0, before, n, 3 * step} {
				p = append(append(p, bytes.Repeat([]byte("x"), length)...), "\r\n"...)
			}
			if long := scanPieces(t, p, nil).faults == FaultLongLine; long != (n > maxTextLine) {
				t.Fatalf("line of %d after one of %d: long %v", n, before, long)
			}
		}
	}
}

func TestUsualLinesInPieces(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		var p []byte
		for range random.IntN(20) {
			p = append(append(p, bytes.Repeat([]byte("x"), random.IntN(80))...), "\r\n"...)
		}
		p = append(p, ".\r\n"...)
		for range random.IntN(3) {
			p[random.IntN(len(p))] = framerAlphabet[random.IntN(len(framerAlphabet))]
		}
		cuts := []int{random.IntN(len(p))}
		compare(t, p, cuts, scanPieces(t, p, cuts), referenceScan(p))
	}
}
