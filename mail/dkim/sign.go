package dkim

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"
)

// A Signer is a private key with its name in the DNS.
type Signer struct {
	Domain, Selector string        // as the function Domain returns them
	Key              crypto.Signer // RSA or Ed25519
}

// sealedFields are listed once more than they occur, so that none can be added (RFC 6376 section 8.15).
var sealedFields = []string{
	"from", "to", "cc", "subject", "date", "message-id", "reply-to",
	"mime-version", "content-type", "content-transfer-encoding", "content-disposition", "content-id", "content-description",
}

// coveredFields are listed as often as they occur, as lists and forwarders add them by right. A
// button to unsubscribe needs its two fields signed (RFC 8058 section 4).
var coveredFields = []string{
	"sender", "in-reply-to", "references", "auto-submitted", "feedback-id", "list-id", "list-unsubscribe", "list-unsubscribe-post",
}

// Sign returns a DKIM-Signature field of each signer, to be put above the message. They are
// relaxed/relaxed and cover the whole body. message is in pieces of any size, with CRLF line ends.
// If it begins with a blank there are no fields, as its first line would continue the last of them.
func Sign(message [][]byte, now time.Time, signers ...Signer) (fields []byte, err error) {
	var h header
	var b body
	b.want(relaxed, -1)
	inBody := false
	for _, p := range message {
		if !inBody {
			n := headerEnd(h.text, p)
			inBody = n >= 0
			if !inBody {
				n = len(p)
			}
			h.text, p = append(h.text, p[:n]...), p[n:]
		}
		b.write(p)
	}
	if len(h.text) > 0 && (h.text[0] == ' ' || h.text[0] == '\t') {
		return nil, nil
	}
	b.close()
	h.split()
	names := h.namesToSign()
	for _, s := range signers {
		field, err := s.makeField(&h, names, b.sum, now)
		if err != nil {
			return nil, fmt.Errorf("sign with selector %s: %w", s.Selector, err)
		}
		fields = append(fields, field...)
	}
	return fields, nil
}

// namesToSign returns the list for h=.
func (h *header) namesToSign() []string {
	names := slices.Clone(sealedFields)
	for _, name := range slices.Concat(sealedFields, coveredFields) {
		for range h.of(name) {
			names = append(names, name)
		}
	}
	return names
}

const signatureName = "DKIM-Signature"

// makeField returns one signature.
func (s Signer) makeField(h *header, names []string, bodySum digest, now time.Time) ([]byte, error) {
	var algorithm string
	var hash crypto.Hash
	switch s.Key.Public().(type) {
	case *rsa.PublicKey:
		algorithm, hash = "rsa-sha256", crypto.SHA256
	case ed25519.PublicKey:
		algorithm = "ed25519-sha256" // it signs the hash as if that were the text (RFC 8463 section 3)
	default:
		return nil, errors.New("the key is neither RSA nor Ed25519")
	}
	var f folder
	f.add("", signatureName+":")
	for _, t := range [...]string{
		"v=1", "a=" + algorithm, "c=relaxed/relaxed", "d=" + s.Domain, "s=" + s.Selector,
		"t=" + strconv.FormatInt(now.Unix(), 10), "bh=" + base64.StdEncoding.EncodeToString(bodySum[:]),
	} {
		f.add(" ", t+";")
	}
	f.add(" ", "h="+names[0])
	for _, name := range names[1:] {
		f.text = append(f.text, ':')
		f.add("", name)
	}
	f.text = append(f.text, ";\r\n\tb="...)

	// The field is hashed as a verifier does it, from the text that is sent.
	own := field{begin: len(h.text), colon: len(h.text) + len(signatureName)}
	h.text = append(h.text, f.text...)
	own.end = len(h.text)
	all, ok := parseTags(string(h.value(&own)))
	if !ok {
		return nil, errors.New("domain or selector is no name")
	}
	sum := h.sum(&own, all, relaxed)
	value, err := s.Key.Sign(rand.Reader, sum[:], hash)
	if err != nil {
		return nil, err
	}
	for line := range slices.Chunk(base64.StdEncoding.AppendEncode(nil, value), foldAt-len("\tb=")) {
		f.text = append(append(f.text, line...), "\r\n\t"...)
	}
	return f.text[:len(f.text)-1], nil
}

// foldAt is the length from which a line is folded: 76 octets, so that a separator fits into the 78
// of RFC 5322 section 2.1.1.
const foldAt = 76

// A folder writes a header field.
type folder struct {
	text []byte
	line int // where the last line begins
}

// add appends a word after a gap, or on a new line.
func (f *folder) add(gap, word string) {
	if len(f.text)-f.line+len(gap)+len(word) > foldAt {
		f.line, gap = len(f.text)+len(crlf), "\r\n\t"
	}
	f.text = append(append(f.text, gap...), word...)
}

// Confirm returns a Pass if the signatures of s can be verified with records, the TXT records of its
// name. err is the error of their look-up. Only a TempError says nothing about the records.
func (s Signer) Confirm(records []string, err error) Result {
	k, fault := findKey(records, err)
	if k == nil {
		return fault
	}
	kind, same := "rsa", k.rsa != nil && k.rsa.Equal(s.Key.Public())
	if public, ok := s.Key.Public().(ed25519.PublicKey); ok {
		kind, same = "ed25519", public.Equal(k.ed25519)
	}
	keys := 0
	for _, text := range records {
		if other, wrong := parseKey(text); other != nil || wrong == revoked {
			keys++
		}
	}
	switch fault = k.fits(&Signature{Domain: s.Domain, key: kind, identity: s.Domain}); {
	case keys > 1: // verifiers may take any of them (RFC 6376 section 3.6.2.2)
		return Result{Status: PermError, Reason: "there are several records"}
	case !same:
		return Result{Status: PermError, Reason: "the record has another key"}
	case fault.Status != "":
		return fault
	}
	return Result{Status: Pass, Testing: k.testing}
}
