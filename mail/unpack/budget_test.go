package unpack

import (
	"bufio"
	"io"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ulikunitz/xz"

	"sluice/test/smtptest"
)

func TestLimits(t *testing.T) {
	packed := gzipped("", mixed(300_000))
	for name, c := range map[string]struct {
		l    Limits
		want Note
	}{
		"output": {Limits{Output: 100_000}, Note{RuleOutput, Exhausted, "all"}},
		"leaf":   {Limits{Leaf: 100_000}, Note{RuleOutput, Exhausted, "one"}},
		"ratio":  {Limits{RatioFrom: 1000, Ratio: 1}, Note{RuleBomb, Exhausted, "ratio"}},
		"memory": {Limits{Memory: 100_000}, Note{RuleMemory, Exhausted, "message"}},
	} {
		r := read(t, TypeGzip, "", packed, 0, c.l)
		if len(r.notes) != 1 || r.notes[0] != c.want {
			t.Errorf("%s: %v", name, r.notes)
		}
		if len(r.members) > 0 && r.members[0].size > 100_000 && c.l.RatioFrom == 0 {
			t.Errorf("%s: %d octets told", name, r.members[0].size)
		}
	}
}

// TestRatioInside nests containers: what the outer one unpacks to counts
// neither as input that was sent nor twice as output.
func TestRatioInside(t *testing.T) {
	honest := slices.Concat(noise(100_000), make([]byte, 800_000)) // 8 times smaller
	zip := func(b []byte) []byte {
		return zipFile{entries: []zipEntry{{name: "f", content: b, method: 8}}}.bytes()
	}
	tar := func(b []byte) []byte { return tarred(t, map[string][]byte{"f": b}, "f") }
	for name, c := range map[string]struct {
		t      Type
		packed []byte
		bomb   bool
	}{
		"tar.gz":            {TypeGzip, gzipped("", tar(honest)), false},
		"tar.xz":            {TypeXZ, xzed(t, tar(honest), xz.CRC32), false},
		"zip in zip":        {TypeZip, zip(zip(honest)), false},
		"zip in zip in zip": {TypeZip, zip(zip(zip(honest))), false},
		"zeros, zip in zip": {TypeZip, zip(zip(make([]byte, 900_000))), true},
		"zeros, tar.gz":     {TypeGzip, gzipped("", tar(make([]byte, 900_000))), true},
	} {
		r := read(t, c.t, "", c.packed, 0, Limits{Ratio: 10, RatioFrom: 200_000})
		if r.has(RuleBomb) != c.bomb {
			t.Errorf("%s of %d octets:\n%s", name, len(c.packed), r)
		}
	}
}

// TestEndedBudget opens a container after another has exhausted the budget.
func TestEndedBudget(t *testing.T) {
	b := NewBudget(Limits{Output: 1000}, nil, "")
	packed := gzipped("", mixed(10_000))
	for i := range 2 {
		rec := &recorder{b: b, t: t}
		r := Open(TypeGzip, "", b, rec)
		r.Write(packed)
		r.Write(packed)
		r.Close(true)
		if len(rec.notes) != 1 || rec.notes[0].Rule != RuleOutput || len(rec.members) != 1-i {
			t.Errorf("reader %d: %s", i, rec)
		}
	}
}

// A countdown is a Meter whose time is up after a number of questions.
type countdown struct {
	left, unpacked int
	calls          []string
}

func (c *countdown) IsOver() bool   { c.left--; return c.left < 0 }
func (c *countdown) Unpacked(n int) { c.unpacked += n }
func (c *countdown) End()           { c.calls = append(c.calls, "End") }
func (c *countdown) Begin()         { c.calls = append(c.calls, "Begin") }

// A reader tells the Meter what it has unpacked, and stops when the time is up.
func TestTime(t *testing.T) {
	const octets = 1_000_000
	for questions, want := range map[int][]Note{
		10:     {{RuleTime, Strained, ""}},
		10_000: nil,
	} {
		b, meter := NewBudget(Limits{}, nil, ""), &countdown{left: questions}
		b.Meter = meter
		rec := &recorder{b: b, t: t}
		r := Open(TypeGzip, "", b, rec)
		r.Write(gzipped("", mixed(octets)))
		r.Close(true)
		if whole := meter.unpacked == octets+entryBytes; !slices.Equal(rec.notes, want) || whole != (want == nil) {
			t.Errorf("after %d questions: notes %v, and %d octets", questions, rec.notes, meter.unpacked)
		}
		if _, ok := b.Hold(1000); !ok {
			t.Errorf("after %d questions there is no memory for other content", questions)
		}
	}
}

// TestPanics: a panic of a library is recovered, and one of a Sink is not.
func TestPanics(t *testing.T) {
	b := NewBudget(Limits{}, nil, "")
	for _, kind := range []func(func(out *emitter)) Reader{
		func(body func(out *emitter)) Reader {
			return stream(func(out *emitter, r *bufio.Reader) { r.Peek(1); body(out) })(b, &recorder{}, "")
		},
		func(body func(out *emitter)) Reader {
			return whole(func(out *emitter, held []byte) { body(out) })(b, &recorder{}, "")
		},
	} {
		rec := &recorder{b: b, t: t}
		use := func(body func(out *emitter)) {
			r := kind(func(out *emitter) {
				out.s = rec
				out.open(Member{})
				body(out)
			})
			r.Write([]byte("x"))
			r.Close(true)
			r.Write([]byte("x"))
			r.Close(true)
		}
		use(func(*emitter) { panic("library") })
		if len(rec.notes) != 1 || rec.notes[0] != (Note{RuleBroken, Failed, "panic"}) || rec.open != nil {
			t.Errorf("notes %v", rec.notes)
		}
		func() {
			defer func() {
				if recover() == nil {
					t.Error("the Sink's panic was lost")
				}
			}()
			rec = &recorder{b: b, t: t}
			use(func(out *emitter) { out.call(func() { panic("sink") }) })
		}()
	}
	b.Release()
	if len(b.pulled) > 0 {
		t.Error("a reader was left")
	}
}

