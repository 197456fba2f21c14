package phrases

import (
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"
)

// A result is what a Reader has found.
type result struct {
	points           [Kinds]int
	millions, wallet bool
}

func read(pieces ...string) result {
	var r Reader
	for _, piece := range pieces {
		r.Write([]byte(piece))
	}
	r.Break()
	return result{r.Points, r.Millions, r.Wallet}
}

func TestPoints(t *testing.T) {
	for _, c := range []struct {
		text string
		kind Kind
		want int
	}{
		{"You are the NEXT\r\nof-kin.", Scam, 1},
		{"next of kin, next of kin", Scam, 1},
		{"next next of kin", Scam, 1},
		{"next of kind", Scam, 0},
		{"Dear Beneficiary", Scam, 2},
		{"Chere AMIE, chère amie", Scam, 1},
		{"ne\u200bxt of k\U000E0139in", Scam, 1},
		{"ДОРОГОЙ ДРУГ", Scam, 1},
		{"Дopoгoй дpyг", Scam, 1},
		{"nехt оf kіn", Scam, 1},
		{"ɴᴇxᴛ ᴏꜰ ᴋɪɴ", Scam, 1},
		{"ⁿᵉˣᵗ ᵒᶠ ᵏⁱⁿ", Scam, 1},
		{"Ņẹxŧ ọf ķīn", Scam, 1},
		{"NÈXT ÕF KÏÑ", Scam, 1},
		{"đear beneficiary", Scam, 2},
		{"私はハッカーです。", Extortion, 1},
		{strings.Repeat("word ", mostWords) + "next of kin", Scam, 0},
		{strings.Repeat(" ", mostOctets) + "next of kin", Scam, 0},
	} {
		if got := read(c.text).points[c.kind]; got != c.want {
			t.Errorf("%.60q: %d points, want %d", c.text, got, c.want)
		}
	}
}

func TestMillions(t *testing.T) {
	for text, want := range map[string]bool{
		"USD 6.1 million": true, "$3,200,000.00": true, "2.400.000 Euro": true, "€1.5M": true, "4 500 000 €": true,
		"ten million United States dollars": true, "US$9000000": true, "3 millones de dólares": true,
		"$250,000.00": false, "a million thanks": false, "1,200,000 visitors": false, "$5 for 3 m of cable": false,
		"€ 20, call 0171234567": false, "$12, 300, 400": false, "a million reasons to pay us the small fee of $5": false,
	} {
		if got := read(text).millions; got != want {
			t.Errorf("%q: %v", text, got)
		}
	}
}

func TestWallet(t *testing.T) {
	for text, want := range map[string]bool{
		"to 1" + strings.Repeat("aB3", 11) + ".": true,
		"bc1" + strings.Repeat("q7x", 13):        true,
		"1" + strings.Repeat("ab3", 11):          false, // a hash
		"1" + strings.Repeat("aB0", 11):          false,
		"1" + strings.Repeat("aB3", 12):          false,
	} {
		if got := read(text).wallet; got != want {
			t.Errorf("%q: %v", text, got)
		}
	}
}

// The text and the page of a message say the same, and must not count twice.
func TestSecondText(t *testing.T) {
	var r Reader
	for range 2 {
		r.Begin()
		r.Write([]byte("kin. Dear friend, next of"))
	}
	if r.Break(); r.Points[Everyday] != 1 || r.Points[Scam] != 0 {
		t.Errorf("points are %v, want 1 for the greeting", r.Points)
	}
}

func TestBadTable(t *testing.T) {
	for _, text := range []string{"poem rose", "scam a,, b", "scam a\nlure A", "scam " + strings.Repeat("a ", longestPhrase+1)} {
		if _, err := parseTable(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func checkCut(t *testing.T, text string, at int) {
	for at < len(text) && !utf8.RuneStart(text[at]) {
		at++
	}
	if whole, cut := read(text), read(text[:at], text[at:]); whole != cut {
		t.Errorf("%q: %v, cut at %d %v", text, whole, at, cut)
	}
}

func TestCuts(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		start := random.IntN(len(builtIn) - 2000)
		text := builtIn[start : start+2000]
		checkCut(t, text, random.IntN(len(text)))
	}
}

func FuzzCuts(f *testing.F) {
	f.Add("Chère amie, $1,000,000 ハッカー", uint(7))
	f.Fuzz(func(t *testing.T, text string, at uint) { checkCut(t, text, int(at%uint(len(text)+1))) })
}

var letterText = []byte(strings.Repeat("We hope to see you and your family at the lake on 3 May. ", 25))

func TestNoAllocation(t *testing.T) {
	if n := testing.AllocsPerRun(10, func() { new(Reader).Write(letterText) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func BenchmarkReader(b *testing.B) {
	b.SetBytes(int64(len(letterText)))
	for b.Loop() {
		new(Reader).Write(letterText)
	}
}

// addPlain takes no word from single characters, so they show what it must do, also at mostWords.
func TestPlainRuns(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	bits := strings.Split(" | | |,|\r\n  |m|5|000|$|USD|million|next of kin|a1b2|Beneficiary|confidentialities|eightchr|"+strings.Repeat("X", 30)+"|é|\u200b|1BoatSLRHtKNngkdXEeobR76b53LETtpyT", "|")
	for range 300 {
		var text strings.Builder
		for range 1 << random.IntN(12) {
			text.WriteString(bits[random.IntN(len(bits))])
		}
		var whole, single Reader
		whole.Write([]byte(text.String()))
		for _, c := range text.String() {
			single.Write([]byte(string(c)))
		}
		whole.Break()
		single.Break()
		if single.folder = whole.folder; whole != single {
			t.Fatalf("%q: %+v, want %+v", text.String(), whole, single)
		}
	}
}
