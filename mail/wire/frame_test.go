package wire

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// A reference implements the table in Framer's comment, octet by octet.
type reference struct {
	inside  bool // not at line start
	afterLF bool // the last octet was a bare LF
	line    int
	pending []byte // octets whose meaning depends on the next one
	content []byte
	faults  Fault
	n       int // octets that have been read
	done    bool
}

func (r *reference) step(c byte) {
	r.pending = append(r.pending, c)
	for len(r.pending) > 0 && !r.done {
		s := string(r.pending)
		if s == "\r" || !r.inside && (s == "." || s == ".\r") || r.afterLF && s == "." {
			return
		}
		switch {
		case !r.inside && s == ".\r\n":
			r.done = true
			r.take(3)
		case !r.inside && s[0] == '.':
			r.inside = true
			r.take(1)
		case r.afterLF && s == "..":
			r.octet('.')
			r.take(2)
		case strings.HasPrefix(s, "\r\n"):
			r.content = append(r.content, "\r\n"...)
			r.inside, r.afterLF, r.line = false, false, 0
			r.take(2)
		default:
			r.octet(s[0])
			r.take(1)
		}
	}
}

func (r *reference) take(n int) { r.pending, r.n = append(r.pending[:0], r.pending[n:]...), r.n+n }

func (r *reference) octet(c byte) {
	switch c {
	case '\r':
		r.faults |= FaultBareCR
	case '\n':
		r.faults |= FaultBareLF
	case 0:
		r.faults |= FaultNUL
	}
	r.content = append(r.content, c)
	r.inside, r.afterLF = true, c == '\n'
	if r.line++; r.line > maxTextLine {
		r.faults |= FaultLongLine
	}
}

// referenceScan passes p to a reference until it is done.
func referenceScan(p []byte) *reference {
	r := &reference{content: make([]byte, 0, len(p))}
	for _, c := range p {
		if r.step(c); r.done {
			break
		}
	}
	r.faults |= referenceNULDot(p[:r.n])
	return r
}

// referenceNULDot removes the NULs of p, and looks for lines that could then end the data.
func referenceNULDot(p []byte) Fault {
	if bytes.IndexByte(p, 0) < 0 {
		return 0
	}
	rest := make([]byte, 0, len(p))
	from := make([]int, 0, len(p)) // indexes in p of the octets of rest
	for i, c := range p {
		if c != 0 {
			rest, from = append(rest, c), append(from, i)
		}
	}
	for i, c := range rest {
		if i > 0 && c != '\r' && c != '\n' {
			continue
		}
		for _, before := range []string{"\r\n", "\n", ""} {
			for _, dots := range []string{".", ".."} {
				after, begins := bytes.CutPrefix(rest[i:], []byte(before+dots))
				if !begins || before == "" && i > 0 {
					continue
				}
				crs := len(after) - len(bytes.TrimLeft(after, "\r"))
				if crs == len(after) || after[crs] != '\n' {
					continue
				}
				first := from[i]
				if before == "" {
					first = 0 // the start of the data is a line end too
				}
				// Normalise makes a space of CRs before a NUL. So a NUL that only follows several of them is harmless.
				last := from[len(rest)-len(after)+min(crs, 1)]
				if bytes.IndexByte(p[first:last], 0) >= 0 {
					return FaultNULDot
				}
			}
		}
	}
	return 0
}

// A scanned is the result of a Framer for some octets.
type scanned struct {
	content    []byte
	normalised []byte // piece by piece, as a session does it
	faults     Fault
	n          int
	done       bool
}

// scanPieces passes p to a new Framer in pieces that end at cuts. As in a session, octets that were
// not read come before the next piece.
func scanPieces(t testing.TB, p []byte, cuts []int) (s scanned) {
	var f Framer
	pieces := make([][]byte, 0, 4)
	for _, cut := range append(cuts, len(p)) {
		if cut < s.n {
			continue
		}
		var n int
		pieces, n, s.done = f.Scan(p[s.n:cut], pieces[:0])
		for _, piece := range pieces {
			if len(piece) == 0 {
				t.Fatalf("%q cut at %v: empty piece", p, cuts)
			}
			s.content, s.normalised = append(s.content, piece...), Normalise(s.normalised, piece)
		}
		if rest := string(p[s.n+n : cut]); !s.done && rest != "" && rest != "\r" && rest != "." && rest != ".\r" {
			t.Fatalf("%q cut at %v: left over %q", p, cuts, rest)
		}
		if s.n += n; s.done {
			break
		}
	}
	s.faults = f.Faults
	return s
}

