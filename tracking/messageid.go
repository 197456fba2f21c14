package tracking

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"slices"
)

// Like the author (author.go), the hash of Outcome.MessageID is stored as the detail of a finding without a score. It
// comes before all that 0.6.0 knows, as that looks for them from the end.
const (
	messageIDModule = "msgid.1" // with the version
	messageIDRule   = "msgid.hash"
)

// A messageIDHash has 48 bits in base64: among 100 million messages, one search in 3 million finds a wrong one. Zero: none.
type messageIDHash [8]byte

// hashMessageID ignores case, which logs and ticket systems change. So little of the sum is kept that it needs no HMAC.
func hashMessageID(key []byte, id string) (h messageIDHash) {
	var space [256]byte
	sum := sha256.Sum256(appendLower(append(append(space[:0], key...), "msgid "...), []byte(id)))
	base64.RawURLEncoding.Encode(h[:], sum[:6])
	return h
}

// takeMessageID moves the hash from the findings of a decoded entry to its field.
func (o *Outcome) takeMessageID() {
	o.idHash = messageIDHash{}
	if last := len(o.Findings) - 1; last >= 0 && o.Findings[last].Module == messageIDModule {
		copy(o.idHash[:], o.Findings[last].Detail)
		o.Findings = o.Findings[:last]
	}
}

// mayHaveMessageID reports whether an entry or a segment can match Query.MessageID.
func (m *matcher) mayHaveMessageID(encoded []byte) bool {
	return slices.ContainsFunc(m.idHashes, func(h messageIDHash) bool { return bytes.Contains(encoded, h[:]) })
}
