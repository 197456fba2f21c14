package links

import "bytes"

// A kind is a set of properties that a tag has by its name.
type kind uint8

const (
	inline     kind = 1 << iota // a word continues across it
	anchorKind                  // its content is a link
	baseKind
	metaKind
	rawContent // ends only at its own closing tag
	scriptKind // its content is collected, not read as markup
	styleKind  // likewise
	kept       = scriptKind | styleKind
)

// tagKind returns the kind of the tag with this name.
func tagKind(name []byte) kind {
	switch string(name) {
	case "a", "area":
		return anchorKind
	case "base":
		return baseKind
	case "meta":
		return metaKind
	case "script":
		return rawContent | scriptKind
	case "style":
		return rawContent | styleKind
	case "title", "textarea", "xmp", "iframe", "noembed", "noframes":
		return rawContent
	case "b", "i", "u", "s", "em", "strong", "span", "font", "small", "big", "sub", "sup", "strike", "tt",
		"code", "wbr", "abbr", "ins", "del", "mark", "kbd", "samp", "var", "cite", "bdo", "bdi", "nobr":
		return inline
	}
	return 0
}

// An attrKind says what the value of an attribute contains.
type attrKind uint8

const (
	unwanted  attrKind = iota
	urlValue           // an address
	urlSet             // several, with descriptors
	styles             // CSS
	content            // of meta: perhaps an address after "url="
	perhaps            // an address if it has a scheme
	program            // a script
	markup             // HTML
	reference          // href: the target of an anchor
)

// wanted returns the kind of the attribute with this name.
func wanted(name []byte) attrKind {
	if colon := bytes.LastIndexByte(name, ':'); colon >= 0 {
		if bytes.HasPrefix(name, []byte("xmlns")) {
			return unwanted
		}
		name = name[colon+1:] // xlink:href, v:src
	}
	return wantedWithoutPrefix(name)
}

func wantedWithoutPrefix(name []byte) attrKind {
	switch string(name) {
	case "href":
		return reference
	case "src", "action", "formaction", "background", "data", "poster", "longdesc", "lowsrc", "dynsrc",
		"codebase", "classid", "archive", "manifest", "ping", "icon", "usemap", "data-src", "data-href", "data-url":
		return urlValue
	case "srcset", "imagesrcset", "data-srcset":
		return urlSet
	case "style":
		return styles
	case "content":
		return content
	case "value", "cite", "originalsrc", "data-saferedirecturl", "to", "values", "from":
		return perhaps
	case "srcdoc":
		return markup
	}
	if len(name) > 3 && name[0] == 'o' && name[1] == 'n' {
		return program
	}
	return unwanted
}
