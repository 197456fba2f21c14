package learning

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
	"pgregory.net/rapid"

	"sluice/filter"
	"sluice/filter/headers"
	"sluice/filter/sender"
	"sluice/policy"
	"sluice/test/released"
	"sluice/test/smtptest"
	"sluice/test/storetest"
)

// stored returns the message as a server stores it that has verified its signature. The higher n, the later.
func (m mail) stored(n int) string {
	at := time.Date(2020, 1, 1, 0, n, 0, 0, time.UTC).Format(time.RFC1123Z)
	return "Authentication-Results: mx.y.test; dkim=pass header.d=" + m.domain + "\r\n" +
		"Received: from out.test (out.test [192.0.2.1]) by mx.y.test; " + at + "\r\n" + string(m.content())
}

func goodStored(i int) string {
	return mail{domain: fmt.Sprintf("firm%d.test", i), text: goodText(i)}.stored(i)
}
func spamStored(i int) string {
	return mail{domain: fmt.Sprintf("shop%d.test", i), text: spamText(i)}.stored(i)
}

// An adder adds a message to a Lesson. Its name is its domain.
type adder func(Kind, string)

// folders returns what adds n messages of each kind.
func folders(n int) func(adder) {
	return func(add adder) {
		for i := range n {
			add(Good, goodStored(i))
			add(Spam, spamStored(i))
		}
	}
}

// learn has a whole Lesson. more are further modules of its chain.
func (p *pod) learn(c LessonConfig, fill func(adder), more ...filter.Entry) Summary {
	p.t.Helper()
	c.MostOctets, c.Known = 1<<20, p.known()
	c.Pass = func(_ context.Context, s *Sampler, message []byte, _ time.Time) {
		pass(p.t, "", "ann@y.test", message, func(*filter.Run, []policy.Finding) {},
			append(more, sender.Module{Alone: true}.Entry(), filter.Entry{Module: s})...)
	}
	n, err := p.BeginLesson(c)
	if err != nil {
		p.t.Fatal(err)
	}
	defer n.Close()
	fill(func(kind Kind, message string) {
		_, name, _ := strings.Cut(message, "From: a@")
		name, _, _ = strings.Cut(name, "\r")
		n.Add(p.t.Context(), kind, name, []byte(message))
	})
	s, err := n.Finish(p.t.Context())
	if err != nil {
		p.t.Fatal(err)
	}
	return s
}

func (p *pod) listSorted() []*example {
	return slices.SortedFunc(slices.Values(p.listExamples()), func(a, b *example) int { return cmp.Compare(a.ID, b.ID) })
}

func TestMarksTeachNothing(t *testing.T) {
	below := func(fields string) func(string) string {
		return func(m string) string { return strings.Replace(m, "Subject:", fields+"\r\nSubject:", 1) }
	}
	subject := func(s string) func(string) string {
		return func(m string) string { return strings.Replace(m, "Subject: news", "Subject: "+s, 1) }
	}
	learn := func(n int, mark func(string) string) []*example {
		p := newNetwork().add(t)
		p.learn(LessonConfig{SubjectMark: "Werbung:"}, func(add adder) {
			for i := range n {
				add(Spam, mark(spamStored(i)))
			}
		}, filter.Entry{Module: headers.Module{}})
		return p.listSorted()
	}
	for name, c := range map[string]struct {
		n    int
		mark func(string) string
	}{
		"on top":        {1, func(m string) string { return "Verdict: bad\r\nX-Sluice-Id: 1\r\nReceived: by store.y.test\r\n" + m }},
		"known filters": {1, below("X-Spam-Report: f\xfcr\r\n\tmore\r\nX-Rspamd-Score: 9\r\nX-MS-Exchange-Organization-SCL: 5\r\nX-Gm-Spam: 1\r\nX-Firm-MailScanner: 1")},
		"a strange one": {leastExamples, below("X-Sentinel: 9")},
		"stars":         {1, subject("*** SPAM 9.1 *** news")},
		"two marks":     {1, subject("[EXTERNAL] {Spam?} news")},
		"at the end":    {1, subject("news [SPAM]")},
		"encoded":       {1, subject("=?UTF-8?B?W1NQQU1dIG5ld3M=?=")},
		"the site's":    {1, subject("Werbung: news")},
		"wrapped": {1, func(m string) string {
			return "Received: from localhost by mx.y.test with SpamAssassin\r\nFrom: a@shop.test\r\nContent-Type: multipart/mixed;\r\n\tboundary=\"=_1\"\r\n\r\n" +
				"--=_1\r\n\r\nThis may be spam.\r\n--=_1\r\nContent-Type: message/rfc822; x-spam-type=original\r\n\r\n" + m + "\r\n--=_1--\r\n"
		}},
	} {
		if got, want := learn(c.n, c.mark), learn(c.n, strings.Clone); len(want) != c.n || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: the examples differ", name)
		}
	}
}

