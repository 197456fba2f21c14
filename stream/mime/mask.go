package mime

import (
	"bytes"
	"iter"
)

// In a mask, these stand for:
const (
	MaskedWord      = "\x01" // each octet of an encoded word but the first
	maskedQuoted    = "\x02" // each octet between quotes, or in a domain literal
	maskedOpenQuote = "\x03" // a quote that does not close
)

// Masks returns copies of an unfolded structured field in which only its structure is left, at the same offsets.
// Comments are blanks, and control characters are like letters. A parenthesis that does not close stays.
//
// QUIRK: for Python's package email, nothing in an encoded word begins a comment or a quoted string, nor in a domain
// literal if the field has addresses. So a field that may have one of these has a second mask.
func Masks(value []byte, hasAddresses bool) iter.Seq[[]byte] {
	words, literals := bytes.Contains(value, []byte("=?")), hasAddresses && bytes.Contains(value, []byte("["))
	return func(yield func([]byte) bool) {
		if yield(newMask(value, false, false)) && (words || literals) {
			yield(newMask(value, words, literals))
		}
	}
}

func newMask(value []byte, words, literals bool) []byte {
	mask := bytes.Clone(value)
	for i, c := range mask {
		if c == '\t' || c == '\r' || c == '\n' {
			mask[i] = ' '
		} else if c < ' ' {
			mask[i] = '_'
		}
	}
	if words {
		maskWords(mask)
	}
	// After one that does not close, no other is sought, so that the time stays linear.
	quotes, comments := true, true
	var before byte // the last octet that is no blank
	for i := 0; i < len(mask); i++ {
		switch c := mask[i]; {
		case c == '"' && quotes:
			end := quoteEnd(mask[i+1:])
			if quotes = end >= 0; quotes {
				fill(mask[i+1:i+1+end], maskedQuoted[0])
				i += 1 + end
			} else {
				mask[i] = maskedOpenQuote[0]
			}
		case c == '(' && comments:
			end := commentEnd(mask[i:])
			if comments = end >= 0; comments {
				fill(mask[i:i+end], ' ')
			}
		case c == '[' && literals && before == '@':
			end := bytes.IndexByte(mask[i:], ']')
			if literals = end >= 0; literals {
				fill(mask[i+1:i+end], maskedQuoted[0])
			}
		}
		if mask[i] != ' ' {
			before = mask[i]
		}
	}
	return mask
}

func maskWords(mask []byte) {
	rest := mask[:bytes.LastIndex(mask, []byte("?="))+len("?=")]
	for at, n, _ := findWord(rest, true); n > 0; at, n, _ = findWord(rest, true) {
		fill(rest[at+len("="):at+n], MaskedWord[0])
		rest = rest[at+n:]
	}
}

func fill(b []byte, c byte) {
	for i := range b {
		b[i] = c
	}
}
