package quarantine

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/policy"
	"sluice/quarantine/vault"
	"sluice/tracking"
)

// A kept message is held in the same way at its sender and in the vault.
type kept struct {
	subject, from, text, rule string
	sure                      bool
}

// inBothQuarantines runs a test with a function that holds a message for Ann, and one that returns the text of the digest
// of a time, or "" if none comes.
func inBothQuarantines(t *testing.T, test func(t *testing.T, w *vaulted, d *Desk, hold func(kept), digest func(clock string) string)) {
	for _, where := range []string{AtSender, InVault} {
		t.Run(where, func(t *testing.T) {
			w := newVaulted(t)
			d := w.start()
			test(t, w, d, func(m kept) { w.holdIn(where, m) }, func(clock string) string {
				w.sent, w.clock = nil, at(clock)
				if d.round(t.Context(), w.clock); len(w.sent) == 0 {
					return ""
				}
				return plainText(t, w.sent[0].text)
			})
		})
	}
}

func (w *vaulted) holdIn(where string, m kept) {
	w.clock = w.clock.Add(time.Second)
	score, weight := 11.0, policy.Weight{Sure: m.sure}
	if m.sure {
		score, weight.Withheld = 14.9, 4
	}
	if m.from == "" {
		m.from = "info@partner.test"
	}
	if where == AtSender {
		w.hold(w.clock, ann, m.from+m.subject, func(o *tracking.Outcome) {
			o.Subject, o.From, o.HeaderFrom, o.Score, o.To[0].Weight, o.Findings = m.subject, m.from, m.from, score, weight, []tracking.Finding{{Rule: m.rule}}
		})
		return
	}
	card := vault.Card{
		Tenant: "school", Mailbox: ann, Subject: m.subject, From: m.from, Envelope: vault.Envelope{From: m.from, To: ann}, Text: m.text,
		Score: score, Withheld: weight.Withheld, Sure: m.sure, Findings: []vault.Finding{{Rule: m.rule}},
	}
	if _, err := w.vault.Begin(vault.Held).Commit(w.t.Context(), card); err != nil {
		w.t.Fatal(err)
	}
}

func wantIn(t *testing.T, text string, want []string, never ...string) {
	t.Helper()
	for _, s := range want {
		if !strings.Contains(text, s) {
			t.Errorf("%q is missing in:\n%s", s, text)
		}
	}
	for _, s := range never {
		if strings.Contains(text, s) {
			t.Errorf("%q is in:\n%s", s, text)
		}
	}
}

// openAfter opens the link that follows some words.
func openAfter(t *testing.T, d *Desk, text, words string) Link {
	t.Helper()
	found := regexp.MustCompile(words + `\S*/q/(?:review/)?(\S+)`).FindStringSubmatch(text)
	if found == nil {
		t.Fatalf("no link after %q in:\n%s", words, text)
	}
	l, ok, err := d.Open(t.Context(), found[1])
	if !ok || err != nil {
		t.Fatal(ok, err)
	}
	return l
}

func TestSureSpamWaitsAndIsCountedOnce(t *testing.T) {
	inBothQuarantines(t, func(t *testing.T, w *vaulted, d *Desk, hold func(kept), digest func(string) string) {
		hold(kept{subject: "pills", sure: true})
		for _, clock := range []string{"15 08:00", "15 08:10"} {
			if got := digest(clock); got != "" {
				t.Fatalf("sure spam alone has caused a digest:\n%s", got)
			}
		}
		if f, _ := d.searchBacklog(t.Context(), w.clock.Add(time.Second)); len(f.entries) > 0 {
			t.Error("each round reads its card again")
		}
		hold(kept{subject: "watches", sure: true})
		hold(kept{subject: "minutes"})
		text := digest("16 08:00")
		wantIn(t, text, []string{"1 message is held for ann@school.test", "minutes", "2 more are almost certainly spam."}, "pills", "watches")
		if l := openAfter(t, d, text, "Deliver: "); len(l.Others) > 0 || l.Sure != 2 || l.OfSure {
			t.Errorf("beside a row: %+v", l)
		}
		l := openAfter(t, d, text, "See them: ")
		if subjects(l.Others) != "pills watches" || !l.OfSure || l.Sure != 0 {
			t.Fatalf("behind the count: %+v", l)
		}
		if _, ok := l.Find(l.Others[0].ID); !ok {
			t.Error("it cannot be released")
		}
		hold(kept{subject: "agenda"})
		wantIn(t, digest("17 08:00"), []string{"agenda"}, "certainly")
	})
}

