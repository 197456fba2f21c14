package links

import (
	"bytes"

	"sluice/filter"
	"sluice/internal/filter/visible"
)

// A sight collects the text that no style hides, for visible.Text.
type sight struct {
	wanted bool // by another module
	octets int  // of text so far, without the blanks around it, up to visible.Exact
	buf    []byte
}

func (s *sight) open(ch *filter.Channel, p *filter.Part) {
	s.wanted, s.octets, s.buf = p.HTML && visible.Text.Wanted(ch), 0, emptied(s.buf)
}

// see adds text between tags.
func (p *page) see(text []byte) {
	s := &p.sight
	switch {
	case p.hidden.how == 0:
		if s.octets < visible.Exact {
			s.octets += len(bytes.TrimSpace(text[notSpace.Find(text):]))
		}
		if s.buf = append(s.buf, text...); len(s.buf) >= shownSize {
			p.publishSight(false)
		}
	case len(bytes.TrimSpace(text)) > 0:
		s.addOnce(visible.Hidden)
	}
}

// seeGap handles a tag that ends a word, unless it belongs to an element that is not there for readers.
func (p *page) seeGap() {
	if (p.hidden.how|p.hidden.before)&gone == 0 {
		p.sight.addOnce('\n')
	}
}

// addOnce keeps the buffer from growing while there is no text.
func (s *sight) addOnce(c byte) {
	if n := len(s.buf); n == 0 || s.buf[n-1] != c && (n == 1 || s.buf[n-2] != c || s.buf[n-1] > ' ') {
		s.buf = append(s.buf, c)
	}
}

func (p *page) publishSight(last bool) {
	visible.Text.Publish(p.s.ch, visible.Piece{Part: p.part, Text: p.sight.buf, Last: last})
	p.sight.buf = p.sight.buf[:0]
}
