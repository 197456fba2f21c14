package unpack

import (
	"bytes"
	"strings"
)

// RTF is read as Word reads it: control words, groups, and text. Only a few
// destinations matter: data of objects, instructions of fields, templates.

const (
	// rtfDepth bounds the nesting of groups that can have their own
	// destination: 10,000. Deeper ones have that of the group around them.
	rtfDepth = 10_000
	// rtfField is the size up to which a field's instruction is kept: 16 KiB.
	rtfField = 16 << 10
)

// An rtfPlace is a destination of text.
type rtfPlace uint8

const (
	rtfText rtfPlace = iota
	rtfIgnored
	rtfObject // \objdata: an OLE 1 object in hexadecimal digits

	// The text of these is kept in field.
	rtfClass       // \objclass: the class of an object
	rtfInstruction // \fldinst: instruction of a field
	rtfTemplate
)

// An rtf is a file being read.
type rtf struct {
	out   *emitter
	b     []byte
	at    int
	stack []rtfPlace
	deep  int
	place rtfPlace
	star  bool // \* came just before: the following destination may be ignored

	object held // of \objdata, so far
	digits looseHex
	field  []byte
	stand  int // number of characters after \u that are its replacement (\uc)
	skip   int // number of these that are still to be skipped
}

// readRTF emits the objects in a document, and notes what its fields refer to.
func readRTF(out *emitter, data []byte) {
	at := bytes.Index(data[:min(len(data), markRange+8)], []byte(`{\rt`))
	r := &rtf{out: out, b: data, at: max(at, 0), stand: 1}
	for r.at < len(r.b) && out.alive() {
		r.step()
	}
	r.end(rtfText)
	r.object.free(out.b)
}

// step reads a bracket, a control word, or a run of text.
func (r *rtf) step() {
	switch r.b[r.at] {
	case '{':
		r.at++
		r.star = false
		if len(r.stack) >= rtfDepth {
			r.deep++
			return
		}
		r.stack = append(r.stack, r.place)
	case '}':
		r.at++
		r.star = false
		if r.deep > 0 {
			r.deep--
			return
		}
		if n := len(r.stack); n > 0 {
			r.end(r.stack[n-1])
			r.stack = r.stack[:n-1]
		}
	case '\\':
		r.control()
	default:
		run := r.b[r.at:min(len(r.b), r.at+4096)]
		if n := bytes.IndexAny(run, `{}\`); n >= 0 {
			run = run[:n]
		}
		r.text(run)
		r.at += len(run)
	}
}

// end handles the text of the current destination, and returns to the one around it.
func (r *rtf) end(around rtfPlace) {
	if r.place != around {
		switch r.place {
		case rtfObject:
			if len(r.object.b) > 0 {
				r.out.note(RuleObject, Middle, "")
				emitOLE1(r.out, r.object.b)
			}
			r.object.b, r.digits.half = r.object.b[:0], false
		case rtfInstruction:
			judgeField(r.out, r.field)
		case rtfTemplate:
			if target := bytes.TrimSpace(r.field); len(target) > 0 {
				r.out.refers(target, Middle, "template")
			}
		case rtfClass:
			if strings.HasPrefix(strings.ToLower(strings.TrimSpace(string(r.field))), "equation") {
				r.out.note(RuleObject, Middle, "equation")
			}
		}
		if r.place > rtfObject {
			r.field = r.field[:0]
		}
	}
	r.place = around
}

// control reads a control word or symbol, with the blank that ends it.
func (r *rtf) control() {
	r.at++
	if r.at >= len(r.b) {
		return
	}
	c := r.b[r.at]
	if !isLower(c | 0x20) {
		r.at++
		r.symbol(c)
		return
	}
	from := r.at
	for r.at < len(r.b) && isLower(r.b[r.at]|0x20) {
		r.at++
	}
	word := r.b[from:r.at]
	n := r.parameter()
	if r.at < len(r.b) && r.b[r.at] == ' ' {
		r.at++
	}
	star := r.star
	r.star = false
	switch string(word) {
	case "bin":
		data := r.b[r.at:min(len(r.b), r.at+max(n, 0))]
		r.at += len(data)
		if r.place == rtfObject && len(data) > 0 {
			r.digits.half = false
			r.add(data)
		}
	case "objdata":
		r.open(rtfObject)
	case "objclass":
		r.open(rtfClass)
	case "fldinst":
		r.open(rtfInstruction)
	case "template":
		r.open(rtfTemplate)
	case "objname", "datafield":
		r.open(rtfIgnored)
	case "objautlink", "objlink", "objupdate":
		r.out.note(RuleObject, Middle, "link")
	case "objocx":
		r.out.note(RuleObject, Middle, "activex")
	case "ddeauto":
		r.out.note(RuleDDE, Middle, "")
	case "u":
		r.skip = 0
		r.text([]byte(string(rune(uint16(n)))))
		r.skip = r.stand
	case "uc":
		r.stand = max(0, min(n, 16))
	default:
		if star && r.place != rtfObject {
			r.place = rtfIgnored
		}
	}
}

// parameter reads the number after a control word, 0 if there is none.
func (r *rtf) parameter() int {
	from := r.at
	if r.at < len(r.b) && r.b[r.at] == '-' {
		r.at++
	}
	for r.at < len(r.b) && r.b[r.at] >= '0' && r.b[r.at] <= '9' && r.at-from < 11 {
		r.at++
	}
	n, _ := parseInt(r.b[from:r.at])
	return n
}

// open enters a destination. None begins inside the data of an object.
func (r *rtf) open(p rtfPlace) {
	if r.place == rtfObject {
		return
	}
	r.place = p
	if p > rtfObject {
		r.field = r.field[:0]
	}
}

// symbol reads a control symbol.
func (r *rtf) symbol(c byte) {
	switch c {
	case '*':
		r.star = true
	case '\'':
		if r.at+2 > len(r.b) {
			return
		}
		high, low := hexValue(r.b[r.at]), hexValue(r.b[r.at+1])
		r.at += 2
		// QUIRK: inside the data of an object Word skips these.
		if r.place != rtfObject && high != notHex && low != notHex {
			r.text([]byte{high<<4 | low})
		}
	case '\\', '{', '}':
		if r.place != rtfObject {
			r.text([]byte{c})
		}
	}
}

// text handles text of the current destination.
func (r *rtf) text(b []byte) {
	switch r.place {
	case rtfObject:
		buf := copyBuffers.Get().(*[copySize]byte)
		r.add(r.digits.append(buf[:0], b))
		copyBuffers.Put(buf)
	case rtfInstruction, rtfTemplate, rtfClass:
		for _, c := range b {
			switch {
			case c == '\r' || c == '\n':
			case r.skip > 0:
				r.skip--
			case len(r.field) < rtfField:
				r.field = append(r.field, c)
			}
		}
	}
}

// add adds bytes to the object.
func (r *rtf) add(b []byte) {
	if !r.object.add(r.out.b, b) {
		r.out.alive()
	}
}
