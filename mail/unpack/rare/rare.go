// Package rare reads containers that are rare in mail: disc images, cabinets,
// envelopes of the Macintosh, notebooks, property lists.
//
// Each reader is a function. It gets an Out and the container, as a whole or as a
// stream, and nothing else from package unpack. That package detects the formats,
// calls the readers and tests them: its table of formats has a row for each.
package rare

import "golang.org/x/text/encoding/unicode"

// An Out receives what a reader finds, within the budget of the message. A
// method that returns a bool reports whether to go on. The reader may reuse
// slices after the call.
type Out interface {
	// Name returns the name of the container, which may be empty.
	Name() []byte
	// File emits a file with all names that it is known by. Empty names are
	// ignored.
	File(content []byte, names ...[]byte) bool
	// Listed emits the name and the size of a file whose content is not read.
	Listed(name []byte, size int64) bool
	// Folder counts a folder as one of the files that a message may have.
	Folder() bool
	// Link emits an address that the container refers to.
	Link(url []byte)
	// Fault reports what is wrong with the container. The detail is a fixed word.
	Fault(f Fault, detail string)
	// Alive reports whether the reader may go on. Each loop that emits nothing must call it.
	Alive() bool
	// Charge counts n bytes that are read without being emitted, where the container chooses how often that happens.
	Charge(n int) bool
}

// A Fault is a reason why some content was not read.
type Fault uint8

const (
	Damaged    Fault = iota // the rest was not read
	Unreadable              // Sluice does not read the content of this format
	Split                   // it is one of several volumes
)

// fromUTF16 converts big-endian UTF-16 to UTF-8.
func fromUTF16(b []byte) []byte {
	b, _ = unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM).NewDecoder().Bytes(b) // it replaces what is invalid
	return b
}
