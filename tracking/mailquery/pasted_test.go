package mailquery

import (
	"math/rand/v2"
	"strings"
	"testing"

	"sluice/internal/casefold"
	"sluice/mail/wire"
)

func TestSubjectIsNoOtherSearch(t *testing.T) {
	for _, c := range []struct {
		text, stored string
		tagged, want bool
	}{
		{"delivered yesterday", "It was delivered yesterday", false, true},
		{"yesterday", "It was delivered yesterday", false, false},
		{"Subject: yesterday", "It was delivered yesterday", false, true},
		{"192.0.2.1", "Alert for 192.0.2.14", false, false},
		{"Spamverdacht Watches", "Watches", true, true},
		{"Spamverdacht Watches", "Watches", false, false},
		{"[PATCH v2] fix", "[PATCH v1] fix", false, false},
		{"<ann@x.test> Invoice", "Invoice", true, false},
		{"Not delivered: ann@x.test", "ann@x.test", false, false},
		{"[SPAM] 請求書ann@x.test", "請求書ann@x.test", false, true},
		{"Hello Ann", "Hello…", false, false},
		{"Subject:", "Hello", false, false},
	} {
		if got := ReadSubject(c.text).Matches(c.stored, c.tagged); got != c.want {
			t.Errorf("%+v", c)
		}
	}
}

// wantOwnSubject checks that a subject is found as pages show it.
func wantOwnSubject(t *testing.T, subject string) {
	stored := wire.OneLine(subject, 200)
	if casefold.String(stored) != "" && wire.OneLine(stored, 200) == stored && !ReadSubject(stored).Matches(stored, false) {
		t.Errorf("%q is not found", stored)
	}
}

func TestEverySubjectFindsItself(t *testing.T) {
	pieces := strings.Split("Re:| | | |\u00a0|\u200b|\u200d|İ|ß|e\u0301|…|?|\"|[a]|a@b.test|today|score>5|請求|http://a.test/b |word", "|")
	random := rand.New(rand.NewPCG(5, 7))
	for range 500 {
		subject := "x"
		for range random.IntN(120) {
			subject += pieces[random.IntN(len(pieces))]
		}
		wantOwnSubject(t, subject[1:])
		stored := wire.OneLine(subject, 200)
		for _, text := range []string{subject, "AW: *** SPAM *** " + strings.ToUpper(subject), wire.OneLine(ShortenLinks(stored), 80)} {
			if !ReadSubject(text).Matches(stored, true) {
				t.Errorf("%q does not find %q", text, stored)
			}
		}
	}
}

func FuzzSubject(f *testing.F) {
	f.Add("Re: [SPAM] İade 2026-03-01…")
	f.Fuzz(wantOwnSubject)
}
