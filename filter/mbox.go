package filter

import (
	"bytes"

	"sluice/mail/unpack"
)

// mboxFrom begins the separator, the line before each message of a mbox file (RFC 4155
// appendix A).
var mboxFrom = []byte("From ")

const (
	// mboxLine is the longest separator: 1 KiB. It has an address and a date.
	mboxLine = 1 << 10
	// mboxAhead is the number of octets that decide whether a line is a separator: those of the
	// line, and room for the name of a field in the next one.
	mboxAhead = mboxLine + 80
)

// isSeparator reports whether b begins with a separator: a line that begins with "From " and is
// followed by a field. Other lines that begin with "From " are text.
func isSeparator(b []byte) bool {
	line, next, _ := bytes.Cut(b, []byte("\n"))
	return bytes.HasPrefix(b, mboxFrom) && len(line) <= mboxLine && len(fieldName(next)) > 0
}

// A mbox reads a file of several messages.
type mbox struct {
	open  func(n int) unpack.Reader // returns the reader of message n, from 0; nil: too many
	count int
	mail  unpack.Reader // the current message; nil: none, or too many
	buf   []byte        // not passed on yet
	mid   bool          // buf begins in the middle of a line
}

func (m *mbox) Write(p []byte) {
	m.buf = append(m.buf, p...)
	m.take(false)
}

func (m *mbox) Close(complete bool) {
	if complete {
		m.take(true)
	}
	if m.mail != nil {
		m.mail.Close(complete)
	}
}

// take passes on the text in buf, and begins a message at each separator. Unless the file has
// ended, it keeps the last mboxAhead octets, which may contain part of a separator.
func (m *mbox) take(end bool) {
	b, ready := m.buf, len(m.buf)
	if !end {
		ready = max(0, ready-mboxAhead)
	}
	given := 0
	for at := 0; at < ready; {
		if !m.mid && isSeparator(b[at:min(at+mboxAhead, len(b))]) {
			m.give(b[given:at])
			m.next()
			given = at
		}
		i := bytes.IndexByte(b[at:ready], '\n')
		m.mid = i < 0
		if m.mid {
			break
		}
		at += i + 1
	}
	m.give(b[given:ready])
	m.buf = b[:copy(b, b[ready:])]
}

// next ends the current message, if there is one, and begins another.
func (m *mbox) next() {
	if m.mail != nil {
		m.mail.Close(true)
	}
	m.mail = m.open(m.count)
	m.count++
}

// give passes octets to the current message, or to a new one if there has been none.
func (m *mbox) give(b []byte) {
	if len(b) == 0 {
		return
	}
	if m.count == 0 {
		m.next()
	}
	if m.mail != nil {
		m.mail.Write(b)
	}
}
