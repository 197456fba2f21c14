package links

import (
	"bytes"

	"sluice/filter/internal/css"
	"sluice/filter/sites"
)

const (
	// A logo or icon is at most 250 pixels each way, or a strip of at most 120 in height.
	logoSide, stripHeight = 250, 120
	// leastLetter is the least text beside a logo: 10 octets, for thanks and a name.
	leastLetter = 10
	// leastSentence is the least text beside a logo that has no stated size: 30 octets.
	leastSentence = 30
)

// A pictureSize says how much of a page a linked picture can be.
type pictureSize uint8

const (
	noPicture pictureSize = iota
	logo
	unsized
	large
)

// An extent is the stated size of a picture in pixels; 0: not stated.
type extent struct{ width, height float64 }

// add takes an attribute or a declaration. Of two, the larger counts.
func (e *extent) add(name, value []byte) {
	value, _, _ = bytes.Cut(value, []byte("!"))
	n, ok := css.Pixels(bytes.TrimSpace(value))
	if !ok {
		n = 0
		if bytes.IndexByte(value, '%') > 0 {
			n = logoSide + 1
		}
	}
	switch name = bytes.TrimSpace(name); {
	case hasPrefixFold(name, "width"), hasPrefixFold(name, "min-width"):
		e.width = max(e.width, n)
	case hasPrefixFold(name, "height"), hasPrefixFold(name, "min-height"):
		e.height = max(e.height, n)
	}
}

func (e *extent) addStyle(style []byte) {
	for declaration := range bytes.SplitSeq(style, []byte(";")) {
		name, value, _ := bytes.Cut(declaration, []byte(":"))
		e.add(name, value)
	}
}

func (e extent) classify() pictureSize {
	switch {
	case e == extent{}:
		return unsized
	case max(e.width, e.height) <= logoSide, e.height > 0 && e.height <= stripHeight:
		return logo
	}
	return large
}

// wantsExtent reports whether the size of the tag that is being read can matter.
func (p *page) wantsExtent(z *tokenizer) bool {
	return p.anchor.open && p.picture < large && p.letters < littleText && string(z.tag.get()) == "img"
}

// isPicture reports whether a page is little more than a linked picture, and is no letter with a logo.
func (p *page) isPicture() bool {
	t := &p.s.traits
	switch {
	case p.picture == noPicture, p.picture == logo && p.letters >= leastLetter:
		return false
	case p.picture == unsized && p.letters >= leastSentence && t.plain >= p.letters && !t.listed && !p.pictureFirst:
		return false // a mail program has written it, with a text version
	}
	return p.letters < fewLetters || p.letters < littleText && !t.listed
}

// isSignature reports whether the anchor is only a logo below a letter. People at freemail providers have no site in From,
// so their logos always lead elsewhere.
func (p *page) isSignature() bool {
	t := &p.s.traits
	return p.anchor.picture != noPicture && p.picture < large && !p.pictureFirst && t.plain > 0 && !t.listed && len(bytes.TrimSpace(p.anchor.text)) == 0 && t.sites.Of(t.from)&sites.Mailbox != 0
}
