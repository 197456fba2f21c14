package origin

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"sluice/fingerprint"
)

// A writer makes texts, and their sketches as they are stored.
type writer struct {
	*rand.Rand
	catalogue *fingerprint.Catalogue
}

func newWriter(t testing.TB) writer {
	c, err := fingerprint.New(fingerprint.Config{Memory: fingerprint.LeastMemory, Seed: fingerprint.Seed{1, 2, 3}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return writer{rand.New(rand.NewPCG(1, 2)), c}
}

// words returns n words, each followed by a space.
func (w writer) words(n int) string {
	var text []byte
	for range n {
		for range 5 {
			text = append(text, "bcdfghkmnpstw"[w.IntN(13)])
		}
		text = append(text, ' ')
	}
	return string(text)
}

// sketch returns that of a text. Parts with a dot are the domains of links, and others stand for files.
func (w writer) sketch(text string, parts ...string) *fingerprint.Sketch {
	b := w.catalogue.Builder()
	defer b.Close()
	b.Text([]byte(text), false)
	for _, part := range parts {
		if strings.Contains(part, ".") {
			b.Link(part, part, "https://"+part+"/")
		} else {
			b.File(sha256.Sum256([]byte(part)), 1000)
		}
	}
	binary, _ := w.catalogue.Reported(b.Finish()).AppendBinary(nil)
	s, _ := fingerprint.ParseSketch(binary)
	return s
}

func compareWholes(a, b *fingerprint.Sketch) Likeness {
	return compare(parsed{whole: a}, parsed{whole: b})
}

func originOf(s *fingerprint.Sketch) (o Origin) {
	o.Sketch, _ = s.AppendBinary(nil)
	return o
}

func TestLikeness(t *testing.T) {
	w := newWriter(t)
	letter, other, line := w.words(70), w.words(70), w.words(10)
	for name, c := range map[string]struct {
		a, b *fingerprint.Sketch
		want Likeness
	}{
		"the same":               {w.sketch(letter, "a.test", "pdf"), w.sketch(letter, "a.test", "pdf"), Likeness{true, true, true, Greeting, true}},
		"other numbers":          {w.sketch(letter + "pay 120"), w.sketch(letter + "pay 987"), Likeness{Text: true, Change: Greeting, SameParts: true}},
		"another link":           {w.sketch(letter, "a.test"), w.sketch(letter, "b.test"), Likeness{Text: true, Change: Greeting}},
		"another invoice":        {w.sketch(letter, "true"), w.sketch(letter, "false"), Likeness{Text: true, Change: Greeting}},
		"a file more":            {w.sketch(letter), w.sketch(letter, "pdf"), Likeness{Text: true}},
		"a scanner's words":      {w.sketch(line, "scan"), w.sketch(line, "malware"), Likeness{Text: true}},
		"its words and its file": {w.sketch(line, "scan"), w.sketch(line, "scan"), Likeness{Text: true, File: true, Change: Greeting, SameParts: true}},
		"a sentence more":        {w.sketch(letter[:180]), w.sketch(w.words(15) + letter[:180]), Likeness{Text: true, SameParts: true}},
		"only a file":            {w.sketch(letter, "terms"), w.sketch(other, "terms"), Likeness{File: true, SameParts: true}},
		"only a link":            {w.sketch(letter, "a.test"), w.sketch(other, "a.test"), Likeness{Link: true, SameParts: true}},
		"only a line":            {w.sketch(letter + line), w.sketch(other + line), Likeness{SameParts: true}},
		"thanks":                 {w.sketch("thank you"), w.sketch("thank you"), Likeness{SameParts: true}},
	} {
		if there, back := compareWholes(c.a, c.b), compareWholes(c.b, c.a); there != c.want || back != c.want {
			t.Errorf("%s: %+v and %+v, want %+v", name, there, back, c.want)
		}
	}
	for s, want := range map[*fingerprint.Sketch]bool{w.sketch("thank you", "a.test"): false, w.sketch("", "pdf"): true, w.sketch(line): true} {
		if new(originOf(s)).IsComparable() != want {
			t.Errorf("%+v: comparable, want %t", s, want)
		}
	}
}

// The sketch of a long text is a sample, so the bounds are shares of many pairs. Where the first words are the same,
// the sample alone must tell, and a longer footer leaves less of it for the rest.
func TestCopiesAreToldFromMailWithTheSameFooter(t *testing.T) {
	const pairs = 300
	w := newWriter(t)
	for _, length := range []int{40, 70, 150, 400, 1000} {
		for _, c := range []struct {
			name        string
			write       func(shared string) string
			least, most [3]int // percent: listed, Words or closer, Greeting
		}{
			{"a greeting", func(s string) string { return "Dear " + w.words(1+w.IntN(2)) + s }, [3]int{100, 99, 85}, [3]int{100, 100, 100}},
			{"a name in three places", func(s string) string {
				name := w.words(2)
				return "Dear " + name + s[:90] + name + s[90:] + name
			}, [3]int{100, 90, 0}, [3]int{100, 100, 100}},
			{"other words above a footer", func(s string) string { return "Dear Ann, " + w.words(20+w.IntN(40)) + s }, [3]int{}, [3]int{100, 0, 0}},
			{"the same, after a long greeting", func(s string) string { return "Dear Sir or Madam, " + w.words(20+w.IntN(40)) + s }, [3]int{}, [3]int{100, 1 + length/35, 1 + length*length/150_000}},
		} {
			var got [3]int
			for range pairs {
				shared := w.words(length)
				l := compareWholes(w.sketch(c.write(shared)), w.sketch(c.write(shared)))
				for i, is := range [...]bool{l.Text, l.Change >= Words, l.Change == Greeting} {
					if is {
						got[i]++
					}
				}
			}
			t.Logf("%4d words, %s: %v of %d", length, c.name, got, pairs)
			for i, n := range got {
				if 100*n < c.least[i]*pairs || 100*n > c.most[i]*pairs {
					t.Errorf("%d words, %s: %v of %d, want %v to %v percent", length, c.name, got, pairs, c.least, c.most)
				}
			}
		}
	}
}

// deliver returns the origin of a known sender's message, which the catalogue then learns as good mail.
func (w writer) deliver(sender, text string) parsed {
	b := w.catalogue.Builder()
	defer b.Close()
	b.Text([]byte(text), false)
	whole, m := b.Finish(), New(beside{}, nil)
	m.Add(Origin{}, w.catalogue.ReportedFrom(whole, sender), whole)
	w.catalogue.Good.AddKnown(whole, sender)
	o, _ := m.get("")
	p, _ := o.parse()
	return p
}

func TestTemplateHidesNoLine(t *testing.T) {
	w := newWriter(t)
	head, foot, scam := w.words(400), w.words(400), w.words(12)
	send := func(insert string) parsed { return w.deliver("service.test", head+insert+foot) }
	early := send(scam)
	for range 6 {
		send(w.words(30))
	}
	one, again := send("Ann "+scam), send("Bob "+scam)
	if !sampleOf(one.own).isExcerpt || len(one.whole.Text) != keptHashes {
		t.Fatalf("the form of sketches has changed: %v", one.own.Text)
	}
	for name, other := range map[string]parsed{"a copy": again, "one from before the template was learned": early, "a report": {again.own, again.own}} {
		if l := compare(one, other); l.Change < Words {
			t.Errorf("%s: %+v", name, l)
		}
	}
	for range 20 {
		if l := compare(one, send(w.words(12))); l.Change != Passage {
			t.Fatalf("other mail in the same template: %+v", l)
		}
	}
}

// A text that several senders have had delivered is taken for a common passage.
func TestWaveThatIsLearnedIsStillFound(t *testing.T) {
	w := newWriter(t)
	lure, all := w.words(70), []parsed{}
	for i := range 12 {
		all = append(all, w.deliver(fmt.Sprint("taken", i, ".test"), w.words(30)+lure))
	}
	last := all[len(all)-1]
	if last.own == nil || compareWholes(last.own, all[0].whole).Text {
		t.Fatal("the text is not left out")
	}
	for i, other := range all {
		if !compare(last, other).Text {
			t.Errorf("copy %d is not found", i)
		}
	}
}

func FuzzCompare(f *testing.F) {
	w := newWriter(f)
	short, _ := w.sketch(w.words(20), "pdf").AppendBinary(nil)
	long, _ := w.sketch(w.words(200), "a.test").AppendBinary(nil)
	f.Add(short, long, long, []byte{})
	f.Fuzz(func(t *testing.T, x, wholeX, y, wholeY []byte) {
		a, isA := (&Origin{Sketch: x, Whole: wholeX}).parse()
		b, isB := (&Origin{Sketch: y, Whole: wholeY}).parse()
		if isA && isB && compare(a, b).IsCopy() != compare(b, a).IsCopy() {
			t.Error("only one is a copy of the other")
		}
	})
}
