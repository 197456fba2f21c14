package addrlist

import (
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
)

func TestLimitsOfAnImport(t *testing.T) {
	repeat := strings.Repeat
	o := Options{For: Mailboxes, Owns: func(address string) bool { return strings.HasSuffix(address, "@y.test") }}
	for _, c := range []struct {
		text string
		want error
	}{
		{repeat("a@y.test\nb@y.test\nc@other.test\n", 3), nil},
		{"a@y.test, b@y.test, c@y.test", ErrEntries},
		{"BEGIN:VCARD\nEMAIL:a@y.test\nEMAIL:b@y.test\nEMAIL:c@y.test", ErrEntries},
		{repeat("\r", maxLines+1), ErrLines},
		{repeat(repeat("x,", 99)+"x\n", maxWords/100+1), ErrWords},
		{repeat(repeat("x.,", 100)+"\n", maxDotted/100+1), ErrWords},
		{repeat(",", maxLineCells), nil},
		{repeat(",", maxLineCells+1), ErrCells},
		{repeat("x、", maxLineCells+1), ErrCells},
		{"dn: x\n" + repeat("mail: "+repeat("a@b,", 1000)+"\n", maxLineCells/1000+1), ErrCells},
	} {
		if _, _, err := Import(c.text, o, 2); err != c.want {
			t.Errorf("%.40q: %v, want %v", c.text, err, c.want)
		}
	}
}

func TestWhatCountsAsGuessing(t *testing.T) {
	for line, want := range map[string]error{
		"Ann,Lee,a@y.test": nil, "Ann,Lee,": nil, "# x": nil,
		"No.,E-mail": ErrGuesses, "some,words": ErrGuesses, ";some;words": ErrGuesses, "#,some,words": ErrGuesses,
	} {
		r := newReader("First,Last,E-mail\n"+strings.Repeat(line+"\n", 3000), Options{For: Mailboxes})
		r.budget = &budget{most: 1, entries: map[string]struct{}{}, guesses: maxGuesses - 2000}
		if r.readAll(); r.budget.err != want {
			t.Errorf("%q: %v, want %v", line, r.budget.err, want)
		}
	}
}

func TestRepeatedEntriesHaveALimit(t *testing.T) {
	r := newReader("a@y.test\n", Options{})
	r.Taken, r.budget = make([]Entry, maxTaken, maxTaken+1), &budget{most: 1, entries: map[string]struct{}{}, counted: maxTaken}
	if r.readAll(); r.budget.err != ErrTaken {
		t.Error(r.budget.err)
	}
}

// compareWithRead compares Import with Read, after all patterns for passwords have seen the whole text.
func compareWithRead(t *testing.T, text string) {
	o := Options{For: Mailboxes}
	found, shown, err := Import(text, o, 1000)
	if err != nil && len(text) > 1000 {
		return
	}
	r := newReader(text, o)
	for _, secret := range secrets {
		r.rest = secret.ReplaceAllString(r.rest, "${1}…${2}")
	}
	hidden := r.rest
	if r.readAll(); err != nil || shown != hidden || !reflect.DeepEqual(found, &r.Result) {
		t.Fatalf("%q: %q, %v, want %q", text, shown, err, hidden)
	}
}

func TestImportIsReadWithinItsLimits(t *testing.T) {
	random := rand.New(rand.NewPCG(7, 8))
	pieces := []string{"a@y.test", "b@y.test:", "\n", "\n", " ", ",", ":", "{SHA}", "$6$", "x", "userPassword:", "PWD", "dn:", "mail:", "E-mail", `"`}
	for range 5000 {
		var text strings.Builder
		for range random.IntN(20) {
			text.WriteString(pieces[random.IntN(len(pieces))])
		}
		compareWithRead(t, text.String())
	}
}

func FuzzLimits(f *testing.F) {
	f.Add("a@y.test:{SHA}x:\ndn: x\nuserPassword: x\n y\nmail: b@y.test")
	f.Fuzz(compareWithRead)
}
