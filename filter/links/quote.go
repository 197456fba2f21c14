package links

import (
	"bytes"
	"slices"
)

// quoteMarks are how the first line of a quotation begins: with the usual sign, with a rule, or with the
// word for From above the header that Outlook and others repeat.
var quoteMarks = []string{
	">", "-----", "_____", "From:", "Von:", "De:", "De :", "De\u00a0:", "Da:", "Van:", "Od:", "Fra:", "Från:", "Lähettäjä:", "Feladó:", "Kimden:",
	"Από:", "От:", "Від:", "发件人", "寄件者", "差出人", "보낸 사람",
}

// A quoteFinder finds out whether a text quotes another message. It looks only at the beginnings of lines.
type quoteFinder struct {
	found bool
	head  [16]byte // of the current line, without blanks before it
	n     int
}

// write reads the next piece of a text.
func (q *quoteFinder) write(b []byte) {
	for len(b) > 0 && !q.found {
		line, rest, ended := bytes.Cut(b, newline)
		if q.n == 0 {
			line = bytes.TrimLeft(line, " \t*")
		}
		q.n += copy(q.head[q.n:], line)
		b = rest
		if ended {
			q.endLine()
		}
	}
}

// endLine ends a line, as a tag or the end of the text does.
func (q *quoteFinder) endLine() {
	if q.n == 0 {
		return
	}
	head := q.head[:q.n]
	q.n = 0
	q.found = q.found || slices.ContainsFunc(quoteMarks, func(mark string) bool {
		return len(head) >= len(mark) && string(head[:len(mark)]) == mark
	})
}
