package links

import (
	"bytes"
	"strings"

	"sluice/filter/internal/css"
)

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
	content            // of meta: perhaps an address after "url="
	perhaps            // an address if it has a scheme
	program            // a script
	markup             // HTML
	reference          // href: the target of an anchor
	styles             // CSS; this kind and the next decide whether text is seen
	classes
	identifier
	hiddenFlag
	openFlag
	fontColor
	fontSize
	bodyColor
	backColor
	media
	language
	dimension
	marker // see css.IsMarker
	attrKinds
)

// wanted returns the kind of the attribute with this name.
func wanted(name []byte) attrKind {
	if colon := bytes.LastIndexByte(name, ':'); colon >= 0 {
		if bytes.HasPrefix(name, []byte("xmlns")) {
			return unwanted
		}
		name = name[colon+1:] // xlink:href, v:src
	}
	if css.IsMarker(name) {
		return marker
	}
	return wantedWithoutPrefix(name)
}

// attributes has the names of the attributes of each kind. Those of programs begin with "on".
var attributes = [attrKinds]string{
	reference: "href",
	urlValue: `src action formaction background data poster longdesc lowsrc dynsrc codebase classid archive manifest
		ping icon usemap data-src data-href data-url`,
	urlSet:  "srcset imagesrcset data-srcset",
	styles:  "style",
	content: "content",
	perhaps: "value cite originalsrc data-saferedirecturl to values from",
	markup:  "srcdoc",

	classes: "class", identifier: "id", hiddenFlag: "hidden", fontColor: "color", fontSize: "size", bodyColor: "text",
	backColor: "bgcolor", media: "media", language: "type", dimension: "width height", openFlag: "open",
}

// A knownAttribute is an entry of attributesByShape.
type knownAttribute struct {
	name string
	kind attrKind
}

// attributesByShape has the attributes by shapeOfName. Most other names find no entry to compare with.
var attributesByShape = func() (t [256][]knownAttribute) {
	for kind, list := range attributes {
		for name := range strings.FieldsSeq(list) {
			at := shapeOfName([]byte(name))
			t[at] = append(t[at], knownAttribute{name, attrKind(kind)})
		}
	}
	return t
}()

// shapeOfName is a hash of the length and the first and last octets of a name, which must not be empty.
func shapeOfName(name []byte) uint8 { return name[0]*31 + name[len(name)-1]*7 + uint8(len(name)) }

func wantedWithoutPrefix(name []byte) attrKind {
	if len(name) == 0 {
		return unwanted
	}
	for _, a := range attributesByShape[shapeOfName(name)] {
		if a.name == string(name) {
			return a.kind
		}
	}
	if len(name) > 3 && name[0] == 'o' && name[1] == 'n' {
		return program
	}
	return unwanted
}