func TestKnownSendersAreNeverOnlyCounted(t *testing.T) {
	inBothQuarantines(t, func(t *testing.T, w *vaulted, d *Desk, hold func(kept), digest func(string) string) {
		w.listing["friend@club.test"] = policy.Allowed
		hold(kept{subject: "pills", sure: true})
		hold(kept{subject: "wanted", sure: true})
		want := []string{"replies.known", "replies.answer", "reputation.good"}
		for _, rule := range want {
			hold(kept{subject: rule, rule: rule, sure: true})
		}
		if strings.HasSuffix(t.Name(), InVault) { // at its sender it passes
			hold(kept{subject: "allowed", from: "friend@club.test", sure: true})
			want = append(want, "allowed")
		}
		asked, _, _ := d.List(t.Context(), Query{Owners: []string{ann}, Text: "wanted"})
		w.put(settings.Ask, asked[0].ID)
		text := digest("15 08:00")
		wantIn(t, text, append(want, "1 more is almost"), "pills")
		wantIn(t, subjects(openAfter(t, d, text, "Deliver: ").Others), []string{"wanted"}, "pills")
	})
}

func TestFullDigestHasARowForEach(t *testing.T) {
	inBothQuarantines(t, func(t *testing.T, w *vaulted, _ *Desk, hold func(kept), digest func(string) string) {
		w.plan = func(string) Plan { return Plan{At: []string{"08:00"}, Full: true} }
		hold(kept{subject: "pills", from: "a@one.test", sure: true})
		hold(kept{subject: "pills", from: "b@two.test", sure: true})
		wantIn(t, digest("15 08:00"), []string{"2 messages are held", "a@one.test", "b@two.test"}, "certainly", "like it")
	})
}

func TestSureSpamCausesNoEarlyDigest(t *testing.T) {
	w := newVaulted(t)
	w.early, w.clock = true, at("15 12:00")
	d := w.start()
	w.holdIn(AtSender, kept{subject: "pills", sure: true})
	w.clock = at("15 12:30")
	if d.round(t.Context(), w.clock); len(w.sent) > 0 {
		t.Fatal("sure spam alone has caused a digest")
	}
	w.holdIn(AtSender, kept{subject: "minutes"})
	w.clock = at("15 13:00")
	if d.round(t.Context(), w.clock); len(w.sent) != 1 {
		t.Fatalf("%d digests", len(w.sent))
	}
	wantIn(t, plainText(t, w.sent[0].text), []string{"minutes", "1 more is almost"}, "pills")
}

func TestLinksReachAllSureSpam(t *testing.T) {
	w := newVaulted(t)
	d := w.start()
	for i := range maxOthers + 6 {
		w.holdIn(InVault, kept{subject: fmt.Sprint("m", i), sure: i > 0})
	}
	w.clock = at("15 08:00")
	d.round(t.Context(), w.clock)
	first := openAfter(t, d, plainText(t, w.sent[0].text), "See them: ")
	second := openAfter(t, d, first.SurePath, "")
	if len(first.Others) != maxOthers || first.Sure != 5 || subjects(second.Others) != "m201 m202 m203 m204 m205" || second.Sure != 0 {
		t.Errorf("%d and %d more, then %s", len(first.Others), first.Sure, subjects(second.Others))
	}
}

