package unpack

import (
	"bufio"
	"bytes"
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/ulikunitz/xz"
	"github.com/ulikunitz/xz/lzma"

	"sluice/test/smtptest"
)

// babble is text of few words, so that matches are long and far.
func babble(n int) []byte {
	random := rand.New(rand.NewPCG(3, uint64(n)))
	words := make([][]byte, 40)
	for i := range words {
		words[i] = noise(3 + i*7)
	}
	var b []byte
	for len(b) < n {
		b = append(b, words[random.IntN(len(words))]...)
	}
	return b[:n]
}

// TestLZMAWindow unpacks more than the window has, with every kind of
// properties.
func TestLZMAWindow(t *testing.T) {
	smtptest.Slow(t)
	checkLZMAWindow(t, smtptest.Rounds(100_000))
}

func TestLZMAWindowOfShortStreams(t *testing.T) { checkLZMAWindow(t, 10_000) }

func checkLZMAWindow(t *testing.T, size int) {
	content := babble(size)
	for _, p := range []lzma.Properties{{LC: 3, PB: 2}, {LC: 0, LP: 4, PB: 0}, {LC: 8, LP: 0, PB: 4}, {LC: 4, LP: 4, PB: 4}} {
		for _, dict := range []int{4096, 5000, 1 << 20} {
			var b bytes.Buffer
			w, err := lzma.WriterConfig{Properties: &p, DictCap: dict}.NewWriter(&b)
			if err != nil {
				t.Fatal(err)
			}
			w.Write(content)
			w.Close()
			if r := readCuts(t, TypeLZMA, "", b.Bytes()); !r.finds(content) || len(r.notes) > 0 {
				t.Fatalf("%+v, %d:\n%s", p, dict, r)
			}
			if p.LC+p.LP > 4 {
				continue
			}
			b.Reset()
			x, err := xz.WriterConfig{Properties: &p, DictCap: dict, BlockSize: int64(size * 7 / 10)}.NewWriter(&b)
			if err != nil {
				t.Fatal(err)
			}
			x.Write(content)
			x.Close()
			if r := readCuts(t, TypeXZ, "", b.Bytes()); !r.finds(content) || len(r.notes) > 0 {
				t.Fatalf("xz %+v, %d:\n%s", p, dict, r)
			}
		}
	}
}

// The library loses what it has decoded when it meets a defect, which other
// programs do not: such content counts as unread.
func TestLZMADamaged(t *testing.T) {
	content := mixed(100_000)
	for typ, packed := range map[Type][]byte{TypeLZMA: lzmaed(t, content, -1), TypeXZ: xzed(t, content, xz.CRC32)} {
		if r := readCuts(t, typ, "", packed[:len(packed)/2]); !r.has(RuleUnread) {
			t.Errorf("%s:\n%s", typ, r)
		}
	}
}

// LZMA2 in chunks that each ask for new tables takes no longer than it may.
func TestLZMA2Chunks(t *testing.T) {
	chunk := "\xC0\x00\x00\x00\x05\x5D\x00\x00\x00\x00\x00\x00" // a zero
	s := &lzma2Source{b: NewBudget(Limits{}, nil, ""), r: bufio.NewReader(strings.NewReader("\xE0" + chunk[1:] + strings.Repeat(chunk, 1000) + "\x00"))}
	s.b.Meter = &countdown{left: 10}
	d := decoding{out: &emitter{b: s.b, s: deaf{}}}
	r, err := d.lzma2(s, 4096, -1)
	if err != nil {
		t.Fatal(err)
	}
	if n, err := io.Copy(io.Discard, r); err != errStop || n > 100 {
		t.Errorf("%d bytes, %v", n, err)
	}
}
