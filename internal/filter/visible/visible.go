// Package visible finds what is left of a page without the text that it hides, and has the topic on which package
// links tells that. filter.Shown includes the hidden text, and fingerprints depend on it.
package visible

import "sluice/filter"

// Hidden stands in a Piece where text was left out.
const Hidden = '\x1e'

// Exact is the number of visible octets up to which hidden text is left out of every page: 2,000. Beyond them, a page
// with many links may have it.
const Exact = 2000

// Text has the text of each HTML part, in order.
var Text = filter.NewTopic[Piece]()

// A Piece is some text of a part: UTF-8, with a line feed for each tag that separates words.
type Piece struct {
	Part *filter.Part
	Text []byte
	Last bool
}
