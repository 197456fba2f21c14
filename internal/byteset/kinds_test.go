package byteset

import (
	"math/rand/v2"
	"testing"
)

// Read and its portable twin agree with the sets, and read nothing beyond the pages of their input.
func TestKinds(t *testing.T) {
	page, r := guardedPage(t), rand.New(rand.NewPCG(1, 2))
	for range 50 {
		sets := []*Set{randomSet(r), randomSet(r), randomSet(r), randomSet(r)}[:1+r.IntN(4)]
		kinds := KindsOf(sets...)
		for i := range page {
			page[i] = byte(r.Uint32())
		}
		for n := range 70 {
			for _, at := range []int{0, r.IntN(len(page) - n), len(page) - n - r.IntN(70), len(page) - n} {
				b, size := page[at:at+n], min(n, BlockSize)
				var want, quick, portable Block
				for i, c := range b[:size] {
					if want.Folded[i] = max(c, ' '); 'A' <= c && c <= 'Z' {
						want.Folded[i] += 'a' - 'A'
					}
					for k, s := range sets {
						if s.Has(c) {
							want.Marks[k] |= 1 << i
						}
					}
				}
				kinds.Read(&quick, b)
				readKindsPortably(kinds, &portable, b)
				for _, got := range []Block{quick, portable} {
					if got.Marks != want.Marks || string(got.Folded[:size]) != string(want.Folded[:size]) {
						t.Fatalf("%q at %d: %x, want %x", b, at, got, want)
					}
				}
			}
		}
	}
}
