package sender

import (
	"bytes"
	"strings"

	"sluice/mail/dkim"
	"sluice/mail/wire"
)

// A Passage is what our Received fields say about From in a message that has passed Sluice before. Greater ones
// are worse.
//
// The statement is a comment after the field's id, and only for an author in one of our domains. It has to be in
// that field: in shadow mode there is no other of ours, so a sender could write the next one. He can add Received
// fields too, but not remove ours, so the worst field counts. Host names are ignored, as those of pods may differ.
type Passage uint8

const (
	Vouched   Passage = iota // From was proven each time, or the message is new
	Unchecked                // a field says nothing: From was not checked, or not by this version
	Unproven                 // From was checked, and nothing proved it
)

var passageComments = [...]string{Vouched: "(author=proven)", Unchecked: "", Unproven: "(author=unproven)"}

// Comment returns the word that states p in a Received field. It is empty for Unchecked.
func (p Passage) Comment() string { return passageComments[p] }

// ReadPassage returns the Passage of a message from the values of its Received fields. passed reports whether
// one of them is Sluice's.
func ReadPassage(received [][]byte) (worst Passage, passed bool) {
	for _, value := range received {
		words, ours := splitOwnField(value)
		if !ours {
			continue
		}
		p := Unchecked
		if len(words) > 4 {
			switch string(words[4]) {
			case Vouched.Comment():
				p = Vouched
			case Unproven.Comment():
				p = Unproven
			}
		}
		worst, passed = max(worst, p), true
	}
	return worst, passed
}

// ReadLatestID returns the id in the first of these values that is Sluice's, and whether one is.
func ReadLatestID(received [][]byte) (id []byte, passed bool) {
	for _, value := range received {
		if words, ours := splitOwnField(value); ours {
			if len(words) > 3 {
				id = words[3]
			}
			return id, true
		}
	}
	return nil, false
}

// splitOwnField returns the words after our mark in the value of a Received field: with PROTOCOL id ID COMMENT.
func splitOwnField(value []byte) (words [][]byte, ours bool) {
	_, rest, ours := bytes.Cut(value, []byte("(Sluice)"))
	rest, _, _ = bytes.Cut(rest, []byte(";"))
	return bytes.Fields(rest), ours
}

// IsRewritten reports whether a forwarder has made a reverse-path: by SRS, or as Microsoft 365 and
// Gmail do.
func IsRewritten(from wire.Path) bool {
	local := strings.ToLower(from.Local())
	return IsSRS(from) || strings.Contains(local, "+srs=") || strings.Contains(local, "+caf_=")
}

// IsSRS reports whether an address has the form of the Sender Rewriting Scheme. It is nobody's mailbox.
func IsSRS(p wire.Path) bool {
	local := p.Local()
	return len(local) > 4 && (strings.EqualFold(local[:4], "srs0") || strings.EqualFold(local[:4], "srs1")) && strings.Contains("=+-", local[4:5])
}

// BeforeSRS returns the reverse-path that a forwarder has replaced by SRS0=hash=time=domain=local,
// or else from. The hash is not checked.
func BeforeSRS(from wire.Path) (local, domain string) {
	local = from.Local()
	if len(local) > 5 && strings.EqualFold(local[:4], "srs0") {
		if parts := strings.SplitN(local[5:], "=", 4); len(parts) == 4 && dkim.Domain(parts[2]) != "" {
			return parts[3], parts[2]
		}
	}
	return local, from.Domain()
}

// OwnText is a message that this installation has written. As the Note of a stream.Sending it has the message
// signed on any route. Mail that was only kept for its recipient must not be.
type OwnText []byte
