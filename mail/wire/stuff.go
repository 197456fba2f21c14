package wire

import "bytes"

// A Stuffer dot-stuffs content for DATA: it adds a second dot to each dot at the
// start of a line (RFC 5321 section 4.5.2). It never adds a terminator. The zero value
// is at the start of a line.
type Stuffer struct {
	place place
}

// A place is the position of the next octet in its line.
type place uint8

const (
	lineStart place = iota
	insideLine
	afterCR
)

// SetLineStart sets whether the next octet begins a line, for a message whose
// first octets were sent without s.
func (s *Stuffer) SetLineStart(yes bool) {
	s.place = insideLine
	if yes {
		s.place = lineStart
	}
}

// Append appends content to dst, with dot-stuffing. Content may come in pieces of any size.
func (s *Stuffer) Append(dst, content []byte) []byte {
	if len(content) == 0 {
		return dst
	}
	done := 0 // octets of content that are in dst
	if s.place == lineStart && content[0] == '.' {
		dst = append(dst, '.')
	}
	for pos := 0; ; {
		lf := bytes.IndexByte(content[pos:], '\n')
		if lf < 0 {
			break
		}
		next := pos + lf + 1
		if next < len(content) && content[next] == '.' && s.isCRLF(content[:next]) {
			dst = append(append(dst, content[done:next]...), '.')
			done = next
		}
		pos = next
	}
	dst = append(dst, content[done:]...)
	switch last := content[len(content)-1]; {
	case last == '\r':
		s.place = afterCR
	case last == '\n' && s.isCRLF(content):
		s.place = lineStart
	default:
		s.place = insideLine
	}
	return dst
}

// isCRLF reports whether the LF that p ends with has a CR before it, in p or
// in what came before p.
func (s *Stuffer) isCRLF(p []byte) bool {
	if len(p) == 1 {
		return s.place == afterCR
	}
	return p[len(p)-2] == '\r'
}

// AtLineStart reports whether all content so far, if any, ends in a CRLF, so
// that a terminator may follow.
func (s *Stuffer) AtLineStart() bool { return s.place == lineStart }

var lfByte = []byte{'\n'}

// Normalise appends content to dst, with a CRLF for each LF and the CRs before it, if any,
// and a space for each other run of CRs. Since this changes where lines begin,
// dot-stuffing must be added to the result.
//
// CRs at the end of content are dropped. So a piece may end in a CR only if the next begins with
// one, which then stands for the whole run. A Framer and a Liner cut their pieces so.
func Normalise(dst, content []byte) []byte {
	for len(content) > 0 {
		line, rest, ended := bytes.Cut(content, lfByte)
		content, line = rest, bytes.TrimRight(line, "\r")
		for cr := bytes.IndexByte(line, '\r'); cr >= 0; cr = bytes.IndexByte(line, '\r') {
			dst = append(append(dst, line[:cr]...), ' ')
			line = bytes.TrimLeft(line[cr:], "\r")
		}
		dst = append(dst, line...)
		if ended {
			dst = append(dst, "\r\n"...)
		}
	}
	return dst
}
