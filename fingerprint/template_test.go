package fingerprint

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// A writer returns new random words at each call.
type writer uint64

func (w *writer) words(n int) string { *w++; return " " + text(uint64(*w), n) + " " }

// reportFrom reports a message that the first pod has judged, and gives all pods the stored sketch.
func reportFrom(t *testing.T, s *Sketch, sender string, f Facts, pods ...*Catalogue) {
	t.Helper()
	b, _ := pods[0].ReportedFrom(s, sender).AppendBinary(nil)
	stored, err := ParseSketch(b)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range pods {
		c.Good.TakeBack(stored, func(o Owner) bool { return f.Operator && o == c.config.Seed.Owner(sender) })
		c.Set(stored.ID(), stored, Refuse, f)
	}
}

// isCaught reports whether a message belongs to a campaign that counts against its sender. For the reporter,
// one that came through the reported sender does.
func isCaught(c *Catalogue, s *Sketch, sender string) bool {
	return slices.ContainsFunc(c.Lookup(s, nil), func(m Match) bool {
		return m.Kind == Campaign && (!m.WrittenBy(sender) || m.excerpt && m.seed.Owner(sender) == m.Facts.Owner)
	})
}

// A report of a scam stops its copies, and no other request of the service that it came through.
func TestServices(t *testing.T) {
	smtptest.Slow(t)
	checkServices(t, 150)
}

func TestSomeServices(t *testing.T) { checkServices(t, 15) }

func checkServices(t *testing.T, services int) {
	random, w := rand.New(rand.NewPCG(1, 3)), new(writer)
	oneOf := func(all ...int) int { return all[random.IntN(len(all))] }
	for range services {
		size, above, length, parts := oneOf(50, 125, 400, 1500), oneOf(0, 50, 100), oneOf(8, 12, 30, 300), oneOf(1, 2)
		earlier, copies, known, operator := oneOf(5, 8, 30), oneOf(1, 3, 10), above == 100 || oneOf(0, 1) == 1, oneOf(0, 1) == 1
		if above == 100 && parts == 2 {
			length = max(length, 10) // the second part's name follows, which differs in each copy
		}
		t.Run(fmt.Sprint(size, above, length, parts, earlier, copies, known, operator), func(t *testing.T) {
			c, fresh := catalogueAt(t, newClock(), 8<<20), newCatalogue(t)
			top, foot := w.words(5+size*above/100), w.words(size-size*above/100)
			request := func(insert string) *Sketch {
				b := c.Builder()
				defer b.Close()
				b.Text([]byte(strings.Repeat(w.words(2)+top+insert+foot, parts)), false)
				b.File([32]byte{1}, 1000)
				b.Link("sign.test", "sign.test", "https://sign.test/help")
				return b.Finish()
			}
			add, facts := c.Good.Add, Facts{Operator: operator}
			if known {
				add = c.Good.AddKnown
			}
			if !operator {
				facts.Owner = c.config.Seed.Owner("sign.test")
			}
			for range earlier {
				add(request(w.words(oneOf(0, 3, 12, 100))), "sign.test")
			}
			for round := range 2 {
				scam := w.words(length)
				var last *Sketch
				for range copies {
					last = request(scam)
					add(last, "sign.test")
				}
				reportFrom(t, last, "sign.test", facts, c, fresh)
				reportFrom(t, request(scam), "other.test", Facts{}, fresh, c)
				add = c.Good.Add // a reported sender is no longer known
				for i, pod := range []*Catalogue{c, fresh} {
					for _, n := range []int{0, 3, 12, 200} {
						if found := pod.Lookup(request(w.words(n)), nil); len(found) > 0 {
							t.Errorf("scam %d, pod %d: a request of %d words matches %+v", round, i, n, found)
						}
					}
					for j, s := range []*Sketch{last, request(scam), sketchOf(t, c, "Dear Ann"+scam)} {
						if !isCaught(pod, s, "sign.test") || !isCaught(pod, s, "other.test") {
							t.Errorf("scam %d, pod %d: copy %d passes", round, i, j)
						}
					}
				}
			}
		})
	}
}

