package encryption

import (
	"bytes"
	"slices"
	"strings"
)

// pieces are octets that others own.
type pieces [][]byte

func (all pieces) size() (n int64) {
	for _, p := range all {
		n += int64(len(p))
	}
	return n
}

// join returns a copy of head and all, with spare capacity.
func (all pieces) join(head []byte, spare int) []byte {
	b := append(make([]byte, 0, int64(len(head)+spare)+all.size()), head...)
	for _, p := range all {
		b = append(b, p...)
	}
	return b
}

// cut returns a copy of the first n octets, or of all if there are fewer, and the rest.
func (all pieces) cut(n int) (head []byte, rest pieces) {
	for i, p := range all {
		if k := n - len(head); len(p) > k {
			return append(head, p[:k]...), append(pieces{p[k:]}, all[i+1:]...)
		}
		head = append(head, p...)
	}
	return head, nil
}

// An entity is a message, divided.
type entity struct {
	outer []byte // the fields that stay readable
	inner []byte // the fields that describe the body
	body  pieces
}

// mostHeader is how much of a header may stay readable: 256 KiB. Fields beyond that count as body.
const mostHeader = 256 << 10

// droppedFields cannot be true of the encrypted message. Signatures also have a hash of the body, by
// which anybody could confirm a guess.
var droppedFields = []string{"mime-version", "content-length", "lines", "dkim-signature", "domainkey-signature", "arc-message-signature", "arc-seal"}

// divide divides a message with CRLF line ends. The body begins at the first line that is no field, as
// scripts forget the empty line, and their text must not stay readable.
func divide(message [][]byte) (e entity) {
	head, rest := pieces(message).cut(mostHeader)
	if bytes.HasPrefix(head, []byte("From ")) && !bytes.HasPrefix(bytes.TrimLeft(head[4:], " "), []byte(":")) {
		_, head, _ = bytes.Cut(head, []byte("\n")) // QUIRK: scripts leave the line that begins a message in an mbox
	}
	for {
		name, n := readField(head)
		switch {
		case n == 0:
			e.body = append(pieces{bytes.TrimPrefix(head, crlf)}, rest...)
			return e
		case slices.Contains(droppedFields, name):
		case strings.HasPrefix(name, "content-"):
			e.inner = append(e.inner, head[:n]...)
		default:
			e.outer = append(e.outer, head[:n]...)
		}
		head = head[n:]
	}
}

var crlf = []byte("\r\n")

// readField returns the name in lower case and the length of the field that begins p, or 0 if there is
// no whole one.
func readField(p []byte) (name string, n int) {
	line, _, _ := bytes.Cut(p, crlf)
	word, _, found := bytes.Cut(line, []byte(":"))
	word = bytes.TrimRight(word, " \t")
	if !found || len(word) == 0 || bytes.ContainsFunc(word, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return "", 0
	}
	for n == 0 || n < len(p) && (p[n] == ' ' || p[n] == '\t') {
		i := bytes.Index(p[n:], crlf)
		if i < 0 {
			return "", 0
		}
		n += i + len(crlf)
	}
	return strings.ToLower(string(word)), n
}

// findValues returns the unfolded values of the fields with a name in lower case.
func findValues(header []byte, name string) (values []string) {
	for found, n := readField(header); n > 0; found, n = readField(header) {
		if _, value, _ := bytes.Cut(header[:n], []byte(":")); found == name {
			values = append(values, strings.TrimSpace(strings.ReplaceAll(string(value), "\r\n", "")))
		}
		header = header[n:]
	}
	return values
}

// innerHeader returns what comes before the body in the encrypted content.
func (e entity) innerHeader() []byte {
	if findValues(e.inner, "content-type") == nil { // some programs show nothing without one
		return slices.Concat([]byte("Content-Type: text/plain\r\n"), e.inner, crlf)
	}
	return slices.Concat(e.inner, crlf)
}
