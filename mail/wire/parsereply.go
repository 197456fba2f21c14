package wire

import (
	"bytes"
	"errors"
	"strings"
)

// ErrShort: the line or reply is not complete yet. Read more octets.
var ErrShort = errors.New("incomplete")

// ErrReply: a server's reply is malformed. It is unknown where the next one begins,
// so the connection must close.
var ErrReply = errors.New("malformed reply")

// ParseReply parses the reply that b begins with and returns its length. If the text
// begins with an enhanced code of the same class as Code, it is moved to Enhanced.
// The text is not changed otherwise.
//
// ErrShort: the reply is not complete; n is 0. ErrReply: a line does not begin with a
// valid code from 200 to 599, the codes of the lines differ, or there is an LF without a
// CR before it, a NUL, a line over 2,048 octets, or more than MaxReplyLines lines or
// MaxReply octets. With more octets in b, only ErrShort can change to another result.
func ParseReply(b []byte) (r Reply, n int, err error) {
	var lines [MaxReplyLines][]byte
	for i := range lines {
		line, err := replyLine(b[n:])
		if err == ErrShort && len(b) >= MaxReply {
			err = ErrReply // however it ends, it will be too long
		}
		if err != nil {
			return Reply{}, 0, err
		}
		n += len(line) + len("\r\n")
		if n > MaxReply {
			return Reply{}, 0, ErrReply
		}
		code, more, ok := replyCode(line)
		if !ok || i > 0 && code != r.Code {
			return Reply{}, 0, ErrReply
		}
		r.Code = code
		lines[i] = line[min(len(line), len("250 ")):]
		if !more {
			r.Enhanced, r.Text = replyText(lines[:i+1], byte('0'+r.Class()))
			return r, n, nil
		}
	}
	return Reply{}, 0, ErrReply
}

// ReplyCode returns the code and the length of a reply that has one line. Unlike ParseReply, it
// does not allocate. If b does not begin with such a reply, n is 0.
func ReplyCode(b []byte) (code, n int) {
	line, err := replyLine(b)
	code, more, ok := replyCode(line)
	if err != nil || more || !ok {
		return 0, 0
	}
	return code, len(line) + len("\r\n")
}

// replyLine returns the first line of b without its CRLF. Errors: ErrShort, ErrReply.
func replyLine(b []byte) ([]byte, error) {
	head := b[:min(len(b), maxServerLine)]
	end := bytes.IndexByte(head, '\n')
	if end < 0 {
		// A line with a NUL is refused at once: waiting for its end would only cost
		// time.
		if len(head) == maxServerLine || spoilt(head[:max(len(head)-1, 0)]) {
			return nil, ErrReply
		}
		return nil, ErrShort
	}
	if end == 0 || head[end-1] != '\r' || spoilt(head[:end-1]) {
		return nil, ErrReply
	}
	return head[:end-1], nil
}

func spoilt(b []byte) bool { return bytes.IndexByte(b, 0) >= 0 }

// replyCode returns a line's code, and whether more lines follow. ok: the line is well-formed.
func replyCode(line []byte) (code int, more, ok bool) {
	if len(line) < 3 || line[0] < '2' || line[0] > '5' || !isDigit(line[1]) || !isDigit(line[2]) {
		return 0, false, false
	}
	code = int(line[0]-'0')*100 + int(line[1]-'0')*10 + int(line[2]-'0')
	if len(line) == 3 {
		return code, false, true // the text and the space before it are optional
	}
	return code, line[3] == '-', line[3] == '-' || line[3] == ' '
}

// replyText returns the enhanced code that the first line begins with, if it has
// this class, and the joined lines, without that code. Keywords of EHLO have no
// dot (RFC 5321 section 4.1.1.1), so they are never mistaken for a code.
func replyText(lines [][]byte, class byte) (enhanced, text string) {
	first := string(lines[0])
	n := enhancedLen(first)
	switch has := n > 0 && first[0] == class; {
	case len(lines) == 1 && has: // the usual case: one allocation
		return first[:n], strings.TrimPrefix(first[n:], " ")
	case len(lines) == 1:
		return "", first
	case !has:
		return "", string(bytes.Join(lines, []byte("\n")))
	}
	enhanced = first[:n]
	parts := make([]string, len(lines))
	for i, line := range lines {
		parts[i] = string(line)
		if rest, ok := strings.CutPrefix(parts[i], enhanced); ok && (rest == "" || rest[0] == ' ') {
			parts[i] = strings.TrimPrefix(rest, " ")
		}
	}
	return enhanced, strings.Join(parts, "\n")
}