// A letter does not become a template by being sent often.
func TestLettersAreNoTemplates(t *testing.T) {
	smtptest.Slow(t)
	checkLetters(t, 100, 95)
}

func TestSomeLettersAreNoTemplates(t *testing.T) { checkLetters(t, 10, 8) }

func checkLetters(t *testing.T, trials, leastReworded int) {
	random, w := rand.New(rand.NewPCG(1, 4)), new(writer)
	reword := func(top, rest string) string {
		words := strings.Fields(top + rest)
		for i := range words {
			if random.IntN(10) == 0 {
				words[i] = w.words(1)
			}
		}
		return strings.Join(words, " ")
	}
	for _, v := range []struct {
		name  string
		add   func(*Good, *Sketch, string)
		vary  func(top, rest string) string
		least int
	}{
		{"names", (*Good).AddKnown, func(top, rest string) string { return "Dear" + w.words(2) + top + w.words(3) + rest }, trials},
		{"padding", (*Good).Add, func(top, rest string) string { return top + rest + w.words(40) }, trials},
		{"padding in text and HTML", (*Good).Add, func(top, rest string) string { return strings.Repeat(top+rest+w.words(40), 2) }, trials},
		{"padding above a last line", (*Good).Add, func(top, rest string) string { return top + rest + w.words(30) + text(0, 20) }, trials},
		{"other words", (*Good).Add, reword, leastReworded},
		{"other words from a known sender", (*Good).AddKnown, reword, leastReworded},
	} {
		caught := 0
		for range trials {
			c, top, rest := newCatalogue(t), w.words(40), w.words(40+random.IntN(200))
			var last *Sketch
			for range 30 {
				last = sketchOf(t, c, v.vary(top, rest))
				v.add(c.Good, last, "spam.test")
			}
			if !isExcerpt(c.ReportedFrom(last, "spam.test").Text) {
				caught++
			}
		}
		if t.Logf("%s: %d of %d are reported whole", v.name, caught, trials); caught < v.least {
			t.Fail()
		}
	}
}

// A template is left out only for its sender, and only for 30 days.
func TestCopiedTemplate(t *testing.T) {
	at, w := newClock(), new(writer)
	c, letter := catalogueAt(t, at, LeastMemory), w.words(120)
	for range 8 {
		c.Good.AddKnown(sketchOf(t, c, letter+w.words(12)), "bank.test")
	}
	reportFrom(t, sketchOf(t, c, letter+w.words(12)), "phish.test", Facts{Operator: true}, c)
	next := sketchOf(t, c, letter+w.words(12))
	if !isCaught(c, next, "other.test") || isCaught(c, next, "bank.test") {
		t.Errorf("the bank's letter: %+v", c.Lookup(next, nil))
	}
	for _, want := range []bool{true, true, false} {
		if got := isExcerpt(c.ReportedFrom(next, "bank.test").Text); got != want {
			t.Errorf("%v: left out: %t", at.now(), got)
		}
		at.pass(20 * day)
	}
}

// A few reported words convict neither the template nor a letter that has them.
func TestShortInserts(t *testing.T) {
	for _, length := range []int{0, 3, 8} {
		c, w := newCatalogue(t), new(writer)
		top, foot, line := w.words(10), w.words(100), w.words(length)
		for range 8 {
			c.Good.AddKnown(sketchOf(t, c, top+w.words(12)+foot), "sign.test")
		}
		scam := sketchOf(t, c, top+line+foot)
		reportFrom(t, scam, "sign.test", Facts{Operator: true}, c)
		if !isCaught(c, scam, "sign.test") {
			t.Errorf("%d words: an exact copy passes", length)
		}
		for _, other := range []string{top + w.words(2) + foot, w.words(30) + line + w.words(30)} {
			if kind, _ := kindOf(t, c, other); kind != 0 {
				t.Errorf("%d words: other mail has kind %d", length, kind)
			}
		}
	}
}
