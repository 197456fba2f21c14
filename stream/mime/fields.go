package mime

import (
	"bytes"
	"iter"
	"strings"
)

// Fields returns the fields of a header block with their offsets. The empty line at its end is
// the last of them.
func Fields(block []byte) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		for at := 0; at < len(block); {
			end := fieldEnd(block, at)
			if !yield(at, block[at:end]) {
				return
			}
			at = end
		}
	}
}

// IsEmptyLine reports whether a field of Fields is the line that ends the header.
func IsEmptyLine(field []byte) bool {
	return len(field) == 0 || field[0] <= '\r' && len(bytes.Trim(field, "\r\n")) == 0
}

// fieldEnd returns the offset after the field that begins at p[at], folded lines included
// (RFC 5322 section 2.2.3). The empty line that ends a header is never folded.
func fieldEnd(p []byte, at int) int {
	for {
		i := bytes.IndexByte(p[at:], '\n')
		if i < 0 {
			return len(p)
		}
		empty := i == 0 || i == 1 && p[at] == '\r'
		at += i + 1
		if empty || at == len(p) || p[at] != ' ' && p[at] != '\t' {
			return at
		}
	}
}

// SplitField returns a field's name and what follows the colon, or nil for both if there
// is no name. White space before the colon (RFC 5322 section 4.5) is removed.
func SplitField(field []byte) (name, value []byte) {
	i := bytes.IndexByte(field, ':')
	if i <= 0 {
		return nil, nil
	}
	return bytes.TrimRight(field[:i], " \t"), field[i+1:]
}

// HeaderValues returns the values of all fields with this name in a header block, in order,
// unfolded and decoded to UTF-8. The case of the name does not matter.
func HeaderValues(block []byte, name string) (values []string) {
	for _, value := range RawValues(block, name) {
		values = append(values, strings.TrimSpace(string(AppendWords(nil, value))))
	}
	return values
}

// RawValues is HeaderValues for the values as they stand.
func RawValues(block []byte, name string) (values [][]byte) {
	for _, field := range Fields(block) {
		if IsEmptyLine(field) {
			break
		}
		if n, value := SplitField(field); bytes.EqualFold(n, []byte(name)) {
			values = append(values, value)
		}
	}
	return values
}
