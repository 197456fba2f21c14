package learning

import (
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
)

func makeExamples(from, n int, l label, change func(i int, x *example)) (all []*example) {
	for i := range n {
		all = append(all, makeExample(from+i, 40, l.Spam, l))
		if change != nil {
			change(i, all[i])
		}
	}
	return all
}

var (
	knownMail = label{Source: byStanding}
	tagged    = label{Source: byScore, Spam: true}
	reported  = label{Source: byUser, Spam: true, Reporter: 1}
)

func TestLimits(t *testing.T) {
	oneSender := func(_ int, x *example) { x.Sender = 1 }
	manyUsers := func(i int, x *example) { x.Reporter, x.Tenant = uint64(i+1), 2 }
	for name, c := range map[string]struct {
		examples   []*example
		good, spam int
	}{
		"one sender":          {makeExamples(0, 20, knownMail, oneSender), 8, 0},
		"one label":           {makeExamples(0, 5000, tagged, nil), 0, 4096},
		"a small site's user": {makeExamples(0, 300, reported, nil), 0, 300},
		"one user":            {slices.Concat(makeExamples(0, 900, tagged, nil), makeExamples(1000, 5000, reported, nil)), 0, 1000},
		"an operator":         {makeExamples(0, 900, label{Source: byOperator, Spam: true}, nil), 0, 900},
		"the only tenant":     {makeExamples(0, 900, reported, manyUsers), 0, 900},
		"one of two tenants":  {slices.Concat(makeExamples(0, 900, tagged, nil), makeExamples(1000, 5000, reported, manyUsers)), 0, 1000},
		"the same, when few":  {slices.Concat(makeExamples(0, 40, reported, nil), makeExamples(1000, 300, reported, manyUsers)), 0, 80},
	} {
		s := set{entries: map[uint64]entry{}, room: 1 << 30}
		s.merge(c.examples)
		good, spam := chooseLessons(s.list())
		if len(good) != c.good || len(spam) != c.spam {
			t.Errorf("%s: %d good, %d spam; want %d and %d", name, len(good), len(spam), c.good, c.spam)
		}
		if !slices.Contains(slices.Concat(good, spam), c.examples[len(c.examples)-1]) {
			t.Errorf("%s: the newest is gone", name)
		}
	}
}

func TestMemoryLimit(t *testing.T) {
	const limit = 16 << 20
	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	before := heap()
	p := newNetwork().add(t)
	p.Set(Settings{On: true, Every: usual.Every, Memory: limit})
	template := makeExample(0, 2100, true, label{})
	for i := range 12_000 {
		x := *makeExample(i, 0, true, []label{{}, tagged, {Source: byOperator}}[i%3])
		x.features = features{slices.Clone(template.list), template.sizes}
		if p.waiting.add(x, true); i%600 == 0 {
			p.merge(p.waiting.takeFresh())
		}
	}
	good, spam := chooseLessons(p.listExamples())
	if used := heap() - before; used > limit-workMemory || len(good) < 800 || len(spam) < 800 || p.Status().Waiting < 500 {
		t.Errorf("%d octets for %d and %d examples, and %d that wait", used, len(good), len(spam), p.Status().Waiting)
	}
	runtime.KeepAlive(p)
}

func TestModelTestsItself(t *testing.T) {
	for name, c := range map[string]struct {
		good, spam []*example
		lack       string
	}{
		"right labels": {makeExamples(0, 300, knownMail, nil), makeExamples(1000, 300, tagged, nil), ""},
		"too few":      {makeExamples(0, 300, knownMail, nil), makeExamples(1000, 14, tagged, nil), "has 300 and 14"},
		"by chance": {makeExamples(0, 300, knownMail, nil), makeExamples(1000, 300, knownMail, func(_ int, x *example) { x.Spam = true }),
			"needs a quarter"},
		"one spammer": {makeExamples(0, 300, knownMail, nil), makeExamples(1000, 300, tagged, func(_ int, x *example) { x.Sender = 1 }),
			"needs a quarter"},
		"spam among good mail": {
			slices.Concat(makeExamples(0, 270, knownMail, nil), makeExamples(300, 30, tagged, func(_ int, x *example) { x.Spam = false })),
			makeExamples(1000, 300, tagged, nil), "may take 16"},
	} {
		m := fit(t.Context(), noBackground, c.good, c.spam)
		if m.counts() != (c.lack == "") || !strings.Contains(m.describeLack(), c.lack) {
			t.Errorf("%s: counts: %t; %s", name, m.counts(), m.describeLack())
		}
		slices.Reverse(c.good)
		if !reflect.DeepEqual(m, fit(t.Context(), noBackground, c.good, c.spam)) {
			t.Errorf("%s: the order of examples matters", name)
		}
	}
}

func checkParse(t *testing.T, b []byte) {
	if all, err := parseExamples(b, true); err == nil {
		var again []byte
		for _, x := range all {
			new(weights).sum(&x.features)
			again = x.appendWhole(again)
		}
		if !slices.Equal(again, b) {
			t.Errorf("%x becomes %x", b, again)
		}
	}
}

func TestExampleFormat(t *testing.T) {
	x := makeExample(1, 5, true, label{Source: byUser, Spam: true, Undone: true, Reporter: 7})
	x.Message, x.Text, x.Arrived, x.Known = 8, 9, 10, true
	whole := x.appendWhole(nil)
	if all, err := parseExamples(whole, true); err != nil || !reflect.DeepEqual(all, []*example{x}) {
		t.Errorf("%+v, %v", all, err)
	}
	random := rand.New(rand.NewPCG(1, 2))
	for i := range whole {
		if _, err := parseExamples(whole[:i], true); err == nil && i > 0 {
			t.Errorf("%d octets are accepted", i)
		}
		changed := slices.Clone(whole)
		changed[i] = byte(random.Uint32())
		checkParse(t, changed)
	}
}

func FuzzExamples(f *testing.F) {
	f.Add(makeExample(1, 5, true, tagged).appendWhole(nil))
	f.Fuzz(checkParse)
}

// BenchmarkFit fits a model to the smallest set and to the largest.
func BenchmarkFit(b *testing.B) {
	var good, spam []*example
	for i := range mostOfLabel {
		good, spam = append(good, makeExample(i, 2000, false, knownMail)), append(spam, makeExample(mostOfLabel+i, 2000, true, tagged))
	}
	bg := publicKey.hashBackground()
	for name, n := range map[string]int{"smallest": leastForModel, "largest": mostOfLabel} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				fit(b.Context(), func() backgroundMail { return bg }, good[:n], spam[:n])
			}
		})
	}
}