// TestStopped closes readers halfway and leaves one to Release.
func TestStopped(t *testing.T) {
	for typ, packed := range samples(t) {
		m := NewMemory(1 << 30)
		b := NewBudget(Limits{}, m, "n")
		rec := &recorder{b: b, t: t}
		long := slices.Concat(packed[:len(packed)/2], make([]byte, 2*blockSize))
		r := Open(typ, "", b, rec)
		r.Write(long)
		r.Close(false)
		told := len(rec.notes)
		r.Write(long)
		r.Close(true)
		if len(rec.notes) != told || b.used != 0 {
			t.Errorf("%s: told more, or kept %d", typ, b.used)
		}
		Open(typ, "", b, &recorder{b: b, t: t}).Write(long)
		b.Release()
		if m.Held() != 0 || len(b.pulled) != 0 {
			t.Errorf("%s: kept %d", typ, m.Held())
		}
	}
}

func TestCopyStopsAtEndOfReader(t *testing.T) {
	b := NewBudget(Limits{}, nil, "")
	rec := &recorder{b: b, t: t}
	out := &emitter{b: b, s: rec}
	out.open(Member{})
	if n, err := out.copy(io.LimitReader(zero{}, 100_000)); n != 100_000 || err != nil {
		t.Errorf("%d, %v", n, err)
	}
	out.close()
}

type zero struct{}

func (zero) Read(p []byte) (int, error) { return len(p), nil }

// TestMemory expects that waiters get memory, the network that holds least
// first, and that no wait lasts forever.
func TestMemory(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		m := NewMemory(100)
		if _, ok := m.take("a", 101, 0, maxWait); ok {
			t.Error("more than all")
		}
		for _, net := range []string{"a", "a", "b"} {
			if _, ok := m.take(net, 30, 0, maxWait); !ok {
				t.Fatal("none, though it was free")
			}
		}
		var mu sync.Mutex // guards order
		var order []string
		served := func() []string {
			mu.Lock()
			defer mu.Unlock()
			return slices.Clone(order)
		}
		ask := func(net string, n int64) {
			go func() {
				_, ok := m.take(net, n, 0, maxWait)
				mu.Lock()
				defer mu.Unlock()
				if ok {
					order = append(order, net)
				} else {
					order = append(order, "not "+net)
				}
			}()
			synctest.Wait()
		}
		ask("a", 40)
		ask("b", 40)
		ask("c", 40)
		ask("d", 5) // would fit, but c and b come first, who hold no more
		time.Sleep(5 * time.Second)
		m.give("a", 30)
		synctest.Wait()
		if !slices.Equal(served(), []string{"c"}) && !slices.Equal(served(), []string{"c", "d"}) {
			t.Errorf("served %v", served())
		}
		m.give("c", 40)
		synctest.Wait()
		m.give("a", 5)
		time.Sleep(4999 * time.Millisecond)
		synctest.Wait()
		if slices.Contains(served(), "not b") {
			t.Error("gave up early")
		}
		time.Sleep(time.Millisecond)
		synctest.Wait()
		if !slices.Equal(served(), []string{"c", "d", "a", "not b"}) {
			t.Errorf("served %v", served())
		}
		m.give("a", 65)
		m.give("b", 30)
		m.give("d", 5)
		if m.Held() != 0 || len(m.nets) != 0 || len(m.queue) != 0 {
			t.Errorf("%d held, %d nets", m.Held(), len(m.nets))
		}
	})
}

// TestBudgetWaits lets a message wait for another's memory.
func TestBudgetWaits(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		m := NewMemory(1 << 20)
		one, two := NewBudget(Limits{}, m, "a"), NewBudget(Limits{}, m, "b")
		if !one.reserve(1 << 20) {
			t.Fatal("no memory")
		}
		got := make(chan bool, 1)
		go func() { got <- two.reserve(1000) }()
		synctest.Wait()
		one.free(1 << 19)
		if !<-got {
			t.Error("not served")
		}
		meter := &countdown{}
		two.Meter = meter
		if two.reserve(1 << 19); two.end != (Note{RuleMemory, Strained, "all"}) || !slices.Equal(meter.calls, []string{"End", "Begin"}) {
			t.Errorf("ended with %v after %v", two.end, meter.calls)
		}
		if one.reserve(1 << 20); one.end != (Note{RuleMemory, Exhausted, "message"}) {
			t.Errorf("more than all messages have: ended with %v", one.end)
		}
		one.Release()
		two.Release()
		if m.Held() != 0 {
			t.Errorf("%d held", m.Held())
		}
	})
}

// If the limit is lowered below what one waiter wants, the others are still
// served.
func TestMemoryLimitLowered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := NewMemory(10)
		m.take("a", 10, 0, maxWait)
		go m.take("b", 8, 0, maxWait) // in vain
		synctest.Wait()
		got := make(chan bool)
		go func() {
			_, ok := m.take("c", 3, 0, maxWait)
			got <- ok
		}()
		synctest.Wait()
		m.SetLimit(5)
		m.give("a", 10)
		if !<-got {
			t.Error("not served")
		}
		m.give("c", 3)
		time.Sleep(maxWait)
		synctest.Wait()
		if n := m.Held(); n != 0 {
			t.Errorf("%d held", n)
		}
	})
}
