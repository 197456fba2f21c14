package tally

import (
	"math/bits"
	"strings"
)

// Terms are the columns of a rule's row in the catalog that say when its points count.
type Terms struct {
	Unless Excuse // with any of these, the rule does not apply
	Cause  Cause  // of the rules with one cause, only the first applies
	Cap    Cap
}

// A Cap limits the points of some rules together.
type Cap uint8

// The caps.
const (
	Signs  Cap = 1 + iota // honest mail has one now and then, and spam several. They prove nothing
	Layout                // signs, all of which an ordinary receipt has

	mostForSigns  = 13 * point      // below the 15 at which mail is rejected
	mostForLayout = 16 * point / 10 // if the author is Believed
)

// A Cause is a fact that several rules see.
type Cause uint8

// The causes.
const (
	Writing Cause = 1 << iota
	LinkHost
	Phrases
)

// An Excuse is a set of facts about a message with which honest mail breaks some rules.
type Excuse uint16

// The excuses. The table below says what each means.
const (
	Unchecked Excuse = 1 << iota
	Known
	Reply
	Posted
	Bulk
	Notice
	OwnNotice
	Forwarded
	Meeting
	Invitation
	Calendar
	Form
	Demand
	Application
	Believed // From is authenticated, or nothing is checked. It is only the condition of the cap Layout
)

var excuses = [...]struct {
	why  Why
	when string
}{
	{"unchecked", "the sender's authentication has not ended"},
	{"known", "the sender is known"},
	{"reply", "the message is a reply"},
	{"posted", "it comes from a mailing list"},
	{"bulk", "the reader can unsubscribe"},
	{"notice", "an authenticated firm links only to itself and to known companies"},
	{"own_notice", "an authenticated firm names no other, and links only to itself and to known companies"},
	{"forwarded", "a forwarder names the author, to whom all links lead"},
	{"meeting", "an authenticated firm links only to a meeting at that company"},
	{"invitation", "an invitation names its guest"},
	{"calendar", "an invitation links to the service that has sent it"},
	{"form", "an authenticated sender links to a form, with no sign of fraud"},
	{"demand", "the text is a formal demand"},
	{"application", "the text is a job application"},
}

// If returns e if it holds, and else none.
func (e Excuse) If(holds bool) Excuse {
	if holds {
		return e
	}
	return 0
}

func (e Excuse) name() Why { return excuses[bits.TrailingZeros16(uint16(e))].why }

// Excuses are those that hold for a module's findings, and those that would if nobody had reported the sender.
type Excuses struct{ Actual, Unreported Excuse }

// String returns sentences for the reference of rules.
func (t Terms) String() (text string) {
	var all []string
	for i, e := range excuses {
		if t.Unless&^Unchecked&(1<<i) != 0 {
			all = append(all, e.when)
		}
	}
	if all != nil {
		text = " Does not apply if " + strings.Join(all, ", or if ") + "."
	}
	return text + [...]string{Signs: " A weak sign.", Layout: " A weak sign of layout."}[t.Cap]
}