func TestMisfiledMailIsLeftOut(t *testing.T) {
	smtptest.Unraced(t, "one goroutine teaches and fits")
	good := func(add adder) {
		for i := range 100 {
			add(Good, goodStored(i))
		}
		for i := range 10 {
			add(Good, spamStored(100+i))
		}
		for i := range leastHabit {
			add(Good, mail{domain: "wanted.test", text: spamText(200 + i)}.stored(i))
		}
	}
	spam := func(add adder) {
		for i := range 100 {
			add(Spam, spamStored(i))
		}
		for i := range 10 {
			add(Spam, goodStored(100+i))
		}
	}
	p := newNetwork().add(t)
	s := p.learn(LessonConfig{}, func(add adder) { good(add); spam(add) })
	if s.Taken != (Counts{Good: 103, Spam: 100}) || s.LeftOut != (LeftOut{Misfiled: 20}) || !strings.HasPrefix(s.Misfiled[0], "shop10") || !s.Counts {
		t.Errorf("%+v", s)
	}
	if k := p.known(); k.Is("", "shop100.test") || !k.Is("", "wanted.test") || !k.Is("y.test", "firm1.test") {
		t.Error("the wrong senders are known")
	}
	before := p.listSorted()
	if p.learn(LessonConfig{}, func(add adder) { spam(add); good(add) }); !reflect.DeepEqual(before, p.listSorted()) {
		t.Error("learning twice has changed the examples")
	}
	apart := newNetwork().add(t)
	apart.learn(LessonConfig{}, good)
	apart.learn(LessonConfig{}, spam)
	apart.want(103, 100)
}

func TestLessonReachesAllPods(t *testing.T) {
	n := newNetwork()
	p, other := n.add(t), n.add(t)
	// More than the shelf for opinions holds, which must not limit an undo.
	for _, one := range []*pod{p, other} {
		one.Set(Settings{On: true, Every: time.Minute, Memory: LeastMemory})
	}
	s := p.learn(LessonConfig{}, folders(200))
	if other.refit(t.Context()); other.Status().Good != 200 || !other.Status().Counts || s.Taken.Spam != 200 {
		t.Fatalf("%+v after %+v", other.Status(), s)
	}
	other.learn(LessonConfig{Undo: true}, folders(200))
	p.want(0, 0)
	p.learn(LessonConfig{}, folders(200))
	other.want(200, 200)
}

func TestLessonIsKept(t *testing.T) {
	smtptest.Unraced(t, "one goroutine teaches and fits")
	bucket := storetest.NewFaulty("one")
	start := func() *pod {
		p := newNetwork().add(t, keepIn(bucket, "secret"))
		p.Start(t.Context())
		return p
	}
	p := start()
	bucket.Set(storetest.Down)
	if s := p.learn(LessonConfig{}, folders(40)); s.Kept || !strings.Contains(s.Unkept, "No store has") || !s.Counts {
		t.Errorf("while the store is down: %+v", s)
	}
	bucket.Set(nil)
	if s := p.learn(LessonConfig{}, folders(40)); !s.Kept {
		t.Errorf("%+v", s)
	}
	start().want(40, 40) // as after a kill
	start().learn(LessonConfig{Undo: true}, folders(40))
	start().want(0, 0)
}

// A finder publishes one finding, as module sender.
type finder struct{ rule string }

func (finder) Name() string { return "sender" }

func (f finder) Open(s *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	ch.Publish(policy.Finding{Rule: f.rule})
	return sender.Module{Alone: true}.Open(s, e, ch)
}

