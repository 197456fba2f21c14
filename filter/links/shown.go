package links

import (
	"bytes"

	"sluice/filter"
)

// shownSize is the amount of visible text that is collected before it is published: 4 KiB, so
// that a page of many small elements does not cost an event for each.
const shownSize = 4 << 10

// shown collects the text that a reader sees, for filter.Shown.
type shown struct {
	wanted bool // by another module
	part   *filter.Part
	ch     *filter.Channel
	buf    []byte // its capacity is shownSize
	quoted bool   // buf is quoted text
	quotes int    // open blockquote elements
	inLine bool   // in plain text: not at the beginning of a line
	inWord bool   // in HTML: the last word may continue
}

// open begins a part.
func (s *shown) open(ch *filter.Channel, p *filter.Part) {
	*s = shown{wanted: filter.Shown.Wanted(ch), part: p, ch: ch, buf: s.buf[:0]}
	if s.buf == nil {
		s.buf = make([]byte, 0, shownSize)
	}
}

// plain adds plain text. A quoted line begins with ">".
func (s *shown) plain(b []byte) {
	if !s.wanted {
		return
	}
	for len(b) > 0 {
		if !s.inLine {
			s.turn(b[0] == '>')
		}
		// Find the next line that begins otherwise.
		end := len(b)
		s.inLine = true
		for n := 0; ; {
			at := bytes.IndexByte(b[n:], '\n')
			if at < 0 {
				break
			}
			n += at + 1
			if n == len(b) {
				s.inLine = false
				break
			}
			if (b[n] == '>') != s.quoted {
				end, s.inLine = n, false
				break
			}
		}
		s.add(b[:end])
		b = b[end:]
	}
}

// html adds text between tags.
func (s *shown) html(b []byte) {
	if s.wanted && len(b) > 0 {
		s.add(b)
		s.inWord = b[len(b)-1] != '\n'
	}
}

// endWord handles a tag that ends a word.
func (s *shown) endWord() {
	if s.inWord {
		s.addNewline()
	}
}

func (s *shown) addNewline() {
	s.buf, s.inWord = append(s.buf, '\n'), false
	if len(s.buf) == shownSize {
		s.close()
	}
}

// quote handles a blockquote tag.
func (s *shown) quote(end bool) {
	if end {
		s.quotes = max(0, s.quotes-1)
	} else {
		s.quotes++
	}
	s.turn(s.quotes > 0)
}

// turn begins quoted text, or text that is not quoted, and publishes the text before it.
func (s *shown) turn(quoted bool) {
	if s.quoted != quoted {
		s.close()
		s.quoted = quoted
	}
}

func (s *shown) add(b []byte) {
	for len(b) > 0 {
		n := min(len(b), shownSize-len(s.buf))
		s.buf = append(s.buf, b[:n]...)
		b = b[n:]
		if len(s.buf) == shownSize {
			s.close()
		}
	}
}

// close publishes the collected text.
func (s *shown) close() {
	if len(s.buf) > 0 {
		filter.Shown.Publish(s.ch, filter.ShownText{Part: s.part, Text: s.buf, Quoted: s.quoted})
		s.buf = s.buf[:0]
	}
}
