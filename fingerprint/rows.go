package fingerprint

import (
	"sync/atomic"
	"time"
)

// A row stores one campaign: 28 numbers of 8 octets.
//
//	0     its ID
//	1     the first half of Marks.Exact; the second half is the ID
//	2     life
//	3     owner, a version that is odd while the row is being written, number of hashes
//	4-27  48 hashes of its text, ascending, two in each number
const rowWords = 4 + rowText/2

const (
	rowID = iota
	rowExact
	rowLife
	rowHead
	rowHashes
)

// A row may be read by several goroutines while one writes it.
type row []uint64

func (r row) load(i int) uint64     { return atomic.LoadUint64(&r[i]) }
func (r row) store(i int, v uint64) { atomic.StoreUint64(&r[i], v) }

// life is the third number of a row.
//
//	bits 0-23   when it was last seen, in hours from 1970
//	bits 24-47  when it was first seen
//	bits 48-51  the feed that it came from, counted from 1; 0: none
//	bits 52-59  the reading of the feed that had it last
//	bit  60     decided by the operator
//	bits 61-62  state
//	bit  63     the row is in use
type life uint64

const (
	lifeOperator = 1 << 60
	lifeUsed     = 1 << 63
	lifeHours    = 1<<24 - 1
)

// MostFeeds is the largest number of feeds that a Subscriber follows: 4. Each feed has its own
// seed, so every message has to be hashed once more for each.
const MostFeeds = 4

func newLife(state State, f Facts, feed, reading uint8) life {
	l := lifeUsed | life(state)<<61 | life(reading)<<52 | life(feed)<<48 | hours(f.First)<<24 | hours(f.Last)
	if f.Operator {
		l |= lifeOperator
	}
	return l
}

func hours(t time.Time) life { return life(t.Unix()/3600) & lifeHours }

func hour[T uint32 | life](h T) time.Time { return time.Unix(int64(h)*3600, 0) }

func (l life) state() State      { return State(l >> 61 & 3) }
func (l life) operator() bool    { return l&lifeOperator != 0 }
func (l life) feed() uint8       { return uint8(l >> 48 & 15) }
func (l life) reading() uint8    { return uint8(l >> 52) }
func (l life) first() life       { return l >> 24 & lifeHours }
func (l life) last() life        { return l & lifeHours }
func (l life) used() bool        { return l&lifeUsed != 0 }
func (l life) seen(at life) life { return l&^lifeHours | at }

// How long campaigns that did not come from a feed are kept, in hours.
const (
	unseenLife = 30 * 24  // since it was last seen: spam comes in waves
	mostLife   = 180 * 24 // since it was first seen
	linkLife   = 7 * 24   // for links, also those from feeds: domains change hands
)

// over reports whether the campaign has expired at the time in now.
func (l life) over(now life) bool {
	return l.feed() == 0 && !l.operator() && (now > l.last()+unseenLife || now > l.first()+mostLife)
}

func (l life) facts(owner Owner) Facts {
	return Facts{Owner: owner, First: hour(l.first()), Last: hour(l.last()), Operator: l.operator()}
}

// A copied is a consistent copy of a row.
type copied struct {
	id    ID
	exact uint64
	life  life
	owner Owner
	text  [rowText]uint32
	n     int // hashes in text
}

// read copies a row. It returns false if the row is not in use or is being written.
func (r row) read(c *copied) bool {
	head := r.load(rowHead)
	c.id, c.exact, c.life, c.owner = ID(r.load(rowID)), r.load(rowExact), life(r.load(rowLife)), Owner(head>>32)
	c.n = int(head & 0xFF)
	if head&(1<<8) != 0 || c.n > rowText || !c.life.used() {
		return false
	}
	for i := 0; i < c.n; i += 2 {
		v := r.load(rowHashes + i/2)
		c.text[i], c.text[i+1] = uint32(v>>32), uint32(v)
	}
	return r.load(rowHead) == head
}

// write replaces a row. Only one goroutine may write at a time.
func (r row) write(c *copied) {
	version := r[rowHead]>>8&0xFFFFFF + 1
	r.store(rowHead, (version|1)&0xFFFFFF<<8)
	r.store(rowID, uint64(c.id))
	r.store(rowExact, c.exact)
	r.store(rowLife, uint64(c.life))
	for i := 0; i < c.n; i += 2 {
		r.store(rowHashes+i/2, uint64(c.text[i])<<32|uint64(c.text[i+1]))
	}
	version = (version | 1) + 1
	r.store(rowHead, uint64(c.owner)<<32|version&0xFFFFFF<<8|uint64(c.n))
}
