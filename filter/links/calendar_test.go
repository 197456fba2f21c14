package links

import (
	"math/rand/v2"
	"strings"
	"testing"

	"sluice/filter/internal/phrases"
	"sluice/test/smtptest"
)

// checkCut fails if a cut changes what the readers of calendars and quotations find in ASCII text.
func checkCut(t *testing.T, text string, at int) {
	read := func(pieces ...string) (points [phrases.Kinds]int, words int, quotes bool) {
		var (
			calendar calendarReader
			wording  phrases.Reader
			quote    quoteFinder
		)
		for _, piece := range pieces {
			calendar.write([]byte(piece), &wording)
			quote.write([]byte(piece))
		}
		wording.Break()
		quote.endLine()
		return wording.Points, wording.Length(), quote.found
	}
	points, words, quotes := read(text)
	if p, w, q := read(text[:at], text[at:]); p != points || w != words || q != quotes {
		t.Errorf("%q cut at %d: %v, %d, %v; whole: %v, %d, %v", text, at, p, w, q, points, words, quotes)
	}
}

func TestCalendarAndQuoteCuts(t *testing.T) {
	pieces := strings.Split("SUMMARY:|DESCRIPTION;|UID:|\r\n|\r\n |\n|\\n|\\|dear |friend|next of kin| |From:|*|;", "|")
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		var text string
		for range 12 {
			text += pieces[random.IntN(len(pieces))]
		}
		checkCut(t, text, random.IntN(len(text)))
	}
}

func FuzzCalendarAndQuote(f *testing.F) {
	f.Add("SUMMARY:dear\\nfri\r\n end\r\nFrom: Ann", uint(13))
	f.Fuzz(func(t *testing.T, text string, at uint) {
		smtptest.LimitCPU(t)
		if asciiLen([]byte(text)) == len(text) {
			checkCut(t, text, int(at%uint(len(text)+1)))
		}
	})
}
