// Package headerline says what mail servers do to the lines of a header after Sluice has judged them: which line ends
// the header, and how a long line or one with a NUL is changed.
package headerline

import (
	"bytes"
	"slices"
)

// Longest is the length of the longest line that servers pass on as it is: 998 octets (RFC 5322 section 2.1.1).
const Longest = 998

// IsField reports whether p begins with a field's name and its colon (RFC 5322 sections 2.2 and 4.5). At any other line
// that is not indented, Postfix begins the body. A colon beyond Longest does not count, as the name is folded.
func IsField(p []byte) bool {
	name, _, found := bytes.Cut(p[:min(len(p), Longest)], []byte(":"))
	name = bytes.TrimRight(name, " \t")
	for _, c := range name {
		if c <= ' ' || c > '~' {
			return false
		}
	}
	return found && len(name) > 0
}

// IsChanged reports whether servers change a field: it has a long line, or a NUL in a line that does not begin with one.
// A line that does ends the header.
func IsChanged(field []byte) bool {
	for len(field) > 0 {
		var line []byte
		line, field, _ = bytes.Cut(field, []byte("\n"))
		if isLong(line, Longest) || bytes.IndexByte(line, 0) > 0 {
			return true
		}
	}
	return false
}

func isLong(line []byte, most int) bool { return len(bytes.TrimRight(line, "\r\n")) > most }

// PassOn returns the other values that a field may have when a server has passed it on.
//
// QUIRK: Postfix drops the rest of a header line at a NUL, and Exim writes "?" for it. By SMTP and LMTP, Postfix also
// folds each long line, even in the middle of a word. It does no more than that where it does not see a header.
func PassOn(field []byte) (values [][]byte) {
	if !IsChanged(field) {
		return nil
	}
	head, _, _ := bytes.Cut(field, []byte("\n\x00"))
	stored := storeAsPostfix(head)
	_, own, _ := bytes.Cut(field, []byte(":"))
	for _, form := range [][]byte{stored, fold(stored), fold(field), bytes.ReplaceAll(head, []byte{0}, []byte("?"))} {
		_, whole, _ := bytes.Cut(form, []byte(":"))
		for _, value := range [][]byte{whole, endAtBlankLine(whole)} {
			if !bytes.Equal(value, own) && !slices.ContainsFunc(values, func(known []byte) bool { return bytes.Equal(known, value) }) {
				values = append(values, value)
			}
		}
	}
	return values
}

// postfixRecord is the most that Postfix reads of a line at once: 2,048 octets, its line_length_limit. A NUL drops only
// the rest of these.
const postfixRecord = 2048

// storeAsPostfix returns a field with its lines cut at NULs, and without blanks before its colon.
func storeAsPostfix(field []byte) (stored []byte) {
	for line := range bytes.Lines(field) {
		text := bytes.TrimRight(line, "\r\n")
		for record := range slices.Chunk(text, postfixRecord) {
			before, _, _ := bytes.Cut(record, []byte{0})
			stored = append(stored, before...)
		}
		stored = append(stored, line[len(text):]...)
	}
	name, _, _ := bytes.Cut(stored, []byte(":"))
	return slices.Delete(stored, len(bytes.TrimRight(name, " \t")), len(name))
}

// fold returns a field with its long lines folded.
func fold(field []byte) (folded []byte) {
	for line := range bytes.Lines(field) {
		for room := Longest; isLong(line, room); room = Longest - len(" ") {
			folded = append(append(folded, line[:room]...), "\r\n "...)
			line = line[room:]
		}
		folded = append(folded, line...)
	}
	return folded
}

// endAtBlankLine returns a value up to its first further line of blanks, which the changes can leave. Some mail
// programs end the header there.
func endAtBlankLine(value []byte) []byte {
	size := 0
	for line := range bytes.Lines(value) {
		if size > 0 && len(bytes.TrimSpace(line)) == 0 {
			break
		}
		size += len(line)
	}
	return value[:size]
}
