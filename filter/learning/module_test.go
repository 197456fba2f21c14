package learning

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"sluice/filter"
	"sluice/filter/links"
	"sluice/filter/sender"
	"sluice/policy"
	"sluice/test/released"
)

func TestFindings(t *testing.T) {
	p := newNetwork().add(t)
	if points := p.send(mail{domain: "early.test", text: spamText(99)}); points != 0 || !strings.Contains(p.Status().Lack, "has 0 and 0") {
		t.Errorf("without examples: %v points, %+v", points, p.Status())
	}
	teach(p)
	p.want(40, 40)
	if s := p.Status(); !s.Counts || s.Lack != "" {
		t.Fatalf("%+v", s)
	}
	if points := p.send(mail{domain: "new.test", text: spamText(100)}); points != 5 {
		t.Errorf("a stranger's spam: %v", points)
	}
	p.known().File(t.Context(), "y.test", []string{"firm1.test"})
	if points := p.send(mail{domain: "firm1.test", text: spamText(101)}); points != 2 {
		t.Errorf("the same of a known sender: %v", points)
	}
	if points := p.send(mail{domain: "firm1.test", text: spamText(101), forged: true}); points != 5 {
		t.Errorf("the same in his name: %v", points)
	}
	count := map[float64]int{}
	for i := range 20 {
		m := mail{domain: fmt.Sprintf("firm%d.test", 20+i), text: goodText(100 + i)}
		if points := p.send(m); points != 0 {
			t.Errorf("a stranger's good mail: %v", points)
		}
		count[p.send(m)]++
	}
	if count[-2] == 0 || count[-2]+count[0] != 20 {
		t.Errorf("points of good mail: %v", count)
	}
	p.Set(Settings{Every: time.Minute, Memory: usual.Memory})
	if p.want(0, 0); p.Status().Waiting != 0 || p.Status().Counts {
		t.Errorf("turned off: %+v", p.Status())
	}
}

// Neither time nor the model's own verdict labels what the model doubts.
func TestSpammerStaysStranger(t *testing.T) {
	p := newNetwork().add(t)
	teach(p)
	for i, want := range []float64{5, 5, 5} {
		if points := p.send(mail{domain: "steady.test", text: spamText(100 + i)}); points != want {
			t.Errorf("message %d: %v points", i, points)
		}
	}
	p.send(mail{domain: "steady.test", text: spamText(104), points: 3}) // tagged, but not without the model
	p.want(40, 40)
	p.send(mail{domain: "steady.test", text: goodText(100)})
	if points := p.send(mail{domain: "steady.test", text: spamText(105)}); points != 5 {
		t.Errorf("after a message that has passed: %v points", points)
	}
	p.want(41, 40)
	released.VouchForSender(p.known().Memory, "y.test", "wanted.test")
	if points := p.send(mail{domain: "wanted.test", text: spamText(106)}); points != 2 {
		t.Errorf("on a person's word: %v points", points)
	}
}

