package wire

import (
	"strconv"
	"strings"
)

// A Reply is one SMTP reply (RFC 5321 section 4.2), the only type for replies
// in the program. The zero value means that there is no reply.
type Reply struct {
	Code     int    // three digits, 200 to 599
	Enhanced string // RFC 3463 code such as "5.7.1", or empty
	Text     string // lines separated by "\n"; may be any text, as AppendTo makes it safe
}

// maxEnhanced is the longest enhanced code with its space, in octets: "5.123.123 ".
const maxEnhanced = 10

// Class returns the first digit of the code, 2 to 5, or 0 if r is no reply.
func (r Reply) Class() int {
	if r.Code < 200 || r.Code > 599 {
		return 0
	}
	return r.Code / 100
}

// AppendTo appends the complete reply. Each line of Text becomes a line of the reply, with the
// enhanced code (RFC 2034 section 4). Controls and octets above 126 become "?". A line longer than
// MaxReplyLine is split. If there are more than MaxReplyLines, lines before the last one are left
// out. A malformed enhanced code is left out. The zero Reply becomes a 451.
func (r Reply) AppendTo(b []byte) []byte {
	if r.Class() == 0 {
		r = ReplyLocal // the sender keeps the message (I4)
	}
	room := MaxReplyLine - len("250 ") - len("\r\n")
	if enhancedLen(r.Enhanced) != len(r.Enhanced) {
		r.Enhanced = ""
	}
	if r.Enhanced != "" {
		room -= len(r.Enhanced) + 1
	}
	total := 0
	for rest, more := r.Text, true; more; total++ {
		_, rest, more = nextLine(rest, room)
	}
	for i, rest, more := 0, r.Text, true; more; i++ {
		var line string
		line, rest, more = nextLine(rest, room)
		if i >= MaxReplyLines-1 && i < total-1 {
			continue // the last line has the identifier
		}
		b = r.appendLine(b, line, more)
	}
	return b
}

// appendLine appends one line of the reply. more: another line follows.
func (r Reply) appendLine(b []byte, line string, more bool) []byte {
	b = strconv.AppendInt(b, int64(r.Code), 10)
	if more {
		b = append(b, '-')
	} else {
		b = append(b, ' ')
	}
	if r.Enhanced != "" {
		b = append(b, r.Enhanced...)
		if line != "" {
			b = append(b, ' ')
		}
	}
	start := len(b)
	b = append(b, line...)
	clean(b[start:])
	return append(b, "\r\n"...)
}

// nextLine splits a line of at most room octets from text. A longer line is cut, at a space if
// one is near. more: there is another line.
func nextLine(text string, room int) (line, rest string, more bool) {
	line, rest, more = strings.Cut(text, "\n")
	if len(line) <= room {
		return line, rest, more
	}
	if i := strings.LastIndexByte(line[:room+1], ' '); i > room/2 {
		return text[:i], text[i+1:], true
	}
	return text[:room], text[room:], true
}

// clean replaces octets that a reply must not contain (RFC 5321 section 4.2, textstring) by
// question marks, so that a server cannot control the terminal that shows the client's log.
func clean(text []byte) {
	for i, c := range text {
		if !printable(rune(c)) {
			text[i] = '?'
		}
	}
}

// printable reports whether the text of a Reply may contain c.
func printable(c rune) bool { return c == '\n' || c == '\t' || ' ' <= c && c <= '~' }

// WithID returns r with "(id=ID)" at the end of its text. The last line is
// shortened so that both fit on one line of the reply. An empty id changes nothing.
func (r Reply) WithID(id string) Reply {
	if id == "" {
		return r
	}
	mark := "(id=" + id + ")"
	start := strings.LastIndexByte(r.Text, '\n') + 1
	last := r.Text[start:]
	room := MaxReplyLine - len("250 ") - maxEnhanced - len(" ") - len(mark) - len("\r\n")
	last = strings.TrimRight(last[:min(len(last), max(room, 0))], " ")
	if last != "" {
		last += " "
	}
	r.Text = r.Text[:start] + last + mark
	return r
}

// Sanitised returns r as it may be sent: controls and octets above 126 in Text become "?", and the
// enhanced code gets the class of Code (RFC 2034 section 4). A missing or malformed one becomes
// "x.0.0", and a 3xx has none. The zero Reply becomes a 451.
func (r Reply) Sanitised() Reply {
	class := r.Class()
	if class == 0 {
		return ReplyLocal // the sender keeps the message (I4)
	}
	digit := strconv.Itoa(class)
	switch {
	case class == 3:
		r.Enhanced = ""
	case r.Enhanced == "" || enhancedLen(r.Enhanced) != len(r.Enhanced):
		r.Enhanced = digit + ".0.0"
	case r.Enhanced[:1] != digit:
		r.Enhanced = digit + r.Enhanced[1:]
	}
	if strings.ContainsFunc(r.Text, func(c rune) bool { return !printable(c) }) {
		text := []byte(r.Text)
		clean(text)
		r.Text = string(text)
	}
	return r
}

// enhancedLen returns the length of the enhanced code that s begins with, or 0 if
// there is none (RFC 3463 section 2). The code ends at a space or at the end of s.
func enhancedLen(s string) int {
	code, _, _ := strings.Cut(s, " ")
	class, rest, _ := strings.Cut(code, ".")
	subject, detail, _ := strings.Cut(rest, ".")
	if class != "2" && class != "4" && class != "5" || !threeDigits(subject) || !threeDigits(detail) {
		return 0
	}
	return len(code)
}

// threeDigits reports whether s is one to three digits.
func threeDigits(s string) bool {
	return s != "" && len(s) <= 3 && strings.Trim(s, "0123456789") == ""
}
