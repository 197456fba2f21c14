package stream

import (
	"bytes"
	"slices"

	"sluice/policy"
	"sluice/stream/mime"
)

// A secretFilter removes X-Sluice-Released, X-Sluice-Junk-For, and the fields by which relay clients prove themselves.
// It knows the names of all clients and ignores values: a provider's rule adds its field whichever
// entry the connection fits, and a value that is wrong here may be right at another installation.
type secretFilter struct {
	names    [][]byte // none: there is nothing to remove, or the header has ended
	begin    []byte   // of a line, until it is known whose it is
	inLine   bool     // that is known of the current line
	dropping bool     // the current field is removed
}

// longestName is the length from which the beginning of a line is no field name: that of a line (RFC 5322
// section 2.1.1).
const longestName = 998

func newSecretFilter(clients []*policy.RelayClient) (f secretFilter) {
	f.names = [][]byte{[]byte(releasedField), []byte(junkForField)} // of forwarded mail
	for _, c := range clients {
		if c.FieldName != "" && !f.isSecret([]byte(c.FieldName)) {
			f.names = append(f.names, []byte(c.FieldName))
		}
	}
	return f
}

func (f *secretFilter) isSecret(name []byte) bool {
	return slices.ContainsFunc(f.names, func(n []byte) bool { return bytes.EqualFold(n, name) })
}

// pass returns what is left of the next content, which has CRLF line ends. It may keep the beginning of a
// line for the next call, or for flush.
func (f *secretFilter) pass(p []byte) (left []byte) {
	if f.names == nil {
		return p
	}
	for len(p) > 0 && f.names != nil {
		if !f.inLine {
			n := bytes.IndexAny(p, ":\n")
			if n < 0 {
				n = len(p)
			}
			f.begin, p = append(f.begin, p[:n]...), p[n:]
			if len(p) == 0 && len(f.begin) <= longestName {
				break
			}
			f.judgeLine(bytes.HasPrefix(p, []byte(":")))
			left = append(left, f.flush()...)
		}
		n := bytes.IndexByte(p, '\n') + 1
		f.inLine = n == 0
		if f.inLine {
			n = len(p)
		}
		if !f.dropping {
			left = append(left, p[:n]...)
		}
		p = p[n:]
	}
	return append(left, p...)
}

// judgeLine decides about the line that has f.begin. colon is set if one follows.
func (f *secretFilter) judgeLine(colon bool) {
	switch {
	case !colon && mime.IsEmptyLine(f.begin):
		f.names, f.dropping = nil, false
	case !isFolded(f.begin):
		f.dropping = colon && f.isSecret(bytes.TrimRight(f.begin, " \t"))
	}
}

func isFolded(line []byte) bool { return len(line) > 0 && (line[0] == ' ' || line[0] == '\t') }

// flush returns what pass has kept, unless it belongs to a removed field. It is valid until the next call of pass.
func (f *secretFilter) flush() []byte {
	kept := f.begin
	f.begin = f.begin[:0]
	if f.dropping && (isFolded(kept) || f.isSecret(bytes.TrimRight(kept, " \t"))) {
		return nil
	}
	return kept
}
