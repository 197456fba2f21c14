package links

import (
	"bytes"

	"sluice/filter/internal/phrases"
)

// A calendarReader passes on the title, place and description of the events in text/calendar, without the
// folding and the escapes of RFC 5545 sections 3.1 and 3.3.11.
type calendarReader struct {
	property name
	inValue  bool // the name has ended
	shown    bool // people read this property
	ended    bool // a line has ended, and the next may continue it
	escaped  bool // the last octet was a backslash
}

// write reads the next piece.
func (c *calendarReader) write(b []byte, to *phrases.Reader) {
	for len(b) > 0 {
		n := 1
		switch first := b[0]; {
		case first == '\r' || first == '\n':
			c.ended = true
		case c.ended && (first == ' ' || first == '\t'):
			c.ended = false
		case c.ended:
			to.Break()
			*c, n = calendarReader{}, 0
		case !c.inValue && (first == ':' || first == ';'):
			property := string(c.property.get())
			c.inValue, c.shown = true, property == "summary" || property == "location" || property == "description"
		case !c.inValue:
			c.property.add(b[:1])
		case c.escaped: // a line end, a comma, a semicolon or a backslash
			c.escaped = false
			to.Break()
		case first == '\\':
			c.escaped = true
		default:
			n = bytes.IndexAny(b, "\\\r\n")
			if n < 0 {
				n = len(b)
			}
			if c.shown {
				to.Write(b[:n])
			}
		}
		b = b[n:]
	}
}
