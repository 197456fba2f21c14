package fingerprint

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// report does what a report by an operator does, with the sketch as other pods get it.
func report(t *testing.T, c *Catalogue, text, sender string) {
	t.Helper()
	b, _ := c.Reported(sketchOf(t, c, text)).AppendBinary(nil)
	s, err := ParseSketch(b)
	if err != nil {
		t.Fatal(err)
	}
	c.Good.TakeBack(s, func(o Owner) bool { return o == c.config.Seed.Owner(sender) })
	c.Set(s.ID(), s, Refuse, Facts{Operator: true})
}

// convicts reports whether a text from a sender would be refused or get the score of a similar one.
func convicts(t *testing.T, c *Catalogue, text, sender string) bool {
	t.Helper()
	for _, m := range c.Lookup(sketchOf(t, c, text), nil) {
		if !m.Passage && !m.WrittenBy(sender) {
			return true
		}
	}
	return false
}

// A footer convicts no other text, whoever has used it before. Copies of the message are found.
func TestFooters(t *testing.T) {
	smtptest.Unraced(t, "one goroutine")
	n := uint64(0)
	words := func(count int) string { n++; return text(n, count) + " " }
	for _, earlier := range []string{"", "a", "aaaa", "ab", "abcde"} { // a letter for each message's sender
		for _, size := range []int{15, 25, 50, 120, 300, 450} {
			for _, line := range []int{6, 12, 40} {
				c := newCatalogue(t)
				footer, lure := words(size), words(line)
				name := fmt.Sprintf("a footer of %d words below %d, earlier from %q", size, line, earlier)
				for _, sender := range earlier {
					c.Good.Add(sketchOf(t, c, words(40)+footer), string(sender))
				}
				c.Good.Add(sketchOf(t, c, lure+footer), "a")
				report(t, c, lure+footer, "a")
				for _, sender := range []string{"a", "z"} {
					for _, other := range []int{3, 6, 30, 300, 2000} {
						if convicts(t, c, words(other)+footer, sender) {
							t.Errorf("%s: %d other words from %s are convicted", name, other, sender)
						}
					}
					if convicts(t, c, words(30)+footer+words(100), sender) {
						t.Errorf("%s: a reply from %s is convicted", name, sender)
					}
					if !convicts(t, c, lure+footer, sender) || size <= 120 && !convicts(t, c, "Hello Ann "+lure+footer, sender) {
						t.Errorf("%s: a copy from %s passes", name, sender)
					}
				}
			}
		}
	}
}

func TestFrames(t *testing.T) {
	top, foot, long := text(1, 30)+" ", " "+text(2, 60), text(3, 150)+" "
	for _, f := range []struct {
		name, reported, other string
		seen                  string // three senders have it before their own text
	}{
		{"a banner", top + text(4, 10), top + text(5, 100), ""},
		{"a long banner that is known", long + text(4, 10), long + text(5, 100), long},
		{"both ends", top + text(4, 20) + foot, top + text(5, 100) + foot, ""},
		{"a name in the footer", text(4, 20) + foot + " ann " + top, text(5, 100) + foot + " bob " + top, ""},
		{"text and HTML", strings.Repeat(text(4, 10)+foot+" ", 2), strings.Repeat(text(5, 100)+foot+" ", 2), ""},
		{"the same greeting", "good morning dear ann " + text(4, 10) + foot, "good morning dear ann " + text(5, 100) + foot, ""},
	} {
		c := newCatalogue(t)
		for i := range uint64(severalOwners) {
			c.Good.Add(sketchOf(t, c, f.seen+text(10+i, 50)), fmt.Sprint(i))
		}
		report(t, c, f.reported, "a")
		if convicts(t, c, f.other, "z") || !convicts(t, c, f.reported, "z") {
			t.Errorf("%s: %+v", f.name, c.Lookup(sketchOf(t, c, f.other), nil))
		}
	}
}

