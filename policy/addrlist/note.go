package addrlist

import "fmt"

// A Cause says why a text was left out or is doubtful. Its value appears in JSON.
type Cause string

// Causes for which a text is left out, and the input is wrong.
const (
	Word        Cause = "word"         // neither an address nor a domain
	Invalid     Cause = "invalid"      // Note.Err says more
	Encoding    Cause = "encoding"     // bytes that are not UTF-8
	Star        Cause = "star"         // a pattern such as news*@y.test
	Split       Cause = "split"        // a blank or comma within an address
	Link        Cause = "link"         // a URL
	OtherList   Cause = "other_list"   // Note.Word is an action such as OK, which is not that of this list
	TwoColumns  Cause = "two_columns"  // a row has addresses in two columns, and no heading decides
	WithNetwork Cause = "with_network" // a sender and a network may be one entry or two
	NotAddress  Cause = "not_address"  // an entry, but Options.Want has only addresses
	NotDomain   Cause = "not_domain"   // an entry, but Options.Want has no such kind
	TooLong     Cause = "too_long"     // a line beyond textfile.MaxLine
)

// Causes for which a text is left out of an input that is right.
const (
	Heading   Cause = "heading"    // a known heading of a column
	Title     Cause = "title"      // other words above the first entry
	NoAddress Cause = "no_address" // a contact without an address
	Beside    Cause = "beside"     // it stands in a name, a remark or another column
	Off       Cause = "off"        // a column such as "Active" switches its row off. It can also be a doubt
)

// Causes for which an entry is taken, but doubtful.
const (
	Several Cause = "several" // all entries of a line were taken, though they may be columns
	NoDot   Cause = "no_dot"  // ann@partner
	WWW     Cause = "www"     // www.y.test
	Scripts Cause = "scripts" // Latin and other letters in one local part
	Prefix  Cause = "prefix"  // -ann@y.test, from=ann@y.test, %@y.test
	CutOff  Cause = "cut_off" // ann@partner.te…
)

// Causes for which a sender is taken, but will match no mail. Note.Word is the entry that would, except for Ending.
const (
	Ending   Cause = "ending"   // partner.con
	Registry Cause = "registry" // co.uk
	ListID   Cause = "list_id"  // talk.googlegroups.com
	OneTime  Cause = "one_time" // talk+bounces-17-ann=y.test@lists.test
)

// Causes that only mailboxes and aliases have. The last five are for Result.Sift.
const (
	Unpaired     Cause = "unpaired"      // an alias without a mailbox
	TwoMailboxes Cause = "two_mailboxes" // an alias with several
	Program      Cause = "program"       // an alias that leads to a program, a file, or a list in a file
	NoAlias      Cause = "no_alias"      // a mailbox without an alias; no fault
	Itself       Cause = "itself"        // an alias that is its own mailbox; no fault
	Foreign      Cause = "foreign"       // not in the owner's domains
	Unrouted     Cause = "unrouted"      // a mailbox in none of the reader's
	Twice        Cause = "twice"         // another line says otherwise
	Circle       Cause = "circle"        // aliases that lead to each other
	Listed       Cause = "listed"        // the list says otherwise
)

// Causes has all causes that senders can have.
var Causes = []Cause{Word, Invalid, Encoding, Star, Split, Link, OtherList, TwoColumns, WithNetwork, NotAddress, NotDomain, TooLong,
	Heading, Title, NoAddress, Beside, Off, Several, NoDot, WWW, Scripts, Prefix, CutOff, Ending, Registry, ListID, OneTime}

// IsFault reports whether c means that an entry which the person wanted may be missing.
func (c Cause) IsFault() bool {
	switch c {
	case Heading, Title, NoAddress, Beside, Off, Several, NoDot, WWW, Scripts, Prefix, CutOff, Ending, Registry, ListID, OneTime, NoAlias, Itself:
		return false
	}
	return true
}

// A Note is about a piece of the input. It has people's text: do not log it.
type Note struct {
	Line  int    `json:"line"` // from 1
	Text  string `json:"text"` // shortened, and valid UTF-8
	Cause Cause  `json:"cause"`
	Word  string `json:"word,omitempty"` // for OtherList, or a better entry
	Err   error  `json:"-"`              // of package policy, for Invalid and Word
}

var reasons = map[Cause]string{
	Word:        "neither an address nor a domain",
	Encoding:    "not UTF-8, but a code page such as Windows-1252 (ANSI); save the file as UTF-8",
	Star:        "a star is no pattern here; write the whole address, or the domain for every sender there",
	Split:       "a space or comma seems to stand within the address or domain",
	Link:        "a link; write only its domain",
	TwoColumns:  `two columns have addresses; remove one, or give the right one the heading "E-mail"`,
	WithNetwork: "a sender and a network; put a space between them for that sender from that network, or give each a line",
	NotAddress:  "not an address",
	NotDomain:   "not a domain",
	TooLong:     "the line is longer than 1MiB",
	Heading:     "left out as a heading",
	Title:       "left out as a heading",
	NoAddress:   "left out, as it has no address",
	Beside:      "left out, as it stands in a name, a remark or another column",
	Off:         `a column seems to switch this row off; it is left out if a heading such as "Active" says so`,
	Several:     "every entry of this line was taken; if one is a name or a remark, remove it",
	NoDot:       "the domain has no dot, so no mail from the internet matches",
	WWW:         `mail seldom comes from "www."; the domain without it is another entry`,
	Scripts:     "the address mixes Latin and other letters; a name may have run into it",
	Prefix:      "a bullet, a number, a label or a wildcard seems to have become a part of the address",
	CutOff:      "an ellipsis follows, so the entry or the list may be cut off",
	Ending:      "no known domain has this ending, so it may be mistyped",
	Registry:    "mail seldom comes from this ending alone; for the domains below it, write",
	ListID:      "this seems to be the id of a mailing list, which never matches; write its address",
	OneTime:     "this address was made for one message; for the next ones, write",

	Unpaired:     "write two addresses on each line: the alias, and the mailbox that gets its mail",
	TwoMailboxes: "an alias has one mailbox. For several, let your mail server have a list",
	Program:      "this leads to a program, a file or a list in a file. Leave it to your mail server",
	Circle:       "this leads through aliases that never end at a mailbox",
	NoAlias:      "this mailbox has no alias",
	Itself:       "this leads to itself, so no alias is needed",
	Foreign:      "this address is not in the domains of these settings",
	Unrouted:     "this address is not in your domains. Let your mail server forward to other domains",
	Twice:        "this address stands here twice, in different ways",
	Listed:       "the list has this address in another way, or its mailbox comes from the directory. Change that first",
}

// Reason returns the cause in English, without the text.
func (n Note) Reason() string {
	switch n.Cause {
	case Invalid:
		return n.Err.Error()
	case OtherList:
		return fmt.Sprintf("%q is not what this list does; move the entry or remove the word", n.Word)
	case Registry, ListID, OneTime:
		return fmt.Sprintf("%s %q", reasons[n.Cause], n.Word)
	}
	return reasons[n.Cause]
}

// Error returns the line, the text and the reason.
func (n Note) Error() string { return fmt.Sprintf("line %d: %q: %s", n.Line, n.Text, n.Reason()) }
