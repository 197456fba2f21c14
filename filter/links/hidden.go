package links

import (
	"bytes"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// muchHidden is the least hidden text that is more than the preview line of a newsletter: 400
// letters.
const muchHidden = 400

// A hiding is what a style does to the text of its element.
type hiding uint8

const (
	gone    hiding = 1 << iota // nothing inside can be seen
	tiny                       // the letters are too small, unless an element inside sets their size
	faded                      // they are transparent, unless an element inside sets their colour
	sized                      // they have a size that can be read
	colored                    // they have a colour

	hides = gone | tiny | faded
)

// hidden counts the letters that a page hides by style attributes. Classes are not followed:
// newsletters use them to hide a second layout for small screens.
type hidden struct {
	next    hiding // of the tag that is being read
	last    hiding // of the tag before it
	how     hiding // of the open element that hides; 0: there is none
	before  hiding // how, before the last tag
	tag     name   // of that element
	depth   int    // open elements with this name, from that one on
	letters int
}

// addTag handles a complete tag.
func (h *hidden) addTag(tag *name, end bool) {
	next := h.next
	h.next, h.last, h.before = 0, next, h.how
	if h.how == 0 && next&hides == 0 {
		return
	}
	same := h.how != 0 && bytes.Equal(tag.get(), h.tag.get())
	switch {
	case end:
		if same {
			if h.depth--; h.depth == 0 {
				h.how = 0
			}
		}
		return
	case isVoid(tag.get()):
		return
	case same && string(tag.get()) == "p": // it ends the one before
		h.how = 0
	case same:
		h.depth++
	}
	// QUIRK: templates give a cell the size 0 to close gaps, and each text in it a size of its own.
	if next&sized != 0 {
		h.how &^= tiny
	}
	if next&colored != 0 {
		h.how &^= faded
	}
	if h.how == 0 {
		h.how, h.tag, h.depth = next&hides, *tag, 1
	}
}

// isVoid reports whether elements with this name have no content.
func isVoid(tag []byte) bool {
	switch string(tag) {
	case "area", "base", "br", "col", "embed", "hr", "img", "input", "link", "meta", "source", "track", "wbr":
		return true
	}
	return false
}

// count adds the letters of a hidden text. The invisible characters that pad preview lines are none.
func (h *hidden) count(text []byte) {
	for len(text) > 0 && h.letters < muchHidden {
		if text[0] <= ' ' {
			if text = text[1:]; len(text) > 0 && text[0] <= ' ' {
				text = text[notSpace.Find(text):]
			}
			continue
		}
		if text[0] >= utf8.RuneSelf {
			if n, _ := skipPadding(text); n > 0 {
				text = text[n:]
				continue
			}
		}
		r, n := utf8.DecodeRune(text)
		if text = text[n:]; unicode.IsLetter(r) {
			h.letters++
		}
	}
}

// farAway is the least distance that moves an element out of sight: 500 pixels.
const farAway = 500

// hidingLengths has, by first letter, a bit for the length of each property that hidingOf knows. So
// most others need no closer look.
var hidingLengths = func() (t [32]uint32) {
	for property := range strings.FieldsSeq(`display visibility opacity height max-height clip clip-path left top right
		text-indent margin-left margin-top font-size color`) {
		t[property[0]%32] |= 1 << len(property)
	}
	return t
}()

// mayHide reports whether hidingOf may know a property.
func mayHide(key []byte) bool { return len(key) > 0 && hidingLengths[key[0]%32]>>len(key)&1 != 0 }

// hidingOf returns what a declaration in a style attribute does.
func hidingOf(key, value []byte) (h hiding) {
	var property name
	property.add(key)
	value = trimSpace(value)
	isGone := false
	switch string(property.get()) {
	case "display":
		isGone = hasPrefixFold(value, "none")
	case "visibility":
		isGone = hasPrefixFold(value, "hidden") || hasPrefixFold(value, "collapse")
	case "opacity":
		n, _, ok := cutNumber(value)
		isGone = ok && n < 0.05
	case "height", "max-height":
		n, _, ok := cutNumber(value)
		isGone = ok && n == 0
	case "clip", "clip-path":
		isGone = hasPrefixFold(value, "rect(0") || hasPrefixFold(value, "rect(1px") || hasPrefixFold(value, "inset(50%") || hasPrefixFold(value, "inset(100%")
	case "left", "top", "right", "text-indent", "margin-left", "margin-top":
		n, _, _ := cutNumber(value)
		isGone = n <= -farAway
	case "font-size":
		if n, unit, ok := cutNumber(value); ok && (n == 0 || n <= 1 && hasPrefixFold(unit, "p")) {
			h |= tiny
		} else {
			h |= sized
		}
	case "color":
		if hasPrefixFold(value, "transparent") {
			h |= faded
		} else {
			h |= colored
		}
	}
	if isGone {
		h |= gone
	}
	return h
}

// cutNumber returns the number that value begins with and what follows it, or false.
func cutNumber(value []byte) (n float64, unit []byte, ok bool) {
	end, digits := 0, false
	for end < len(value) && (isDigit(value[end]) || value[end] == '.' || value[end] == '-') {
		digits = digits || isDigit(value[end])
		end++
	}
	if !digits {
		return 0, nil, false // without an error, which would be allocated
	}
	if end <= 2 && isDigit(value[0]) && isDigit(value[end-1]) { // as most are
		for _, c := range value[:end] {
			n = n*10 + float64(c-'0')
		}
		return n, value[end:], true
	}
	n, err := strconv.ParseFloat(string(value[:end]), 64)
	return n, value[end:], err == nil
}