// Whether a sender is new says nothing about stored mail, and every first spam would teach it.
func TestFindingsAboutTheSenderAreNoFeatures(t *testing.T) {
	p := newNetwork().add(t)
	read := func(more ...filter.Entry) features {
		s := &Sampler{Learner: p.Learner}
		pass(t, "", "ann@y.test", []byte(goodStored(1)), func(*filter.Run, []policy.Finding) {}, append(more, filter.Entry{Module: s})...)
		return s.Sample.features
	}
	for _, rule := range []string{"sender.first", "sender.unproven"} {
		if !reflect.DeepEqual(read(sender.Module{Alone: true}.Entry()), read(filter.Entry{Module: finder{rule}})) {
			t.Errorf("%s is a feature", rule)
		}
	}
}

func TestLessonYieldsToReports(t *testing.T) {
	smtptest.Unraced(t, "one goroutine teaches and fits")
	p := newNetwork().add(t)
	p.learn(LessonConfig{}, folders(40))
	p.enterOpinion(t.Context(), Opinion{Ham: true, Sample: p.sample(mail{domain: "shop1.test", text: spamText(1)}.content())})
	released.DoubtSender(p.known().Memory, "y.test", "firm1.test")
	if s := p.learn(LessonConfig{}, folders(40)); s.LeftOut.Reported != 1 || s.Changed != 0 || p.known().Is("y.test", "firm1.test") {
		t.Errorf("%+v", s)
	}
	p.learn(LessonConfig{Undo: true}, folders(40))
	p.want(1, 0)
}

func TestLessonKeepsTheLimits(t *testing.T) {
	smtptest.Unraced(t, "one goroutine teaches and fits")
	p := newNetwork().add(t)
	s := p.learn(LessonConfig{Tenant: "z.test"}, func(add adder) {
		for i := range 2 * mostPending {
			add(Good, mail{domain: "busy.test", text: goodText(i)}.stored(i*7%(2*mostPending)))
		}
	})
	oldest := slices.MinFunc(p.listExamples(), func(a, b *example) int { return cmp.Compare(a.Arrived, b.Arrived) })
	if s.Taken.Good != mostOfSender || s.LeftOut.Surplus != 2*mostPending-mostOfSender ||
		oldest.Arrived != time.Date(2020, 1, 1, 0, 2*mostPending-mostOfSender, 0, 0, time.UTC).UnixNano() {
		t.Errorf("one sender: %+v, from %d", s, oldest.Arrived)
	}
	s = p.learn(LessonConfig{Tenant: "y.test"}, folders(500))
	if s.Taken != (Counts{Good: 500, Spam: 500}) || s.Trial.Good != 500 || len(s.Limits) > 0 {
		t.Errorf("one of two tenants: %+v", s)
	}
	if k := p.known(); !k.Is("y.test", "firm1.test") || k.Is("z.test", "firm1.test") {
		t.Error("a tenant's senders are not his own")
	}
	if s = p.learn(LessonConfig{Tenant: "z.test", Undo: true}, folders(500)); s.Changed+s.Senders != 0 {
		t.Errorf("a tenant has undone another's lesson: %+v", s)
	}
}

func TestSentMailMakesKnown(t *testing.T) {
	p := newNetwork().add(t)
	s := p.learn(LessonConfig{}, func(add adder) {
		add(Sent, "From: ann@y.test\nTo: Bo <bo@mail.a.test>,\n cy@b.test\nCc: di@c.test\n\nHello\n")
		add(Sent, "From: ann@y.test\nTo: x@spam.test\nAuto-Submitted: auto-replied\n\nAway\n")
		add(Sent, "From: ann@y.test\nTo: "+strings.Repeat("x@many.test, ", mostPersonal+1)+"\n\nHello\n")
		add(Sent, "no mail")
	})
	if s.Senders != 3 || s.Taken.Sent != 1 || s.LeftOut != (LeftOut{Impersonal: 2, Unreadable: 1}) || !p.known().Is("y.test", "a.test") {
		t.Errorf("%+v", s)
	}
}