func TestLabelsOfOutcomes(t *testing.T) {
	verdict := func(v string) func(*filter.Outcome) {
		return func(o *filter.Outcome) { o.Verdict, o.Tagged = v, false }
	}
	release := func(o *filter.Outcome) { o.Tagged, o.Recipients[0].Released = false, true }
	strict := func(o *filter.Outcome) { o.Tagged, o.Threshold, o.Score = true, 1, 9 }
	allowed := func(o *filter.Outcome) { o.Findings = append(o.Findings, policy.Finding{Rule: policy.RuleAllow}) }
	for name, c := range map[string]struct {
		mails      []mail
		good, spam int
	}{
		"a stranger":                      {[]mail{{text: "a"}}, 0, 0},
		"he writes again":                 {[]mail{{text: "a"}, {text: "b"}}, 2, 0},
		"nothing proves him":              {[]mail{{text: "a", forged: true}, {text: "b", forged: true}}, 0, 0},
		"a forgery in his name":           {[]mail{{text: "a"}, {text: "b"}, {text: "c", forged: true, points: 7}}, 2, 1},
		"tagged":                          {[]mail{{points: 6}}, 0, 1},
		"held at each attempt":            {[]mail{{points: 11, change: verdict("held")}, {points: 11, change: verdict("held")}}, 0, 1},
		"held, then released":             {[]mail{{points: 11, change: verdict("held")}, {points: 11, change: release}}, 0, 1},
		"released, and he writes again":   {[]mail{{text: "a", change: release}, {text: "b"}, {text: "c"}}, 2, 0},
		"deferred":                        {[]mail{{points: 7, change: verdict("deferred")}}, 0, 0},
		"by a tenant's strict settings":   {[]mail{{points: 2, change: strict}}, 0, 0},
		"on an allow list":                {[]mail{{points: 7, change: allowed}}, 0, 0},
		"a known sender is tagged":        {[]mail{{text: "a"}, {text: "b"}, {text: "c"}, {text: "d"}, {text: "e", points: 7}}, 4, 0},
		"two harmless letters, then spam": {[]mail{{text: "a"}, {text: "b"}, {text: "c", points: 7}}, 0, 1},
		"the same, then doubtful mail":    {[]mail{{text: "a"}, {text: "b"}, {text: "c", points: 4}}, 2, 0},
		"doubtful mail comes first":       {[]mail{{text: "a", points: 4}, {text: "b"}, {text: "c"}}, 2, 0},
	} {
		t.Run(name, func(t *testing.T) {
			p := newNetwork().add(t)
			for i, m := range c.mails {
				m.id, m.domain = fmt.Sprint(i), "x.test"
				p.send(m)
			}
			p.want(c.good, c.spam)
		})
	}
}

func TestSkippedMailIsNoExample(t *testing.T) {
	p, m := newNetwork().add(t), mail{domain: "x.test", points: 9}
	module := Module{Learner: p.Learner, Skips: func(*filter.Session, *filter.Envelope) bool { return true }}
	pass(t, "1", "ann@y.test", m.content(), func(run *filter.Run, _ []policy.Finding) {
		run.Ended(filter.Outcome{Verdict: "delivered", Tagged: true, Score: 9})
	}, sender.Module{}.Entry(), module.Entry(), filter.Entry{Module: witness{mail: m}})
	if p.want(0, 0); p.Status().Waiting != 0 {
		t.Error("it waits for a label")
	}
}

func TestFeatures(t *testing.T) {
	const message = "From: a@x.test\r\nSubject: news\r\nContent-Type: multipart/alternative; boundary=\"--=_ab12\"\r\n\r\n----=_ab12\r\n" +
		"Content-Type: text/html\r\n\r\n<p style='color: red'>Hello <a href='https://www.x.test/'>there</a></p>\r\n----=_ab12--\r\n"
	p := newNetwork().add(t)
	plain := p.sample([]byte(message))
	differing := func(other *Sample) (differ string) {
		a, b := plain.list, other.list
		for g, name := range []string{"text", "build", "markup"} {
			if !slices.Equal(a[:plain.sizes[g]], b[:other.sizes[g]]) {
				differ += name + " "
			}
			a, b = a[plain.sizes[g]:], b[other.sizes[g]:]
		}
		return strings.TrimSpace(differ)
	}
	for _, c := range [][3]string{
		{"From:", "Return-Path: <a@x.test>\r\nDelivered-To: b@y.test\r\nRECEIVED: by y\r\nX-Spam-Flag: YES\r\nX-Sluice-Id: 1\r\nFrom:", ""},
		{"news", "[SPAM] news", ""},
		{"Hello", "Hallo", "text"},
		{"From:", "X-Campaign: 1\r\nFrom:", "build"},
		{"https://www", "http://go.a", "build"},
		{"color", "width", "markup"},
		{"<a href", "<a rel=x href", "markup"},
		{"</p>", "<u>", "markup"},
	} {
		if got := differing(p.sample([]byte(strings.Replace(message, c[0], c[1], 1)))); got != c[2] {
			t.Errorf("%q instead of %q changes %q, want %q", c[1], c[0], got, c[2])
		}
	}
	other := newNetwork().add(t, func(c *Config) { c.Key[0]++ }).sample([]byte(message))
	if slices.ContainsFunc(other.list[:10], func(i uint16) bool { return slices.Contains(plain.list[:10], i) }) || other.text == plain.text || other.sender == plain.sender {
		t.Error("another key gives the same hashes")
	}
	var huge strings.Builder
	for i := range 5000 {
		fmt.Fprintf(&huge, `<t%d a%d=1 style="p%d:0"><a href="http://h%d.test/">w%d</a>`, i, i, i, i, i)
	}
	x := example{features: p.sample(mail{domain: "x.test", text: huge.String()}.content()).features}
	if _, err := parseExamples(x.appendWhole(nil), true); err != nil || x.countOctets() > 12<<10 {
		t.Errorf("a huge page takes %d octets: %v", x.countOctets(), err)
	}
}