// Changed and padded copies are not taken for other messages with the same footer.
func TestCopiesAreNoPassages(t *testing.T) {
	smtptest.Unraced(t, "one goroutine")
	const trials = 200
	random := rand.New(rand.NewPCG(1, 1))
	for _, v := range []struct {
		changed       float64 // share of the words
		before, after int     // times as much other text
		own           int     // words of padding behind the reported message
		least         int     // of the trials
	}{
		{0, 0, 3, 0, 200}, {0, 3, 0, 0, 200}, {0, 0, 1, 40, 200}, {0.1, 0, 0, 0, 199},
		{0.1, 1, 0, 0, 190}, {0.2, 0, 1, 0, 194}, {0.2, 1, 0, 0, 192}, {0.3, 0, 3, 0, 130},
	} {
		c, found := newCatalogue(t), 0
		for n := range uint64(trials) {
			words := textOf(n, 80+random.IntN(200))
			report(t, c, strings.Join(words, " ")+" "+text(n+1000, v.own), "a")
			for i := range words {
				if random.Float64() < v.changed {
					words[i] = "other"
				}
			}
			copied := text(n+2000, v.before*len(words)) + " " + strings.Join(words, " ") + " " + text(n+3000, v.after*len(words))
			if kind, _ := kindOf(t, c, copied); kind == Campaign {
				found++
			}
		}
		t.Logf("%+v: %d", v, found)
		if found < v.least {
			t.Errorf("%+v: %d of %d copies are found", v, found, trials)
		}
	}
}

// Several changes close to each other are not the different middle of a frame.
func TestRecallOfChangedCopies(t *testing.T) {
	smtptest.Slow(t)
	const trials, mostMissed = 3000, 15 // 99.5 % are found
	random, missed := rand.New(rand.NewPCG(1, 2)), 0
	var c *Catalogue
	for n := range uint64(trials) {
		if n%200 == 0 {
			c = newCatalogue(t)
		}
		words := textOf(n, 40+random.IntN(240))
		report(t, c, strings.Join(words, " "), "a")
		var copied []string
		for _, word := range words {
			if random.Float64() >= 0.1 {
				copied = append(copied, word)
				continue
			}
			other := text(9000+random.Uint64N(1e6), 1)
			copied = append(copied, [][]string{{other}, nil, {other, word}}[random.IntN(3)]...)
		}
		if kind, _ := kindOf(t, c, strings.Join(copied, " ")); kind != Campaign {
			missed++
		}
	}
	if t.Logf("%d of %d are missed", missed, trials); missed > mostMissed {
		t.Fail()
	}
}

// Changed words at the beginning of a copy are no line above a footer, if the rest shows that it is a copy. Three
// places do not show that: a short message may have a name in its footer, and some words below it.
func TestChangedOpenings(t *testing.T) {
	const trials = 200
	for _, v := range []struct {
		name        string
		words       int
		changed     []int
		least, most int // of the trials are refused
	}{
		{"two words of the opening, and two far below", 400, []int{1, 2, 150, 250}, 198, 200},
		{"four places", 55, []int{0, 1, 2, 25, 48, 53}, 190, 200},
		{"a line, a name and an end", 55, []int{0, 1, 2, 3, 4, 5, 6, 25, 54}, 0, 129},
	} {
		c, found := newCatalogue(t), 0
		for n := range uint64(trials) {
			words := textOf(n, v.words)
			report(t, c, strings.Join(words, " "), "a")
			for _, at := range v.changed {
				words[at] = text(9000+n*1000+uint64(at), 1)
			}
			if kind, _ := kindOf(t, c, strings.Join(words, " ")); kind == Campaign {
				found++
			}
		}
		if t.Logf("%s: %d of %d are refused", v.name, found, trials); found < v.least || found > v.most {
			t.Fail()
		}
	}
}

// A report takes back what copies have taught, but leaves a text to who had it first.
func TestTakeBack(t *testing.T) {
	letter := text(1, 80)
	for _, v := range []struct {
		senders, reported string // a letter for each
		exempt            string
	}{
		{"abc", "c", ""}, {"abcde", "a", ""}, {"aab", "b", "a"}, {"aaaabcd", "c", "a"}, {"aaab", "a", ""}, {"abb", "a", ""},
	} {
		c := newCatalogue(t)
		for _, sender := range v.senders {
			c.Good.Add(sketchOf(t, c, letter), string(sender))
		}
		report(t, c, letter, v.reported)
		for _, sender := range v.senders + "z" {
			for _, message := range []string{letter, "Dear Ann " + letter} {
				if got := convicts(t, c, message, string(sender)); got == (string(sender) == v.exempt) {
					t.Errorf("%+v: convicts %c: %t", v, sender, got)
				}
			}
		}
	}
}
