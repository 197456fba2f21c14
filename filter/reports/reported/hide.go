package reported

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

const (
	// longestName is the longest name that a record has in clear text: 80 bytes, so that all fit into a register.
	longestName = 80
	// hiddenMark begins a hidden name. No address can: fields are unfolded, and a path has one line.
	hiddenMark = "\r\n"
	// hiddenLength is the length of the mark and the hash.
	hiddenLength = len(hiddenMark) + 24
)

// Hide returns an address with a hash in place of its local part, and likewise a name that is too long. Other names,
// and hidden ones, stay as they are; so names are compared in this form. The hash has no key, as it is only ever stored
// in sealed form.
func Hide(name string) string {
	at := strings.LastIndexByte(name, '@')
	if at < 0 && len(name) <= longestName || strings.HasPrefix(name, hiddenMark) {
		return name
	}
	sum := sha256.Sum256([]byte(name))
	return hiddenMark + hex.EncodeToString(sum[:12]) + name[max(at, len(name)-longestName+hiddenLength):]
}

// Show returns a name for people: "…@example.test" if it is hidden.
func Show(name string) string {
	if strings.HasPrefix(name, hiddenMark) && len(name) >= hiddenLength {
		return "…" + name[hiddenLength:]
	}
	return name
}

// Conceal returns a name as a record may have it.
func (x *Index) Conceal(name string) string {
	if x.Hashed || len(name) > longestName {
		return Hide(name)
	}
	return name
}
