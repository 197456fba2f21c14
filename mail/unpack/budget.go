package unpack

import (
	"cmp"
	"time"
)

// Limits bound what one message may cost. A field that is zero means the
// default in its comment.
type Limits struct {
	Output     int64 // decoded bytes of all members: 512 MiB
	Leaf       int64 // decoded bytes of one member: 256 MiB
	Ratio      int64 // output to input, once output is over RatioFrom: 250
	RatioFrom  int64 // bytes: 32 MiB
	Depth      int   // containers in containers: 8
	Entries    int   // members of all containers: 10,000
	Memory     int64 // bytes of decoders and held containers: 128 MiB
	Held       int64 // bytes of one container held for random access: 40 MiB
	Dictionary int64 // bytes of one dictionary or window: 64 MiB
}

// withDefaults returns l with defaults for zero fields. The reasons for them:
// Output is 20 times a large message, and no good mail is known to reach it. A
// blank bitmap exceeds Ratio by far, but is smaller than RatioFrom. Held is the
// largest attachment of the largest message. xz -9 declares a Dictionary of 64 MiB.
func (l Limits) withDefaults() Limits {
	return Limits{
		Output:     cmp.Or(l.Output, 512<<20),
		Leaf:       cmp.Or(l.Leaf, 256<<20),
		Ratio:      cmp.Or(l.Ratio, 250),
		RatioFrom:  cmp.Or(l.RatioFrom, 32<<20),
		Depth:      cmp.Or(l.Depth, 8),
		Entries:    cmp.Or(l.Entries, 10_000),
		Memory:     cmp.Or(l.Memory, 128<<20),
		Held:       cmp.Or(l.Held, 40<<20),
		Dictionary: cmp.Or(l.Dictionary, 64<<20),
	}
}

// A Meter limits the processor time of a message.
type Meter interface {
	// IsOver reports whether the time is used up. Readers ask often.
	IsOver() bool
	// Unpacked is told of n more bytes of members.
	Unpacked(n int)
	// End is called before a wait for memory, and Begin after it.
	End()
	Begin()
}

type unmetered struct{}

func (unmetered) IsOver() bool { return false }
func (unmetered) Unpacked(int) {}
func (unmetered) End()         {}
func (unmetered) Begin()       {}

// shareFrom is the number of bytes that may be read from a file's members even if they overlap:
// 8 MiB. Reading them costs little, and the members of damaged files sometimes overlap.
const shareFrom = 8 << 20

// entryBytes is the content that a member counts as for the Meter: 8 KiB. A new decoder
// can take a millisecond, however small its member is.
const entryBytes = 8 << 10

// grantSize is the unit in which a Budget takes memory from the Memory:
// 256 KiB, so that it rarely needs the lock that all messages share.
const grantSize = 256 << 10

// A Budget limits what one message may cost. Only one goroutine may use it. As
// soon as one limit is reached, the whole budget is exhausted: every Reader
// notes that and stops.
type Budget struct {
	Limits Limits
	Meter  Meter // by default there is no limit on time

	memory *Memory
	net    string
	used   int64         // bytes in use
	taken  int64         // bytes taken from memory, never fewer than used
	waited time.Duration // for memory

	in      int64 // bytes of the outermost containers
	inner   int64 // bytes of containers inside them, which out has counted as members
	calling int   // number of Sinks running, one inside the other
	out     int64 // bytes of all members
	entries int
	rars    int // RAR decoders made
	locks   int // documents on which Excel's default password was tried
	matched int // bytes of macros that patterns were tried on
	depth   int

	end    Note // why the budget is exhausted; Rule is "" if it is not
	pulled map[*puller]struct{}
}

// NewBudget returns a new budget, which the caller must Release. It takes its memory from
// m, on behalf of net, the client's network. If m is nil, only the limits in l apply.
func NewBudget(l Limits, m *Memory, net string) *Budget {
	return &Budget{Limits: l.withDefaults(), Meter: unmetered{}, memory: m, net: net}
}

// Release stops every Reader that was not closed and frees all memory. Do not
// use the budget after that.
func (b *Budget) Release() {
	defer func() {
		if b.memory != nil && b.taken > 0 {
			b.memory.give(b.net, b.taken)
		}
		b.used, b.taken = 0, 0
	}()
	for p := range b.pulled {
		p.Close(false)
	}
}

// Enter counts one more level of containers. Call it before Open. If it returns
// false, the container is nested too deeply: do not open it, and report RuleDepth.
// If it returns true, call Leave when the container's Reader is closed.
func (b *Budget) Enter() bool {
	if b.depth >= b.Limits.Depth {
		return false
	}
	b.depth++
	return true
}

