package byteset

import (
	"math/rand/v2"
	"testing"
)

func TestAfter(t *testing.T) {
	page, r := guardedPage(t), rand.New(rand.NewPCG(1, 2))
	for range 200 {
		after := AfterOctet(byte(r.IntN(128)), randomSet(r))
		for i := range page {
			page[i] = byte(r.Uint32())
		}
		for n := range 300 {
			for _, at := range []int{0, r.IntN(len(page) - n), len(page) - n} {
				b := page[at : at+n]
				if got, want := after.Find(b), findPairPortably(after.pair.First, after.pair.Second, b); got != want {
					t.Fatalf("%q at %d: %d, want %d", b, at, got, want)
				}
			}
		}
	}
}