// Pods of different versions share features. If this test fails, raise formatVersion.
func TestFeaturesStayTheSame(t *testing.T) {
	s := newNetwork().add(t).sample(mail{domain: "x.test", text: `<b style="top:0" id=1>Hi</b>`}.content())
	x := example{head{Text: s.text, Sender: s.sender}, s.features}
	if got := fmt.Sprintf("%v %x", s.sizes, newKey([32]byte{}).hashTextAtOnce(x.appendWhole(nil))); got != "[50 14 4] d741c9e809c0adce" {
		t.Error(got)
	}
}

// BenchmarkMessage reports the processor time that the module adds to a message, with a model that counts. It reads the
// .eml files two levels below $SLUICE_MAIL, or else a newsletter of its own.
func BenchmarkMessage(b *testing.B) {
	var messages [][]byte
	names, _ := filepath.Glob(os.Getenv("SLUICE_MAIL") + "/*/*/*.eml")
	for _, name := range names {
		content, err := os.ReadFile(name)
		if err != nil {
			b.Fatal(err)
		}
		messages = append(messages, bytes.ReplaceAll(bytes.ReplaceAll(content, []byte("\r\n"), []byte("\n")), []byte("\n"), []byte("\r\n")))
	}
	if messages == nil {
		messages = [][]byte{mail{domain: "x.test", text: strings.Repeat(goodText(1)+`<a href="https://x.test/">more</a>`+"\r\n", 100)}.content()}
	}
	p := newNetwork().add(b)
	teach(p)
	var chains [2]*filter.Chain
	for i, module := range []filter.Module{shownReader{}, Module{Learner: p.Learner}} {
		chains[i], _ = filter.New(filter.Entry{Module: filter.Content{}}, filter.Entry{Module: links.Module{}},
			sender.Module{Alone: true}.Entry(), filter.Entry{Module: module})
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var took [2]time.Duration
	for n := 0; b.Loop(); n++ {
		for _, i := range []int{n % 2, 1 - n%2} { // the second has the message in the processor's cache
			began := readThreadTime()
			passChain(b, chains[i], "1", "ann@y.test", messages[n/2%len(messages)], func(run *filter.Run, _ []policy.Finding) {
				run.Ended(filter.Outcome{Verdict: "delivered"})
			})
			took[i] += readThreadTime() - began
		}
	}
	b.ReportMetric(float64(took[0].Microseconds())/float64(b.N), "µs-without")
	b.ReportMetric(float64((took[1]-took[0]).Microseconds())/float64(b.N), "µs-added")
}

// readThreadTime returns the processor time of this thread, which other programs do not add to.
func readThreadTime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t) // Linux has this clock
	return time.Duration(t.Nano())
}

// A shownReader asks for visible text, as fingerprints do anyway.
type shownReader struct{}

func (shownReader) Name() string { return "shown" }

func (shownReader) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	filter.Shown.Subscribe(ch, func(filter.ShownText) {})
	return nil
}
