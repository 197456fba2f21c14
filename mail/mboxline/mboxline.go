// Package mboxline recognises the line with which files from an mbox and from "git format-patch" begin, such as
// "From ann Mon Jan  4 10:00:00 2027". Postfix makes a field of it, but only if it is the first line that Postfix gets.
// Behind our own fields it would end the header, so we have to make that field.
package mboxline

import "regexp"

// Field is the name of that field.
const Field = "X-Mailbox-Line"

// Longest is the length of the longest such line: 400 octets. One of any length could push From out of the part of the
// header that is judged.
const Longest = 400

// Modules skip the line, so nothing may hide in it: it has no control characters.
var line = regexp.MustCompile(`^>?From +([!-9;-~][^\x00-\x1f]* )?(Mon|Tue|Wed|Thu|Fri|Sat|Sun)[ -~]*\d:\d\d[ -~]*\r?\n`)

// Begins reports whether such a line is the first of a message. An indented line counts too, as it would continue our
// last field.
func Begins(message []byte) bool {
	isIndented := len(message) > 0 && (message[0] == ' ' || message[0] == '\t')
	return isIndented || line.Match(message[:min(len(message), Longest)])
}
