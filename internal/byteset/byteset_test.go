package byteset

import (
	"math/rand/v2"
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

// guardedPage returns a page between two that cannot be read.
func guardedPage(t *testing.T) []byte {
	size := os.Getpagesize()
	all, err := unix.Mmap(-1, 0, 3*size, unix.PROT_NONE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Munmap(all) })
	if err := unix.Mprotect(all[size:2*size], unix.PROT_READ|unix.PROT_WRITE); err != nil {
		t.Fatal(err)
	}
	return all[size : 2*size]
}

func randomSet(r *rand.Rand) *Set {
	every, high := 1<<r.IntN(8), r.IntN(4) == 0
	return Where(func(c byte) bool { return c < 0x80 && r.IntN(every) == 0 || c >= 0x80 && high })
}

// The searches agree with their portable twins, and read nothing beyond the pages of their input.
func TestSearchesAgree(t *testing.T) {
	page, r := guardedPage(t), rand.New(rand.NewPCG(1, 2))
	for range 200 {
		first, second, kinds := randomSet(r), randomSet(r), 128<<r.IntN(2)
		for i := range page {
			page[i] = byte(r.IntN(kinds))
		}
		for n := range 140 {
			for _, at := range []int{0, r.IntN(len(page) - n), len(page) - n - r.IntN(40), len(page) - n} {
				b := page[at : at+n]
				if got, want := first.Find(b), findPortably(first, b); got != want {
					t.Fatalf("Find in %q at %d: %d, want %d", b, at, got, want)
				}
				if got, want := (Pair{first, second}).Find(b), findPairPortably(first, second, b); got != want {
					t.Fatalf("Pair.Find in %q at %d: %d, want %d", b, at, got, want)
				}
				c := page[r.IntN(len(page))]
				in, end := first.FindUpTo(b, c)
				if wantIn, wantEnd := findUpToPortably(first, b, c); in != wantIn || end != wantEnd {
					t.Fatalf("FindUpTo %q in %q at %d: %d and %d, want %d and %d", c, b, at, in, end, wantIn, wantEnd)
				}
				if n != BlockSize {
					continue
				}
				if block := (*[BlockSize]byte)(b); first.Mark(block) != markPortably(first, block) {
					t.Fatalf("Mark in %q: %b, want %b", b, first.Mark(block), markPortably(first, block))
				}
			}
		}
	}
}

func TestResults(t *testing.T) {
	signs, high := Of("<&"), Where(func(c byte) bool { return c >= 0x80 })
	pair := Pair{signs, high}
	in, end := signs.FindUpTo([]byte("a&b;<"), ';')
	none, last := signs.FindUpTo([]byte("abc"), ';')
	for i, c := range [][2]int{
		{in, 1}, {end, 3}, {none, 3}, {last, 3},
		{signs.Find(nil), 0}, {signs.FindInString("é&<"), 2}, {signs.FindInString("none"), 4}, {high.FindInString("aé"), 1},
		{pair.Find(nil), 0}, {pair.FindInString("<a&é"), 2}, {pair.FindInString("é<"), 3},
		{int(signs.Mark(&[BlockSize]byte{0: '<', 1: 'a', 3: '&'})), 0b1001},
	} {
		if c[0] != c[1] {
			t.Errorf("case %d: %d, want %d", i, c[0], c[1])
		}
	}
}

func TestSomeHighOctetsAreRefused(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("no panic")
		}
	}()
	Of("é")
}
