package antivirus

import (
	"bufio"
	"bytes"
	"io"
	"strings"

	"sluice/mail/headerline"
	"sluice/mail/mboxline"
)

// maxMilterField is the most that a milter gets of a header field, in octets: 60 KiB. libmilter
// ends the conversation at a packet of 64 KiB or more.
const maxMilterField = 60 << 10

// A milterMessage reads a message as milters get it: header fields, then the body.
type milterMessage struct {
	in   *bufio.Reader
	name []byte // of the last field
	text []byte // after its colon, without the last line end; lines end in LF
}

func newMilterMessage(in io.Reader) *milterMessage {
	return &milterMessage{in: bufio.NewReaderSize(in, chunkSize)}
}

// next reads the next field, and reports whether there was one. As in Postfix, the header ends at
// the first line that is not a field. If that line is not empty, it begins the body.
func (m *milterMessage) next() (bool, error) {
	start, err := m.in.Peek(headerline.Longest)
	if err != nil && err != io.EOF {
		return false, err
	}
	if rest, blank := cutNewline(start); blank {
		_, err := m.in.Discard(len(start) - len(rest))
		return false, err
	}
	if isFirst := m.name == nil; isFirst && mboxline.Begins(start) { // the server gets it as a field too
		m.in = bufio.NewReaderSize(io.MultiReader(strings.NewReader(mboxline.Field+": "), m.in), chunkSize)
		return m.next()
	}
	if !headerline.IsField(start) {
		return false, nil
	}
	colon := bytes.IndexByte(start, ':')
	m.name = append(m.name[:0], bytes.TrimRight(start[:colon], " \t")...)
	m.text = m.text[:0]
	if _, err := m.in.Discard(colon + 1); err != nil {
		return false, err
	}
	for more := true; more; {
		if more, err = m.line(); err != nil {
			return false, err
		}
	}
	m.text = bytes.TrimSuffix(m.text, []byte("\n"))
	return true, nil
}

// line adds a line to the text, and reports whether the next line continues the field.
func (m *milterMessage) line() (more bool, err error) {
	for {
		piece, err := m.in.ReadSlice('\n')
		if room := maxMilterField - len(m.text); room > 0 {
			m.text = append(m.text, piece[:min(room, len(piece))]...)
		}
		switch err {
		case bufio.ErrBufferFull:
			continue
		case io.EOF:
			return false, nil
		case nil:
		default:
			return false, err
		}
		break
	}
	if text, is := bytes.CutSuffix(m.text, []byte("\r\n")); is {
		m.text = append(text, '\n')
	}
	next, err := m.in.Peek(1)
	if err == io.EOF {
		return false, nil
	}
	return err == nil && (next[0] == ' ' || next[0] == '\t'), err
}

// cutNewline removes a line end from the beginning of b.
func cutNewline(b []byte) (rest []byte, found bool) {
	rest, found = bytes.CutPrefix(b, []byte("\r\n"))
	if found {
		return rest, true
	}
	return bytes.CutPrefix(b, []byte("\n"))
}
