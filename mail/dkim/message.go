// Package dkim verifies the DKIM signatures of a message while it arrives (RFC 6376, RFC 8301, RFC
// 8463). It stores the header until its end, and never the body.
//
//	Write --> header (header.go) --its end--> Signatures (signature.go, tags.go)
//	      --> body, hashed in each canonical form that a signature asks for (body.go)
//	the caller looks up Signature.KeyName while the body arrives
//	Close --> the body's hashes are known --> Signature.Verify (key.go, result.go)
//
// Sign (sign.go) makes signatures with the same canonical forms, for a message that is held whole.
//
// The package does not access the network and starts no goroutines.
package dkim

import (
	"bytes"
	"time"
)

const (
	// MaxHeader is the largest header with which signatures are verified: 256 KiB, many times the
	// size of real ones.
	MaxHeader = 256 << 10
	// MaxSignatures is the largest number of signatures that are verified in a message, from the
	// top: 8. Mail that has passed two lists and a forwarder has five.
	MaxSignatures = 8
)

// A Message prepares the signatures of a message for Verify. The zero Message is ready for use.
type Message struct {
	// Now is when the message arrived, for the validity of signatures. Zero: the present.
	Now time.Time

	state      state
	header     header
	signatures []*Signature
	bodies     [canonicals]body
}

// A state is the progress of reading.
type state uint8

const (
	inHeader state = iota
	inBody
	tooLarge // the header is too large; the rest of the message is ignored
)

// Reset prepares m for the next message. It keeps the allocated memory for reuse.
func (m *Message) Reset() {
	m.header.reset()
	clear(m.signatures)
	*m = Message{header: m.header, signatures: m.signatures[:0], bodies: m.bodies}
	for i := range m.bodies {
		m.bodies[i].reset()
	}
}

// Write reads the next octets. It does not keep p.
func (m *Message) Write(p []byte) {
	if m.state != inHeader {
		m.header.shrink() // the header is no longer needed
	} else {
		end := headerEnd(m.header.text, p)
		n := end
		if end < 0 {
			n = len(p)
		}
		if room := MaxHeader - len(m.header.text); n > room {
			m.header.text = append(m.header.text, p[:room]...)
			m.header.split()
			m.state = tooLarge
			return
		}
		m.header.text = append(m.header.text, p[:n]...)
		if end < 0 {
			return
		}
		m.endHeader()
		p = p[n:]
	}
	if m.state == inBody {
		for i := range m.bodies {
			m.bodies[i].write(p)
		}
	}
}

// headerEnd returns the index in p after the empty line that ends the header, or -1 if the header
// goes on. before is the header so far, in which that line may begin.
func headerEnd(before, p []byte) int {
	const mark = "\n\r\n"
	border := make([]byte, 0, 4)
	if len(before) < 2 {
		border = append(border, '\n') // the header may be empty
	}
	border = append(border, before[max(0, len(before)-2):]...)
	known := len(border)
	border = append(border, p[:min(len(p), 2)]...)
	if i := bytes.Index(border, []byte(mark)); i >= 0 {
		return i + len(mark) - known
	}
	if i := bytes.Index(p, []byte(mark)); i >= 0 {
		return i + len(mark)
	}
	return -1
}

// endHeader reads the signatures and hashes the header for them, so that it need not be kept.
func (m *Message) endHeader() {
	m.state = inBody
	m.header.split()
	if m.Now.IsZero() {
		m.Now = time.Now()
	}
	for _, place := range m.header.of("dkim-signature") {
		if len(m.signatures) == MaxSignatures {
			break
		}
		m.signatures = append(m.signatures, m.newSignature(&m.header.fields[place]))
	}
}

// HeaderEnded reports whether the header has been read, so that Signatures and Values are known.
func (m *Message) HeaderEnded() bool { return m.state != inHeader }

// TooLarge reports whether the header is larger than MaxHeader. Then there are no Signatures, and
// Values may be incomplete.
func (m *Message) TooLarge() bool { return m.state == tooLarge }

// Signatures returns the first MaxSignatures signatures, from the top of the header.
func (m *Message) Signatures() []*Signature { return m.signatures }

// Values returns the values of all header fields with this name, which must be in lower case, from
// the top. They are valid until the next call of Write or Reset.
func (m *Message) Values(name string) (values [][]byte) {
	for _, place := range m.header.of(name) {
		values = append(values, m.header.value(&m.header.fields[place]))
	}
	return values
}

// Close ends the message. The caller must call it before Signature.Verify.
func (m *Message) Close() {
	if m.state == inHeader {
		m.endHeader() // there is no body
	}
	for i := range m.bodies {
		m.bodies[i].close()
	}
}
