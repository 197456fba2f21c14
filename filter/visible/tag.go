package visible

import "sluice/filter/internal/css"

// A Tag is what a tag of HTML says about the sight of text.
type Tag struct {
	Style css.Style // from the attribute style
	Hints css.Style // from others, such as hidden and bgcolor, over which style sheets take precedence

	Attributes css.Attributes

	name    css.Key
	kind    kind
	end     bool
	isBreak bool // it ends a word
	Open    bool // it has that attribute

	collapses  int8 // 1: it is a closed details element; -1: it is the summary that such a one shows
	hasSummary bool
}

// A kind says how elements of some name nest.
type kind uint8

const (
	other      kind = iota // mail programs may drop it, or end it by rules of its own
	phrase                 // lies within a line
	formatting             // likewise, and is opened again if it is not closed
	anchor
	void // has no content
	rule // likewise, and ends a paragraph
	root
	template
	block // this kind and the next end a paragraph
	paragraph
	heading
	item
	cell
	row // this kind and the next cannot have text
	rowGroup
	table
)

// SetName completes the tag. name has small letters.
func (t *Tag) SetName(name []byte, end, isBreak bool) {
	t.name, t.kind, t.end, t.isBreak = css.NewKey(0, name), kindOf(name), end, isBreak
	t.collapses = 0
	switch string(name) { // browsers hide their text, but mail programs that drop the tags show it
	case "details":
		if !t.Open {
			t.collapses = 1
		}
	case "dialog":
		if t.Open {
			break
		}
		fallthrough
	case "datalist", "noscript", "audio", "video", "canvas", "meter", "progress", "rp":
		t.Hints.Hiding |= css.Suspected
	}
}

func kindOf(name []byte) kind {
	switch string(name) {
	case "span", "label", "sub", "sup", "abbr", "cite", "del", "ins", "kbd", "q", "samp", "var", "bdi", "bdo", "time", "dfn", "o:p":
		return phrase
	case "b", "big", "code", "em", "font", "i", "s", "small", "strike", "strong", "tt", "u":
		return formatting
	case "a":
		return anchor
	case "area", "base", "br", "col", "colgroup", "embed", "head", "img", "input", "link", "meta", "source", "track", "wbr":
		return void
	case "hr":
		return rule
	case "html", "body":
		return root
	case "template":
		return template
	case "div", "center", "blockquote", "pre", "ul", "ol", "dl", "address", "article", "aside", "details", "dialog", "dir", "fieldset",
		"figcaption", "figure", "footer", "form", "header", "hgroup", "listing", "main", "menu", "nav", "search", "section", "summary":
		return block
	case "p":
		return paragraph
	case "h1", "h2", "h3", "h4", "h5", "h6":
		return heading
	case "li", "dd", "dt":
		return item
	case "td", "th", "caption":
		return cell
	case "tr":
		return row
	case "tbody", "thead", "tfoot":
		return rowGroup
	case "table":
		return table
	}
	return other
}
