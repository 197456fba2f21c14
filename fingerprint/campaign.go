package fingerprint

import (
	"fmt"
	"time"
)

// An ID names a campaign, in the log too. It is derived from the campaign's first known message
// (Sketch.ID), so pods with the same report use the same ID.
type ID uint64

// String returns the ID as 16 hexadecimal digits.
func (id ID) String() string { return fmt.Sprintf("%016x", uint64(id)) }

// A State is the consequence for mail that belongs to a campaign.
type State uint8

const (
	None     State = iota // none: not enough is known
	Score                 // the message gets a score
	Disputed              // only a score, because somebody wants this mail
	Refuse                // the message is refused
)

var stateNames = [...]string{"none", "score", "disputed", "refuse"}

// String returns "none", "score", "disputed" or "refuse".
func (s State) String() string { return stateNames[s&3] }

// Facts are what is known of a campaign besides its sketch.
type Facts struct {
	// Owner is the authenticated sender of all its messages. Its other mail is never refused
	// because of the campaign. Zero: there is none, or several.
	Owner Owner
	// First and Last are when the campaign was first and last seen or reported. Zero means now.
	First, Last time.Time
	// Operator reports that an operator decided the State. The campaign is then refused even if
	// little good mail is known, and is dropped last.
	Operator bool
}

// An Owner is a sender, hashed by Seed.Owner: a domain, or an address in a domain that many people
// share.
type Owner uint32

// A Kind is how a message resembles a campaign.
type Kind uint8

const (
	Link     Kind = iota + 1 // both lead to the same place
	Similar                  // their texts have much in common
	Campaign                 // the message belongs to the campaign
)

// A Match is a campaign that a message resembles.
type Match struct {
	ID    ID
	Kind  Kind
	State State
	Facts Facts
	// Hits is the number of hashes of the text that both have, and Share their share of the
	// campaign's hashes. Both are zero if the text did not match.
	Hits  int
	Share float64
	// Passage reports that the two share only a footer or the like, and otherwise say different
	// things. Kind is then Similar.
	Passage bool

	excerpt bool  // the campaign leaves out a template
	byFile  bool  // a file matched
	seed    *Seed // of Facts.Owner and known
	known   Owner // the sender of good mail who has a claim to this text, or else its only one
}

// Owned reports whether the text belongs to a single sender, and OwnedBy whether to a given one.
func (m Match) Owned() bool { return m.Facts.Owner != 0 || m.known != 0 }

// OwnedBy reports whether the text belongs to sender, which means that the whole campaign, or all
// good mail with this text, came from there. sender is the domain that authenticates the message,
// or the address if many people share the domain.
func (m Match) OwnedBy(sender string) bool {
	if !m.Owned() {
		return false
	}
	o := m.seed.Owner(sender)
	return o == m.Facts.Owner || o == m.known
}

// WrittenBy reports whether good mail shows that the text is sender's own. Unlike OwnedBy it does not
// count that the reported messages came from him.
func (m Match) WrittenBy(sender string) bool {
	return m.known != 0 && m.seed.Owner(sender) == m.known && !(m.Facts.Operator && m.Facts.Owner == m.known)
}