func TestProvenModelTagsAlone(t *testing.T) {
	smtptest.Unraced(t, "one goroutine teaches and fits")
	// Good mail is pages, and spam is plain text: so a plain letter is built like spam.
	plain := func(i int) string {
		return writeText(i, "bargain miracle slimming exclusive jackpot voucher hurry unlock secret gadget discount claim", "%s")
	}
	for n, want := range map[int]float64{leastForSure - 1: strangerPoints, leastForSure: surePoints} {
		p := newNetwork().add(t)
		s := p.learn(LessonConfig{}, func(add adder) {
			for i := range n {
				add(Good, goodStored(i))
				add(Spam, mail{domain: fmt.Sprintf("shop%d.test", i), text: plain(i)}.stored(i))
			}
		})
		if s.TagsAlone != (want == surePoints) || p.Status().TagsAlone != s.TagsAlone {
			t.Errorf("%d examples: %+v", n, s)
		}
		links := strings.Repeat(` <a href="https://new.test/">claim</a>`, 3)
		for name, c := range map[string]struct {
			mail
			points float64
		}{
			"a stranger's spam": {mail{domain: "new.test", text: plain(900) + links}, want},
			"with a trait":      {mail{domain: "new2.test", text: plain(901), points: 1}, want},
			"a known sender's":  {mail{domain: "firm1.test", text: plain(902) + links}, knownPoints},
		} {
			if points := p.send(c.mail); points != c.points {
				t.Errorf("%d examples, %s: %v points, want %v", n, name, points, c.points)
			}
		}
		if points := p.send(mail{domain: "home.test", text: "来週の打ち合わせは火曜日でよろしいでしょうか。"}); points >= tagScore {
			t.Errorf("%d examples: a letter in Japanese gets %v points for its form", n, points)
		}
	}
}

// checkStored checks that a message that was taken apart is put together again, with its body as it was.
func checkStored(t *testing.T, message string) {
	m := readStored([]byte(message), "mx.y.test")
	m.listCorrespondents(nil)
	m.identify(nil)
	if out := string(m.appendUnmarked(nil, "[SPAM]")); !strings.Contains(message, string(m.rest)) || !strings.HasSuffix(out, string(m.rest)) {
		t.Errorf("%q became %q", message, out)
	}
}

func TestStoredMailKeepsItsBody(t *testing.T) {
	pieces := slices.AppendSeq([]string{"\n", " ", ":", "To: a@", "Content-Type: multipart/mixed; boundary=b\n", "\n--b\n",
		"Content-Type: a/b; x-spam-type=original\n"}, strings.Lines(spamStored(1)))
	for seed := range 500 {
		checkStored(t, strings.Join(rapid.SliceOf(rapid.SampledFrom(pieces)).Example(seed), ""))
	}
}

func FuzzStoredMail(f *testing.F) {
	f.Add(spamStored(1))
	f.Fuzz(checkStored)
}

// BenchmarkLesson learns from 100,000 messages of 10 kB, each newer than the last and from another sender, so that
// all must be read. It reports the processor time for each, with all fits, and the heap after 20,000 and after all.
func BenchmarkLesson(b *testing.B) {
	const messages = 100_000
	readTime := func() time.Duration {
		var t unix.Timespec
		_ = unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &t)
		return time.Duration(t.Nano())
	}
	var texts [2][100]string
	for i := range 100 {
		texts[0][i], texts[1][i] = strings.Repeat(goodText(i)+"\r\n", 30), strings.Repeat(spamText(i)+"\r\n", 30)
	}
	for b.Loop() {
		began := readTime()
		newNetwork().add(b).learn(LessonConfig{}, func(add adder) {
			for i := 1; i <= messages; i++ {
				add([]Kind{Good, Spam}[i%2], mail{domain: fmt.Sprintf("d%d.test", i), text: texts[i%2][i/2%100]}.stored(i))
				if i == messages/5 || i == messages {
					var m runtime.MemStats
					runtime.GC()
					runtime.ReadMemStats(&m)
					b.ReportMetric(float64(m.HeapAlloc>>20), fmt.Sprintf("MiB-after-%d", i))
				}
			}
		}, filter.Entry{Module: headers.Module{}})
		b.ReportMetric((readTime()-began).Seconds()*1000/messages, "CPU-ms/message")
	}
}
