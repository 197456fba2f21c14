package fuzzy

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"hash"
	"regexp"
	"slices"

	"sluice/filter"
	"sluice/fingerprint"
	"sluice/stream/mime"
)

// A bounce reads a message whose header has a sign of a bounce. All bounces of a server have the same words, and many
// servers have the same program, so its sketch has none of them: it has one hash, of what it returns. The words of that
// would not do either, as they are usually the recipient's own, which her next message may have too.
//
// The methods of the nil bounce do nothing.
type bounce struct {
	returns bool      // it has a delivery status, or a returned header
	baited  bool      // it has a link or a file
	words   []byte    // the first of its own
	sum     hash.Hash // of the subject and the text that it returns
	size    int64     // of that text
}

const (
	// mostWords is how much of a bounce's own text is searched for a returned header: 16 KiB.
	mostWords = 16 << 10
	// mostNotice is the longest text of a bounce that returns nothing: 2 KiB.
	mostNotice = 2 << 10
	// leastReturned is the least text that tells returned messages apart: 200 octets, more than a greeting and a name.
	leastReturned = 200
)

// returnedTypes are the parts of a delivery report (RFC 3464, RFC 6533).
var returnedTypes = []string{
	"message/delivery-status", "message/global-delivery-status", "message/rfc822", "message/global",
	"text/rfc822-headers", "message/global-headers",
}

// returnedHeader matches a header that is returned in the text, as by qmail: two fields, as prose can have one such word.
var returnedHeader = regexp.MustCompile(`(?s)(received|return-path|message-id):.*\b(received|message-id|from|subject):|\b(from|subject):.*message-id:`)

func (b *bounce) open(p *filter.Part) {
	if b != nil && p.MIME != nil {
		b.returns = b.returns || slices.Contains(returnedTypes, p.MIME.Type)
		b.baited = b.baited || p.MIME.Attached || len(p.MIME.Names) > 0
	}
}

func (b *bounce) field(f mime.Field) {
	if b != nil && bytes.EqualFold(f.Name, []byte("Subject")) {
		b.add(f.Value)
	}
}

// text takes text of the bounce's own, or of a message in it.
func (b *bounce) text(t filter.ShownText, own bool) {
	switch {
	case b == nil:
	case own:
		b.words = append(b.words, t.Text[:min(len(t.Text), mostWords-len(b.words))]...)
	case t.Part.MIME != nil && t.Part.MIME.View == 0 && isReturned(t.Part.MIME):
		b.size += b.add(t.Text)
	}
}

func isReturned(p *mime.Part) bool {
	for ; p.Parent != nil; p = p.Parent {
		if p.Kind == mime.Message {
			return true
		}
	}
	return false
}

// add hashes text without its blanks, which differ with the line ends of a file, and returns how much that was.
func (b *bounce) add(text []byte) (n int64) {
	for word := range bytes.FieldsFuncSeq(text, func(r rune) bool { return r <= ' ' }) {
		b.sum.Write(word)
		n += int64(len(word))
	}
	return n
}

func (b *bounce) link() {
	if b != nil {
		b.baited = true
	}
}

// isReal reports whether the body is that of a bounce. Spam that poses as one returns nothing, and has a link, a file or a
// reverse-path.
func (b *bounce) isReal(isNull bool) bool {
	return b != nil && (b.returns || returnedHeader.Match(bytes.ToLower(b.words)) || isNull && !b.baited && len(b.words) <= mostNotice)
}

// sketch returns the sketch of a bounce. If too little is returned, only the same bounce has it again: stamp has its
// Date and Message-ID.
func (b *bounce) sketch(c *fingerprint.Catalogue, stamp uint64) *fingerprint.Sketch {
	if b.size < leastReturned {
		b.sum.Write(binary.BigEndian.AppendUint64(nil, stamp))
		b.add(b.words)
	}
	builder := c.Builder()
	defer builder.Close()
	builder.File([sha256.Size]byte(b.sum.Sum(nil)), leastReturned)
	return builder.Finish()
}
