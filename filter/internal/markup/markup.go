// Package markup collects how the pages of a message are written, while filter/links reads them. So
// no other module has to read HTML again.
package markup

import (
	"bytes"
	"encoding/binary"

	"sluice/filter"
)

const (
	// mostNames is the number of names that are read in a message, repetitions included: 1,000. A
	// template has shown its vocabulary by then.
	mostNames = 1000
	// seenBits sizes the table that recognises repetitions: 16,384 bits for some 100 different names.
	seenBits = 14
	// recentBits sizes the table that recognises short names without their hash: 128 slots.
	recentBits = 7
	// spread mixes the bits of a number into its highest ones.
	spread = 0x9e3779b97f4a7c15
)

// A shortName has a name of less than shortSize octets as the hash sees them, then zeros, and its kind in the
// last octet. So equal ones have the same hash.
type shortName [2]uint64

const shortSize = 16

// shortMasks has, for each length, the bits of a shortName that the name fills.
var shortMasks = func() (t [shortSize]shortName) {
	for n := range t {
		t[n] = shortName{1<<(8*n) - 1, 1<<(8*max(n-8, 0)) - 1}
	}
	return t
}()

// Kinds of names. They are part of the hashes that pods share, and must not change.
const (
	ofTag = iota + 1
	ofAttribute
	ofProperty
)

// Pages is what the pages of one message have together. The zero value is empty.
type Pages struct {
	Names    []uint64 // hashes of the different names of tags, attributes and style properties
	Pictures int
	// Shown and Hidden are the letters of the page that has most, as far as filter/links counts them.
	Shown, Hidden int

	read   int
	seen   [1 << seenBits / 64]uint64
	recent [1 << recentBits]shortName
}

var wanted = filter.NewTopic[**Pages]()

// Collect asks for the pages of ch's message to be added to p. Call it in Open.
func Collect(ch *filter.Channel, p *Pages) { wanted.Subscribe(ch, func(into **Pages) { *into = p }) }

// Find sets *into to the Pages that a module collects for ch's message, if one does.
func Find(ch *filter.Channel, into **Pages) { wanted.Publish(ch, into) }

// Reset empties p, and keeps its memory.
func (p *Pages) Reset() { *p = Pages{Names: p.Names[:0]} }

// AddTag adds the name of an opening tag, in lower case.
func (p *Pages) AddTag(name []byte) {
	if string(name) == "img" {
		p.Pictures++
	}
	p.add(ofTag, name)
}

// AddAttribute adds the name of an attribute.
func (p *Pages) AddAttribute(name []byte) { p.add(ofAttribute, name) }

// AddProperty adds the name of a property in a style attribute.
func (p *Pages) AddProperty(name []byte) { p.add(ofProperty, name) }

// Count returns the number of names that were read, repetitions included. A nil p has read none.
func (p *Pages) Count() int {
	if p == nil {
		return 0
	}
	return p.read
}

// WantsNames reports whether further names are read. It is false for a nil p.
func (p *Pages) WantsNames() bool { return p != nil && p.read < mostNames }

// Repeat counts n names that were added before, as adding them again would. p may be nil.
func (p *Pages) Repeat(n int) {
	if p != nil {
		p.read = min(p.read+n, mostNames)
	}
}

// AddStyle adds the properties in the value of a style attribute.
func (p *Pages) AddStyle(style []byte) {
	for p.read < mostNames {
		colon := bytes.IndexByte(style, ':')
		if colon < 0 {
			return
		}
		p.add(ofProperty, bytes.TrimSpace(style[:colon]))
		end := bytes.IndexByte(style[colon:], ';')
		if end < 0 {
			return
		}
		style = style[colon+end+1:]
	}
}

// add adds a name. It reads, and ignores, up to shortSize octets within the capacity of name.
func (p *Pages) add(kind uint64, name []byte) {
	if p.read >= mostNames {
		return
	}
	p.read++
	if len(name) < shortSize && cap(name) >= shortSize {
		b, mask := name[:shortSize], &shortMasks[len(name)]
		const lower = 0x2020202020202020
		short := shortName{(binary.LittleEndian.Uint64(b) | lower) & mask[0], (binary.LittleEndian.Uint64(b[8:])|lower)&mask[1] | kind<<56}
		slot := &p.recent[(short[0]+short[1])*spread>>(64-recentBits)]
		if *slot == short {
			return
		}
		*slot = short
	}
	h := kind
	for _, c := range name[:min(len(name), 24)] {
		h = h*33 + uint64(c|0x20)
	}
	at := h * spread >> (64 - seenBits)
	if bit := uint64(1) << (at % 64); p.seen[at/64]&bit == 0 {
		p.seen[at/64] |= bit
		p.Names = append(p.Names, h)
	}
}
