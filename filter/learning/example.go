package learning

import (
	"cmp"
	"encoding/binary"
	"errors"
	"time"

	"github.com/zeebo/xxh3"
)

// formatVersion is the version of examples, in calls and in stores. It includes how features are made.
const formatVersion = 1

// A source is where a label comes from.
type source uint8

const (
	unlabelled source = iota
	byStanding        // good: the sender is known
	byScore           // spam: other modules have stopped it
	byEvidence        // spam: a trap
	byUser
	byOperator
	sources
)

// A label says what an example is, and who says so.
type label struct {
	Source   source
	Spam     bool
	Undone   bool   // a person has taken the label back: the example teaches nothing
	Reporter uint64 // of byUser; see also isFiled
	Labelled int64  // Unix time in nanoseconds
}

func (l *label) isPersonal() bool { return l.Source >= byUser }

// A head is an example without its features. All names are keyed hashes.
type head struct {
	ID      uint64 // copies of a message from one sender to one tenant are one example
	Message uint64 // its id
	Text    uint64 // its excerpt
	Sender  uint64
	Tenant  uint64 // 0: an operator has reported a file
	Arrived int64  // Unix time in nanoseconds
	Known   bool   // the sender was known, and by more than time if the message was doubtful
	label
}

func (h *head) makeID() uint64 {
	var b [24]byte
	for i, part := range [...]uint64{h.Text, h.Sender, h.Tenant} {
		binary.BigEndian.PutUint64(b[8*i:], part)
	}
	return xxh3.Hash(b[:])
}

// isFiled reports whether the label is that of a folder. Such an example has its sender as Reporter, so that versions
// without Lessons take it for a report, and no user's share limits it.
func (h *head) isFiled() bool { return h.isPersonal() && h.Reporter == h.Sender }

// isReported reports whether a person has judged this very message.
func (h *head) isReported() bool { return h.isPersonal() && !h.isFiled() }

// dated returns the time by which the newest examples are chosen.
func (h *head) dated() int64 {
	if h.isFiled() && !h.Undone {
		return h.Arrived
	}
	return h.Labelled
}

// replaces reports whether h is the label to keep of two for one example. An operator's replaces a
// user's, and a person's any other; among equals the later one wins. All pods decide alike.
func (h *head) replaces(other *head) bool {
	return cmp.Or(cmp.Compare(h.Source, other.Source), cmp.Compare(h.Labelled, other.Labelled),
		cmp.Compare(h.Message, other.Message), cmp.Compare(h.Reporter, other.Reporter)) > 0
}

// An example is a message to learn from. It may lack features: then it only says what somebody
// thinks of its sender.
type example struct {
	head
	features
}

// makeUndone returns what takes an example out on all pods.
func (x *example) makeUndone() *example {
	undone := &example{head: x.head}
	undone.Undone, undone.Labelled = true, max(time.Now().UnixNano(), x.Labelled+1)
	return undone
}

// exampleOverhead is what an example takes besides its features, with its places in lists and maps:
// 256 octets.
const exampleOverhead = 256

// countOctets returns the memory that an example takes. Go rounds an allocation up, by an eighth at most.
func (x *example) countOctets() int64 {
	n := 0
	for _, size := range x.sizes {
		n += 2 * int(size)
	}
	return int64(exampleOverhead + n + n/8)
}

// appendHead appends the head and the sizes of the groups, big-endian.
func (x *example) appendHead(b []byte) []byte {
	for _, n := range [...]uint64{x.ID, x.Message, x.Text, x.Sender, x.Tenant, uint64(x.Arrived), x.Reporter, uint64(x.Labelled)} {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	flags := byte(0)
	for i, set := range [...]bool{x.Known, x.Spam, x.Undone} {
		if set {
			flags |= 1 << i
		}
	}
	b = append(b, byte(x.Source), flags)
	for _, n := range x.sizes {
		b = binary.BigEndian.AppendUint16(b, n)
	}
	return b
}

// headSize is the length of what appendHead appends.
const headSize = 8*8 + 2 + 2*groups

// appendWhole appends the head, and then each feature in two octets.
func (x *example) appendWhole(b []byte) []byte {
	b = x.appendHead(b)
	for _, i := range x.list {
		b = binary.BigEndian.AppendUint16(b, i)
	}
	return b
}

var errExample = errors.New("malformed example")

// parseExamples reads what appendWhole has appended or, unless whole is set, appendHead.
func parseExamples(b []byte, whole bool) (all []*example, err error) {
	for len(b) > 0 {
		if len(b) < headSize || source(b[64]) >= sources || b[65] > 7 {
			return nil, errExample
		}
		word := func(i int) uint64 { return binary.BigEndian.Uint64(b[8*i:]) }
		x := &example{head: head{
			ID: word(0), Message: word(1), Text: word(2), Sender: word(3), Tenant: word(4), Arrived: int64(word(5)), Known: b[65]&1 != 0,
			label: label{Source: source(b[64]), Spam: b[65]&2 != 0, Undone: b[65]&4 != 0, Reporter: word(6), Labelled: int64(word(7))},
		}}
		n := 0
		for g := range x.sizes {
			x.sizes[g] = binary.BigEndian.Uint16(b[66+2*g:])
			n += int(x.sizes[g])
			if int(x.sizes[g]) > mostFeatures[g] {
				return nil, errExample
			}
		}
		b = b[headSize:]
		if whole {
			if len(b) < 2*n {
				return nil, errExample
			}
			x.list = make([]uint16, n)
			for i := range x.list {
				x.list[i] = binary.BigEndian.Uint16(b[2*i:])
			}
			b = b[2*n:]
		}
		all = append(all, x)
	}
	return all, nil
}