// Leave ends the level that a successful Enter began.
func (b *Budget) Leave() { b.depth-- }

// exhaust marks the budget as exhausted. Only the first reason is kept.
func (b *Budget) exhaust(rule string, c Class, detail string) {
	if b.end.Rule == "" {
		b.end = Note{Rule: rule, Class: c, Detail: detail}
	}
}

// input counts n bytes of a container. If a Sink is running, the container is
// itself a member of another one, so these are not bytes of the message.
func (b *Budget) input(n int) {
	if b.calling == 0 {
		b.in += int64(n)
	} else {
		b.inner += int64(n)
	}
}

// output counts n more decoded bytes of a member that had leaf bytes before. If
// it returns false, these bytes may not be emitted.
func (b *Budget) output(n int, leaf int64) bool {
	b.out += int64(n)
	b.Meter.Unpacked(n)
	// Members that are unpacked in turn do not count, or a .tar.gz would count
	// twice. But at least half of all bytes count, since several readers may
	// open the same member.
	grown := max(b.out-b.inner, b.out/2)
	switch {
	case b.out > b.Limits.RatioFrom && grown/b.Limits.Ratio > b.in:
		b.exhaust(RuleBomb, Exhausted, "ratio")
	case b.out > b.Limits.Output:
		b.exhaust(RuleOutput, Exhausted, "all")
	case leaf+int64(n) > b.Limits.Leaf:
		b.exhaust(RuleOutput, Exhausted, "one")
	}
	return b.inTime()
}

// entry counts a member. If it returns false, the member may not be emitted.
func (b *Budget) entry() bool {
	if b.end.Rule == "" {
		b.entries++
		b.Meter.Unpacked(entryBytes)
		if b.entries > b.Limits.Entries {
			b.exhaust(RuleEntries, Exhausted, "")
		}
	}
	return b.end.Rule == ""
}

// reserve takes n bytes of memory and may wait for them. If it returns false
// nothing was taken, and the budget is exhausted.
func (b *Budget) reserve(n int64) bool { return b.end.Rule == "" && b.take(n) }

// take is reserve without a look at whether the budget is exhausted.
func (b *Budget) take(n int64) bool {
	if n > b.room() {
		b.exhaust(RuleMemory, Exhausted, "message")
		return false
	}
	if need := b.used + n - b.taken; need > 0 && b.memory != nil {
		need = (need + grantSize - 1) / grantSize * grantSize
		b.Meter.End()
		waited, ok := b.memory.take(b.net, need, b.taken, maxWait-b.waited)
		b.Meter.Begin()
		b.waited += waited
		if !ok {
			b.exhaust(RuleMemory, Strained, "all")
			return false
		}
		b.taken += need
	}
	b.used += n
	return true
}

// tryReserve is like reserve, for memory that is not essential: if the message's own
// limit does not allow it, tryReserve returns false, but the budget is not exhausted.
func (b *Budget) tryReserve(n int64) bool {
	return n <= b.room() && b.reserve(n)
}

// room returns how many more bytes the message could have if it were alone.
func (b *Budget) room() int64 {
	if b.memory == nil {
		return b.Limits.Memory - b.used
	}
	return min(b.Limits.Memory, b.memory.limit.Load()/grantSize*grantSize) - b.used
}

// free releases n reserved bytes.
func (b *Budget) free(n int64) {
	b.used -= n
	if spare := (b.taken - b.used) / grantSize * grantSize; spare > grantSize {
		b.memory.give(b.net, spare)
		b.taken -= spare
	}
}

// Hold takes n bytes of memory for content that is held outside of any Reader; a negative n
// releases them. If it returns false, nothing was taken. Then the Note says why the budget
// is exhausted, or is empty if only the message's own limit does not allow n more bytes.
func (b *Budget) Hold(n int64) (Note, bool) {
	if n <= 0 {
		b.free(-n)
		return Note{}, true
	}
	// A caller that gets no memory reports content that is too large, so it still gets some when only the time is up.
	open := b.end.Rule == "" || b.end.Rule == RuleTime
	ok := open && n <= b.Limits.Memory-b.used && b.take(n) // not tryReserve: too small a Memory must give a Note
	return b.end, ok
}

// inTime asks the Meter, and returns false if the budget is exhausted.
func (b *Budget) inTime() bool {
	if b.Meter.IsOver() {
		b.exhaust(RuleTime, Strained, "")
	}
	return b.end.Rule == ""
}