func compare(t testing.TB, p []byte, cuts []int, got scanned, want *reference) {
	if got.done != want.done || got.n != want.n || got.faults != want.faults || !bytes.Equal(got.content, want.content) {
		t.Fatalf("%q cut at %v:\n got done %v n %d faults %b content %q\nwant done %v n %d faults %b content %q", p, cuts,
			got.done, got.n, got.faults, got.content, want.done, want.n, want.faults, want.content)
	}
	if !bytes.Equal(got.normalised, referenceNormalise(want.content)) {
		t.Fatalf("%q cut at %v: normalised to %q", p, cuts, got.normalised)
	}
}

// TestRepairHidesNoEnd repairs every short content that a Framer has no objection to. A server that
// drops NULs must find no end of data in the result.
func TestRepairHidesNoEnd(t *testing.T) {
	for n := 1; n <= 7; n++ {
		eachString(n, framerAlphabet, func(p []byte) { checkRepair(t, p) })
	}
}

func checkRepair(t testing.TB, p []byte) {
	got := scanPieces(t, p, nil)
	sent := new(Stuffer).Append([]byte("\r\n"), got.normalised)
	if got.faults&FaultNULDot == 0 && bytes.Contains(bytes.ReplaceAll(sent, []byte{0}, nil), []byte("\r\n.\r\n")) {
		t.Fatalf("%q is sent as %q", p, sent)
	}
}

const framerAlphabet = "\r\n.x\x00"

// eachString calls f with every string of n octets of the alphabet. f must not keep it.
func eachString(n int, alphabet string, f func(p []byte)) {
	p, digits := make([]byte, n), make([]int, n)
	for {
		for i, d := range digits {
			p[i] = alphabet[d]
		}
		f(p)
		i := 0
		for ; i < n; i++ {
			if digits[i]++; digits[i] < len(alphabet) {
				break
			}
			digits[i] = 0
		}
		if i == n {
			return
		}
	}
}

// TestFramerExhaustive passes every string of up to seven relevant octets to a Framer, cut in every
// way.
func TestFramerExhaustive(t *testing.T) {
	smtptest.Slow(t)
	checkFramerCuts(t, 7) // an end of data, and an octet on either side
}

func TestFramerShortStrings(t *testing.T) {
	checkFramerCuts(t, 6)
	checkFramerInside(t, 3)
}

func checkFramerCuts(t *testing.T, longest int) {
	cuts := make([]int, 0, longest)
	for n := 1; n <= longest; n++ {
		eachString(n, framerAlphabet, func(p []byte) {
			want := referenceScan(p)
			for ways := range 1 << (n - 1) {
				cuts = cuts[:0]
				for i := 1; i < n; i++ {
					if ways&(1<<(i-1)) != 0 {
						cuts = append(cuts, i)
					}
				}
				compare(t, p, cuts, scanPieces(t, p, cuts), want)
			}
		})
	}
}

// TestFramerExhaustiveInside puts every string of up to four relevant octets at every place of the
// words that scan reads at once. The octets around it look like control characters to careless
// arithmetic.
func TestFramerExhaustiveInside(t *testing.T) {
	smtptest.Slow(t)
	checkFramerInside(t, 4)
}

func checkFramerInside(t *testing.T, longest int) {
	for filler := range 4 {
		text := bytes.Repeat([]byte("x\x0e\x80\x8d"[filler:filler+1]), 3*step)
		for n := 1; n <= longest; n++ {
			eachString(n, framerAlphabet+"\t", func(s []byte) {
				for before := 0; before <= step; before++ {
					p := append(text[:before:before], s...)
					p = append(p, text[before:]...)
					compare(t, p, nil, scanPieces(t, p, nil), referenceScan(p))
				}
			})
		}
	}
}

// Rows h01 and h05 of protocol.md: only CRLF.CRLF ends the data, however it is cut. Otherwise a
// second transaction could begin inside the first.
func TestFramerSmuggling(t *testing.T) {
	before := []string{"\r\n", "\n", "\r", "\r\r\n", "\n\r", "\r\n\x00", "\r\n "}
	after := []string{"\r\n", "\n", "\r", "\r\r\n", "\x00\r\n", " \r\n"}
	const rest = "MAIL FROM:<a@b.example>\r\nRCPT TO:<c@d.example>\r\nDATA\r\nsecond\r\n"
	tried := 0
	for _, b := range before {
		for _, a := range after {
			if strings.Contains(b+"."+a, "\r\n.\r\n") {
				continue
			}
			tried++
			p := []byte("first" + b + "." + a + rest + ".\r\nQUIT\r\n")
			want := len(p) - len("QUIT\r\n")
			ref := referenceScan(p)
			for cut := range p {
				got := scanPieces(t, p, []int{cut})
				if !got.done || got.n != want {
					t.Fatalf("%q . %q cut at %d: done %v at %d, want %d", b, a, cut, got.done, got.n, want)
				}
				compare(t, p, []int{cut}, got, ref)
			}
			clean := (b == "\r\n" || b == "\r\n ") && a == " \r\n" || b == "\r\n " && a == "\r\n"
			if (ref.faults == 0) != clean {
				t.Errorf("%q . %q: faults %b", b, a, ref.faults)
			}
		}
	}
	if tried != 40 {
		t.Errorf("tried %d pairs, want 40", tried)
	}
}

