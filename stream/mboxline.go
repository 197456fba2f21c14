package stream

import (
	"net"
	"regexp"
)

// Files from an mbox and from "git format-patch" begin with a line such as "From ann Mon Jan  4 10:00:00 2027".
// Postfix makes a field of it, but only if it is the first line that Postfix gets. Behind our fields it would end
// the header, so we have to make that field.

// mboxLine matches such a line. Modules skip it, so nothing may hide in it: it has no control characters.
var mboxLine = regexp.MustCompile(`^>?From +([!-9;-~][^\x00-\x1f]* )?(Mon|Tue|Wed|Thu|Fri|Sat|Sun)[ -~]*\d:\d\d[ -~]*\r?\n`)

// maxMboxLine is the length of the longest such line: 400 octets. One of any length could push From out of
// the part of the header that is judged.
const maxMboxLine = 400

// nameMboxLine returns the field's name that must stand between our fields and content, or nil if content needs none.
func nameMboxLine(content net.Buffers) []byte {
	if mboxLine.Match((&window{held: content}).prefix(maxMboxLine)) {
		return []byte("X-Mailbox-Line: ")
	}
	return nil
}
