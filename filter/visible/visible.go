// Package visible finds what is left of a page without the text that it hides, and has the topic on which package
// links tells that. filter.Shown includes the hidden text, and fingerprints depend on it.
package visible

import "sluice/filter"

// Hidden stands in a Piece where text was left out.
const Hidden = '\x1e'

// Hidden text is left out of every page up to Usual visible octets, or up to Exact after WantExact. Beyond them, a page
// with many links may have it.
const Usual, Exact = 1200, 2000

var exact = filter.NewTopic[struct{}]()

// WantExact asks for Exact in ch's message. Call it in Open.
func WantExact(ch *filter.Channel) { exact.Subscribe(ch, func(struct{}) {}) }

// IsExactWanted reports whether a module has called WantExact.
func IsExactWanted(ch *filter.Channel) bool { return exact.Wanted(ch) }

var early = filter.NewTopic[struct{}]()

// WantEarly asks for all text that has been read when ch's message outgrows its window. Call it in Open.
func WantEarly(ch *filter.Channel) { early.Subscribe(ch, func(struct{}) {}) }

// IsWantedEarly reports whether a module has called WantEarly.
func IsWantedEarly(ch *filter.Channel) bool { return early.Wanted(ch) }

// Text has the text of each HTML part, in order, but for Collapsed text: that comes last, so that it cannot push the rest
// out of an excerpt.
var Text = filter.NewTopic[Piece]()

// A Piece is some text of a part: UTF-8, with a line feed for each tag that separates words.
type Piece struct {
	Part *filter.Part
	Text []byte
	Last bool
	// Unsure: the page is no longer followed, so Text may have hidden text.
	Unsure bool
	// Collapsed: all of Text is.
	Collapsed bool
}

// Runs has all text of each HTML part in its first charset, in order, and says which is seen. With a subscriber, pages
// are followed to their end, which costs time and may change findings: so it is not for mail that is being judged.
var Runs = filter.NewTopic[Run]()

// A Run is some text of a part: UTF-8 in whole characters, with a line feed for each tag that separates words.
type Run struct {
	Part  *filter.Part
	Text  []byte
	Sight Sight
}

// Links has an event each time that a reader can follow a link, without a limit on their number. Subscribe before
// package links opens the message.
var Links = filter.NewTopic[Link]()

// A Link is an anchor, the target of a form, or an address in a text or a document.
type Link struct {
	Part    *filter.Part
	Text    []byte // of an anchor
	Target  []byte // as in filter.Link if there is a Host, else as written
	Host    []byte // as in filter.Link; empty for mailto:, javascript: and the like
	Written bool   // the address is part of the text, perhaps of an anchor that leads elsewhere
}
