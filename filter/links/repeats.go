package links

import (
	"encoding/binary"

	"sluice/filter/internal/css"
	"sluice/filter/visible"
)

// Templates write the same few tags again and again. A page remembers what each one did, and does that
// again without reading its names and declarations. Nothing is kept from one page to the next.
//
// Without this file and layout.go, which builds on it, all modules together take 4 % more CPU for a mix of
// newsletters, notices and receipts, and 1 % more for the mail of political campaigns.

const (
	// longestRepeat is the longest markup that is remembered: 1 KiB, more than a cell with a long style.
	longestRepeat = 1 << 10
	// repeatsSize is the room for a page's different tags: 16 KiB. When it is full, all are
	// forgotten.
	repeatsSize = 16 << 10
	// repeatBits sizes the table: 512 slots for some 100 entries.
	repeatBits = 9
	// wordLen is the number of octets that are loaded at once.
	wordLen = 8
)

// A role says as what a piece of markup was read. The same octets do other things in another role.
type role uint8

const (
	outerTag role = iota // by the tokenizer of depth 0
	innerTag
)

// An effect is all that a tag does to its page.
type effect struct {
	names            uint16 // how many it adds to page.markup
	tag              uint16 // index in repeats.tags
	keysFrom, keysTo uint16 // in repeats.keys
	inline           bool
}

// A repeat is a slot of repeats.
type repeat struct {
	at, size uint16 // in text; size 0: the slot is free
	role     role
	effect
}

// repeats remembers pieces of markup with their effects. A new piece replaces the one in its slot.
type repeats struct {
	slots [1 << repeatBits]repeat
	used  int // octets of text
	text  [repeatsSize]byte
	tags  []visible.Tag
	keys  []css.Key
}

// slot returns the slot for b[:size]. b must have wordLen octets, and size must not be 0.
func (t *repeats) slot(b []byte, size int, as role) *repeat {
	var h uint64
	if size <= wordLen {
		h = binary.LittleEndian.Uint64(b) << (uint(wordLen-size) * 8 % 64)
	} else { // the middle word and the last
		h = binary.LittleEndian.Uint64(b[size/2-wordLen/2:])*31 + binary.LittleEndian.Uint64(b[size-wordLen:]) + uint64(size)
	}
	return &t.slots[(h*0x9e3779b97f4a7c15>>(64-repeatBits)+uint64(as))%(1<<repeatBits)]
}

// has reports whether slot has b in this role.
func (t *repeats) has(slot *repeat, b []byte, as role) bool {
	return slot.role == as && string(t.text[slot.at:slot.at+slot.size]) == string(b)
}

// add puts b into its slot. tag is nil if its style does not matter.
func (t *repeats) add(slot *repeat, b []byte, as role, e effect, tag *styledTag) {
	if len(b) > len(t.text)-t.used {
		t.reset()
	}
	if tag != nil {
		e.tag, e.keysFrom, e.keysTo = uint16(len(t.tags)), uint16(len(t.keys)), uint16(len(t.keys)+len(tag.keys))
		t.tags, t.keys = append(t.tags, tag.Tag), append(t.keys, tag.keys...)
	}
	*slot = repeat{at: uint16(t.used), size: uint16(len(b)), role: as, effect: e}
	t.used += copy(t.text[t.used:], b)
}

// reset forgets all markup.
func (t *repeats) reset() {
	if t.used > 0 {
		clear(t.slots[:])
		t.used, t.tags, t.keys = 0, t.tags[:0], t.keys[:0]
	}
}

// readNewTag reads the tag that b begins with, at least up to its first ">", which is b[size-1]. If the tag
// ends there and has only an effect, it is remembered in slot. It returns the number of octets read.
func (z *tokenizer) readNewTag(b []byte, size int, slot *repeat) (read int) {
	p := z.page
	events, names := p.events, p.markup.Count()
	z.state = opened
	read = 1 + z.readUsualTag(b[1:])
	if read < size {
		z.read(b[read:size]) // no text: the tag cannot end before
		read = size
	}
	if read != size || z.state != inText || p.events != events || z.kind&^inline != 0 || z.tag.n > nameSize || p.svg {
		return read
	}
	if name := z.tag.get(); string(name) != "img" && string(name) != "blockquote" {
		e := effect{names: uint16(p.markup.Count() - names), inline: z.kind == inline}
		var tag *styledTag
		if z.depth == 0 && !p.view.IsStopped() {
			tag = &p.styled
		}
		p.repeats.add(slot, b[:size], role(z.depth), e, tag)
	}
	return read
}

// repeatTag has the effect of a tag that the page had before. Its names are known by then, so they are only
// counted. What was left out the first time is left out now too, since counts and anchors only grow.
func (p *page) repeatTag(z *tokenizer, e *effect) {
	if z.depth == 0 {
		p.markup.Repeat(int(e.names))
		p.repeatStyle(e)
	}
	if !e.inline {
		p.endWord(z)
	}
}

// repeatStyle passes a remembered tag to the view.
func (p *page) repeatStyle(e *effect) {
	if p.view.IsStopped() {
		p.view.SkipTag(!e.inline)
		return
	}
	p.view.AddTag(&p.repeats.tags[e.tag], p.repeats.keys[e.keysFrom:e.keysTo])
}