func TestCopiesShareARow(t *testing.T) {
	inBothQuarantines(t, func(t *testing.T, _ *vaulted, d *Desk, hold func(kept), digest func(string) string) {
		hold(kept{subject: "prize", from: "a@one.test", text: prose(rand.New(rand.NewPCG(1, 2)), 50)})
		hold(kept{subject: "minutes"})
		hold(kept{subject: "prize", from: "b@two.test", text: prose(rand.New(rand.NewPCG(1, 2)), 50)})
		hold(kept{subject: "prize", from: "c@three.test"})
		text := digest("15 08:00")
		if strings.HasSuffix(t.Name(), AtSender) { // no text is known there
			wantIn(t, text, []string{"a@one.test", "b@two.test", "c@three.test"}, "like it")
			return
		}
		wantIn(t, text, []string{"4 messages are held", "a@one.test", "minutes", "c@three.test", "1 more like it"}, "b@two.test")
		if l := openAfter(t, d, text, "See all: "); l.Held.From != "a@one.test" || subjects(l.Others) != "prize minutes prize" {
			t.Errorf("%s, then %s", l.Held.From, subjects(l.Others))
		}
	})
}

func prose(r *rand.Rand, words int) string {
	var text strings.Builder
	for range words {
		fmt.Fprint(&text, "w", r.IntN(300), " ")
	}
	return text.String()
}

func TestWhatIsACopy(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	letter := prose(r, 200)
	first := Held{From: "a@one.test", subject: "Invoice 1", Size: 2000, sketch: sketchText("Dear Ann, " + letter)}
	for name, c := range map[string]struct {
		change func(*Held)
		want   bool
	}{
		"another greeting and subject": {func(h *Held) { h.subject, h.sketch = "Hello", sketchText("Hi there "+letter) }, true},
		"another text":                 {func(h *Held) { h.sketch = sketchText(prose(r, 200)) }, false},
		"the sender's next invoice":    {func(h *Held) { h.From, h.subject = first.From, "Invoice 2" }, false},
		"no text":                      {func(h *Held) { h.From, h.sketch, h.Size = first.From, 0, 2100 }, true},
		"no text, and another sender":  {func(h *Held) { h.sketch = 0 }, false},
		"no text, and another size":    {func(h *Held) { h.From, h.sketch, h.Size = first.From, 0, 3000 }, false},
		"no text, and another subject": {func(h *Held) { h.sketch, h.subject = 0, "Invoice 2" }, false},
		"a known sender":               {func(h *Held) { h.known = true }, false},
		"phishing":                     {func(h *Held) { h.Phishing = true }, false},
	} {
		h := first
		h.From = "b@two.test"
		if c.change(&h); h.isCopyOf(&first) != c.want {
			t.Errorf("%s: a copy is %t", name, !c.want)
		}
	}
	for range 2000 {
		if h := (Held{sketch: sketchText(prose(r, leastWords+r.IntN(200)))}); h.isCopyOf(&first) {
			t.Fatal("a text of the same words is a copy")
		}
	}
}

// BenchmarkDigestOfMany is a round with one digest. Half of the messages are sure, and none is a copy.
func BenchmarkDigestOfMany(b *testing.B) {
	for _, n := range []int{1000, 10_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			w := newWorld(nil, clockAt(at("15 08:00")))
			for i := range n {
				w.hold(at("14 09:00").Add(time.Duration(i)*time.Second), ann, fmt.Sprint(i), func(o *tracking.Outcome) {
					o.To[0].Weight = policy.Weight{Withheld: float64(i*7919%1000) / 100, Sure: i%2 == 0}
				})
			}
			conf := w.desk("pod-1").Config
			conf.Mail = w.log
			for b.Loop() {
				w.sent = nil
				clear(w.notes)
				if New(conf).round(b.Context(), w.now()); len(w.sent) != 1 {
					b.Fatalf("%d digests", len(w.sent))
				}
			}
		})
	}
}