func TestFramer(t *testing.T) {
	long := strings.Repeat("x", maxTextLine)
	tests := []struct {
		name, in, content, rest string
		faults                  Fault
		done                    bool
	}{
		{"empty", ".\r\n", "", "", 0, true},
		{"octets behind the end are not read", "a\r\n.\r\nQUIT\r\x00", "a\r\n", "QUIT\r\x00", 0, true},
		// Row h03 of protocol.md.
		{"CR CR LF before the end", "a\r\r\n.\r\n", "a\r\r\n", "", FaultBareCR, true},
		{"end with CR CR LF", ".\r\r\n.\r\n", "\r\r\n", "", FaultBareCR, true},
		// Row h04 of protocol.md.
		{"dots", "..\r\n...\r\n....\r\n.\r\n", ".\r\n..\r\n...\r\n", "", 0, true},
		{"dot first, not stuffed", ".a\r\n.\r\n", "a\r\n", "", 0, true},
		{"dot last", "a.\r\n.\r\n", "a.\r\n", "", 0, true},
		{"dot behind LF", "a\n.\r\n.\r\n", "a\n.\r\n", "", FaultBareLF, true},
		{"two dots behind LF, as Python sends one", "a\n..b\n...\r\n.\r\n", "a\n.b\n..\r\n", "", FaultBareLF, true},
		{"one dot behind LF, as curl sends it", "a\n.b\r\n.\r\n", "a\n.b\r\n", "", FaultBareLF, true},
		{"two dots behind LF do not become the end", "a\n..\r\nb", "a\n.\r\nb", "", FaultBareLF, false},
		{"dot behind LF waits", "a\n.", "a\n", ".", FaultBareLF, false},
		{"dot behind CR", "a\r.\r\n.\r\n", "a\r.\r\n", "", FaultBareCR, true},
		{"dot LF", ".\n.\r\n", "\n.\r\n", "", FaultBareLF, false},
		{"LF first", "\na\r\n.\r\n", "\na\r\n", "", FaultBareLF, true},
		{"NUL", "\x00\r\n.\r\n", "\x00\r\n", "", FaultNUL, true},
		{"NUL before the dot", "a\r\n\x00.\r\nb", "a\r\n\x00.\r\nb", "", FaultNUL | FaultNULDot, false},
		{"NULs behind the dot", "a\r\n.\x00\x00\r\nb", "a\r\n\x00\x00\r\nb", "", FaultNUL | FaultNULDot, false},
		{"NUL in the CRLF behind the dot", ".\r\x00\nb", "\r\x00\nb", "", FaultNUL | FaultNULDot | FaultBareCR | FaultBareLF, false},
		{"NUL in the CRLF before the dot", "a\r\x00\n.\r\nb", "a\r\x00\n.\r\nb", "", FaultNUL | FaultNULDot | FaultBareCR | FaultBareLF, false},
		{"NUL before a dot between LFs", "a\n\x00.\nb", "a\n\x00.\nb", "", FaultNUL | FaultNULDot | FaultBareLF, false},
		{"NUL before a dot and CR CR LF", "\x00.\r\r\nb", "\x00.\r\r\nb", "", FaultNUL | FaultNULDot | FaultBareCR, false},
		// After normalising, the stuffed dot is gone and the second one stands alone.
		{"NUL between two dots", ".\x00.\r\nb", "\x00.\r\nb", "", FaultNUL | FaultNULDot, false},
		{"NUL and dots in text", "a\x00.\r\n.\x00b\r\n...\x00\r\n", "a\x00.\r\n\x00b\r\n..\x00\r\n", "", FaultNUL, false},
		{"NUL behind the end", "\r\n.\r\n\x00", "\r\n", "\x00", 0, true},
		{"998 octets", long + "\r\n.\r\n", long + "\r\n", "", 0, true},
		{"998 octets, stuffed", "." + long + "\r\n.\r\n", long + "\r\n", "", 0, true},
		{"999 octets", long + "x\r\n.\r\n", long + "x\r\n", "", FaultLongLine, true},
		{"999 octets, no end yet", long + "x", long + "x", "", FaultLongLine, false},
		{"998 octets, CR", long + "\r", long, "\r", 0, false},
		{"998 octets, bare CR", long + "\rx", long + "\rx", "", FaultLongLine | FaultBareCR, false},
		{"998 octets over a bare LF", long[1:] + "\n\r\n.\r\n", long[1:] + "\n\r\n", "", FaultBareLF, true},
		{"CR waits", "a\r", "a", "\r", 0, false},
		{"dot waits", "a\r\n.", "a\r\n", ".", 0, false},
		{"dot CR waits", "a\r\n.\r", "a\r\n", ".\r", 0, false},
		{"nothing", "", "", "", 0, false},
	}
	for _, test := range tests {
		for cut := range len(test.in) + 1 {
			p := []byte(test.in)
			got := scanPieces(t, p, []int{cut})
			if got.done != test.done || got.faults != test.faults || string(got.content) != test.content || string(p[got.n:]) != test.rest {
				t.Fatalf("%s, cut at %d: done %v faults %b content %.60q rest %q", test.name, cut, got.done, got.faults, got.content, p[got.n:])
			}
		}
	}
}

