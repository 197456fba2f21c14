package stream

import (
	"bytes"
	"regexp"

	"sluice/filter/reports/reported"
	"sluice/policy"
)

// Mail servers let mail with the word in X-Sluice-Released past their own filters. The word gets out, in bounces
// and attachments, so no field that a sender has written may bring it to a server.
// Nor may a sender write X-Sluice-Junk-For, which would hide the message from only some who share a copy.

const (
	releasedField = "X-Sluice-Released"
	junkForField  = reported.JunkForField
)

// anyWord matches what a server may read as the word of any tenant or pod: its digits, encoded words, and octets
// that it may drop or convert.
var anyWord = regexp.MustCompile(`(?i)[0-9a-f]{16}|=\?|[^ -~\t\r\n]`)

// isGuardedField reports whether a line begins with the name of one of these fields. Some servers end a name at a NUL.
func isGuardedField(line []byte) bool {
	return hasName(line, releasedField) || hasName(line, junkForField)
}

func hasName(line []byte, name string) bool {
	return len(line) >= len(name) && bytes.EqualFold(line[:len(name)], []byte(name))
}

// findWords returns those of the places in a header block whose field may have a word, or names somebody.
func (tx *transaction) findWords(block []byte, places [][2]int) (found [][2]int) {
	for _, place := range places {
		field, word := block[place[0]:place[1]], tx.setup.Policy.ReleaseWord(tx.tenant)
		if hasName(field, junkForField) || anyWord.Match(field) || word != "" && bytes.Contains(bytes.ToLower(field), bytes.ToLower([]byte(word))) {
			found = append(found, place)
		}
	}
	return found
}

// A headerWatch looks for the field in a header that is too long to be held, where it cannot be removed.
type headerWatch struct {
	line  [max(len(releasedField), len(junkForField))]byte // the beginning of the current line
	n     int                                              // octets in line
	seen  bool
	blind bool // the header was judged without its end
}

// scan reads the next octets of the header.
func (w *headerWatch) scan(p []byte) {
	for line := range bytes.Lines(p) {
		w.n += copy(w.line[w.n:], line)
		w.seen = w.seen || isGuardedField(w.line[:w.n])
		if line[len(line)-1] == '\n' {
			w.n = 0
		}
	}
}

// refuseHiddenWord refuses a message with the field in such a header, and reports whether it has done so.
func (tx *transaction) refuseHiddenWord() bool {
	m := tx.message
	if !m.watch.seen || !m.watch.blind || m.state == draining {
		return false
	}
	tx.refuseBy(policy.Disposition{Action: policy.Reject, Rule: "smtp.released_forged"}, "data")
	return true
}
