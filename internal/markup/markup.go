// Package markup collects how the pages of a message are written, while filter/links reads them. So
// no other module has to read HTML again.
package markup

import (
	"bytes"

	"sluice/filter"
)

const (
	// mostNames is the number of names that are read in a message, repetitions included: 1,000. A
	// template has shown its vocabulary by then.
	mostNames = 1000
	// seenBits sizes the table that recognises repetitions: 16,384 bits for some 100 different names.
	seenBits = 14
)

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

	read int
	seen [1 << seenBits / 64]uint64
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

func (p *Pages) add(kind uint64, name []byte) {
	if p.read >= mostNames {
		return
	}
	p.read++
	h := kind
	for _, c := range name[:min(len(name), 24)] {
		h = h*33 + uint64(c|0x20)
	}
	at := h * 0x9e3779b97f4a7c15 >> (64 - seenBits)
	if bit := uint64(1) << (at % 64); p.seen[at/64]&bit == 0 {
		p.seen[at/64] |= bit
		p.Names = append(p.Names, h)
	}
}