// Row h35 of protocol.md: a line of 1 MB is read to its end and not stored.
func TestFramerEndlessLine(t *testing.T) {
	var f Framer
	chunk := bytes.Repeat([]byte("x"), 64<<10)
	content := make([][]byte, 0, 1)
	for range 16 {
		pieces, n, done := f.Scan(chunk, content)
		if n != len(chunk) || done || len(pieces) != 1 || len(pieces[0]) != n {
			t.Fatalf("n %d, done %v, %d pieces", n, done, len(pieces))
		}
	}
	if _, n, done := f.Scan([]byte("\r\n.\r\n"), content); n != 5 || !done || f.Faults != FaultLongLine {
		t.Errorf("n %d, done %v, faults %b", n, done, f.Faults)
	}
	f.Reset()
	if f != (Framer{}) {
		t.Errorf("after Reset: %+v", f)
	}
}

func TestFramerDoesNotAllocate(t *testing.T) {
	var f Framer
	p := mailText(64<<10, 76)
	content := make([][]byte, 0, 64)
	if n := testing.AllocsPerRun(100, func() { f.Scan(p, content) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

// cutsOf derives places to cut p from arbitrary octets, each a step of up to 15.
func cutsOf(p, how []byte) (cuts []int) {
	at := 0
	for _, c := range how {
		if at += int(c % 16); at > len(p) {
			break
		}
		cuts = append(cuts, at)
	}
	return cuts
}

func FuzzFramer(f *testing.F) {
	f.Add([]byte("a\r\n..\r\n.\r\nQUIT\r\n"), []byte{1, 1, 1, 1, 1, 1, 1, 1})
	f.Add([]byte("a\r\r\n.\r.\n.\r\n\x00"), []byte{3, 0, 7})
	f.Add([]byte("a\r\x00\n\x00.\x00\r\x00\n.\r\n"), []byte{2, 1, 1, 1, 1, 1, 1})
	f.Add([]byte("a\x00"+strings.Repeat("x", 2*step)+"\r\n.\x00.\r\n.\r\n"), []byte{15, 15, 15, 15, 8, 1, 1, 1})
	f.Add([]byte(strings.Repeat("x", 995)+"\r\n."+strings.Repeat("y", 999)), []byte{15, 15})
	f.Fuzz(func(t *testing.T, p, how []byte) {
		checkRepair(t, p)
		want := referenceScan(p)
		for _, cuts := range [][]int{nil, cutsOf(p, how)} {
			compare(t, p, cuts, scanPieces(t, p, cuts), want)
		}
	})
}

// mailText returns about size octets of content in lines of width octets. One line in thirty begins
// with a dot.
func mailText(size, width int) []byte {
	var b []byte
	line := strings.Repeat("abcdefghijklmnopqrstuvwxyz0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ+/", width/64+1)[:width] + "\r\n"
	for i := 0; len(b)+len(line)+1 <= size; i++ {
		if i%30 == 29 {
			b = append(b, '.', '.')
			b = append(b, line[2:]...)
		} else {
			b = append(b, line...)
		}
	}
	return b
}

func BenchmarkFramerScan(b *testing.B) {
	for _, width := range []int{8, 40, 76, 500} {
		b.Run(fmt.Sprintf("line=%d", width), func(b *testing.B) {
			var f Framer
			p := mailText(64<<10, width)
			content := make([][]byte, 0, 4096)
			b.SetBytes(int64(len(p)))
			b.ReportAllocs()
			for b.Loop() {
				if _, n, _ := f.Scan(p, content); n != len(p) || f.Faults != 0 {
					b.Fatal(n, f.Faults)
				}
			}
		})
	}
}
