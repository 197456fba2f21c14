package markup

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// A name without room after it is always hashed, so it shows what the table of recent names must do.
func TestRecentNames(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	const octets = "aAb-\x00\xff"
	for range 50 {
		var got, want Pages
		for range mostNames + 10 {
			b := slices.Repeat([]byte("a"), 32)
			b[r.IntN(len(b))] = octets[r.IntN(len(octets))]
			kind, name := uint64(1+r.IntN(3)), b[:r.IntN(20)]
			got.add(kind, name)
			want.add(kind, slices.Clip(name))
		}
		if !slices.Equal(got.Names, want.Names) || got.Count() != mostNames || got.WantsNames() {
			t.Fatalf("%d of %d names, want %d of %d", len(got.Names), got.Count(), len(want.Names), mostNames)
		}
	}
}
