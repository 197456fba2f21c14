package css

import (
	"bytes"
	"strings"

	"sluice/internal/byteset"
)

// Properties is a set of the properties that can hide text.
type Properties uint32

// Each property, with the value at which it helps to hide.
const (
	Display    Properties = 1 << iota // none
	Visibility                        // hidden
	Opacity                           // next to 0
	FontSize                          // too small to read
	Height                            // at most a pixel, as the next three
	MaxHeight
	Width
	MaxWidth
	Overflow // hidden
	Clip     // nothing is left, as with the next two
	ClipPath
	Transform
	Position // one at which offsets count
	Left     // far away, as the next five
	Top
	Right
	MarginLeft
	MarginTop
	Indent
	Suspected  // no property, and never Set: something that is not followed may hide the element
	stalled    // no property, and only Doubted: something may keep an animation from its end
	Outline    // letters have no shadow, stroke or filling
	Picture    // the background has none
	Foreground // see Style.Color
	Background // see Style.Behind

	All     = Background<<1 - 1
	Extents = Height | MaxHeight | Width | MaxWidth
	Offsets = Left | Top | Right
	Margins = MarginLeft | MarginTop | Indent
	colors  = Outline | Picture | Foreground | Background
)

const (
	// farAway is the least distance that moves an element out of sight: 500 pixels.
	farAway = 500
	// leastFont is the least size of letters that can be read: 3 pixels.
	leastFont = 3
)

// A Style is what some declarations say. The zero value says nothing.
type Style struct {
	Set           Properties // that are declared
	Hiding        Properties // of these, the ones whose value helps to hide
	Doubted       Properties // whose effect may be undone by something that is not understood
	important     Properties
	Color, Behind Color
	motion        motion
}

// Apply adds declarations that take precedence, unless only the earlier ones are important.
func (s *Style) Apply(next *Style) {
	wins := next.Set &^ (s.important &^ next.important)
	s.Set, s.Hiding = s.Set|wins, s.Hiding&^wins|next.Hiding&wins
	s.Doubted, s.important = s.Doubted|next.Doubted, s.important|next.important&wins
	if next.motion != (motion{}) {
		s.applyMotion(next.motion)
	}
	if wins&Foreground != 0 {
		s.Color = next.Color
	}
	if wins&Background != 0 {
		s.Behind = next.Behind
	}
}

var colons = byteset.Of(":")

// DeclareAll adds a list of declarations that Clean has returned.
func (s *Style) DeclareAll(list []byte) {
	for len(list) > 0 {
		colon, end := colons.FindUpTo(list, ';')
		if colon < end {
			s.Declare(list[:colon], list[colon+1:end])
		}
		list = list[min(end+1, len(list)):]
	}
}

// Declare adds one declaration.
func (s *Style) Declare(name, value []byte) {
	name = trim(name)
	if len(name) == 0 {
		return
	}
	for _, p := range propertiesByShape[hashShape(name)] {
		if p.name == string(name) || len(p.name) == len(name) && strings.EqualFold(p.name, string(name)) {
			s.declare(p.property, value)
		}
	}
}

func (s *Style) declare(p Properties, value []byte) {
	var space [48]byte
	var important Properties
	if at := bytes.IndexByte(value, '!'); at >= 0 {
		if string(lower(space[:], trim(value[at+1:]))) != "important" {
			return
		}
		value, important = value[:at], All
	}
	next := Style{Set: p, important: important}
	value = trim(value)
	if len(value) == 0 {
		return
	}
	if p >= animation {
		s.declareAnimation(p, value, important != 0)
		return
	}
	hides, known := next.readValue(p, lower(space[:], value))
	if !known {
		next.Set, next.Doubted = 0, next.Set
	} else if hides && (len(value) <= len(space) || p == fontShorthand) {
		next.Hiding = next.Set
	}
	s.Apply(&next)
}

// These tell declarations apart, and are never in a Style.
const (
	fontShorthand Properties = (All + 1) << iota // "font", and not "font-size"
	animation
	animationName
	animationFill
	animationOther
)

type namedProperty struct {
	name     string
	property Properties
}

// propertiesByShape has the properties by hashShape. Most other names find no entry to compare with.
var propertiesByShape = func() (t [512][]namedProperty) {
	for property, names := range map[Properties]string{
		Display: "display", Visibility: "visibility", Opacity: "opacity", FontSize: "font-size", fontShorthand: "font",
		Height: "height", MaxHeight: "max-height", Width: "width", MaxWidth: "max-width", Overflow: "overflow overflow-x overflow-y",
		Clip: "clip", ClipPath: "clip-path", Transform: "transform", Position: "position", Left: "left", Top: "top", Right: "right",
		MarginLeft: "margin-left", MarginTop: "margin-top", Indent: "text-indent",
		Foreground: "color", Background: "background-color", Picture: "background-image", Background | Picture: "background",
		Outline: "text-shadow -webkit-text-stroke -webkit-text-fill-color background-clip -webkit-background-clip mix-blend-mode filter",
		// These can undo others.
		Extents: "min-height min-width padding-bottom", All: "all zoom",
		animation: "animation -webkit-animation", animationName: "animation-name -webkit-animation-name",
		animationFill: "animation-fill-mode -webkit-animation-fill-mode",
		animationOther: "animation-duration animation-delay animation-iteration-count animation-direction animation-play-state animation-timeline " +
			"-webkit-animation-duration -webkit-animation-delay -webkit-animation-iteration-count -webkit-animation-direction -webkit-animation-play-state",
	} {
		for name := range strings.FieldsSeq(names) {
			at := hashShape([]byte(name))
			t[at] = append(t[at], namedProperty{name, property})
		}
	}
	return t
}()

func hashShape(name []byte) uint {
	return (uint(name[0]|0x20)*67 + uint(name[len(name)-1]|0x20)*19 + uint(len(name))) % 512
}

// readValue reports whether a value with small letters helps to hide, and whether it is understood.
func (s *Style) readValue(p Properties, v []byte) (hides, known bool) {
	switch p {
	case Display:
		switch string(v) {
		case "block", "inline", "inline-block", "flex", "inline-flex", "grid", "contents", "list-item", "initial", "inherit", "unset":
			return false, true
		}
		return string(v) == "none", string(v) == "none" || bytes.Contains(v, []byte("table"))
	case Visibility:
		hides = string(v) == "hidden" || string(v) == "collapse"
		return hides, hides || string(v) == "visible"
	case Opacity:
		n, unit, ok := cutNumber(v)
		return len(unit) == 0 && n < leastOpacity || string(unit) == "%" && n < 100*leastOpacity, ok
	case FontSize:
		return readFontSize(v)
	case fontShorthand:
		s.Set = FontSize
		return readFont(v)
	case Height, MaxHeight, Width, MaxWidth:
		n, ok := Pixels(v)
		return ok && n >= 0 && n <= 1, true
	case Overflow:
		return string(v) == "hidden" || string(v) == "clip" || string(v) == "auto" || string(v) == "scroll", true
	case Clip:
		return hasPrefix(v, "rect(") && !bytes.ContainsAny(v, "23456789aim") && !bytes.Contains(v, []byte("10")) && !bytes.Contains(v, []byte("11")), true
	case ClipPath:
		return string(v) == "inset(50%)" || string(v) == "inset(100%)" || string(v) == "circle(0)", true
	case Transform:
		s.Doubted = FontSize | Offsets | Margins
		return string(v) == "scale(0)" || string(v) == "scalex(0)" || string(v) == "scaley(0)", true
	case Position:
		return string(v) == "absolute" || string(v) == "fixed" || string(v) == "relative", true
	case Left, Top, Right, MarginLeft, MarginTop, Indent:
		n, ok := Pixels(v)
		if n >= farAway/2 { // it may bring back what another has moved away
			s.Doubted = Offsets | Margins
		}
		return ok && n <= -farAway, true
	case Outline, Picture:
		return string(v) == "none", true
	case Foreground:
		s.Color = parseColor(v)
		return false, true
	case Background, Background | Picture:
		s.Behind = parseColor(v)
		if string(v) == "none" {
			s.Behind = Transparent
		}
		return s.Behind != Unknown, true
	case Extents:
		if n, ok := Pixels(v); ok && n == 0 {
			s.Set = 0
		}
	}
	return false, false
}

func readFontSize(v []byte) (hides, known bool) {
	n, ok := Pixels(v)
	factor, unit, _ := cutNumber(v)
	if string(unit) == "%" {
		n, ok = factor*16/100, len(v) > 1
	}
	hides = ok && n >= 0 && n < leastFont
	// A size close to that of the parent leaves tiny letters tiny.
	inherits := string(v) == "inherit" || (string(unit) == "%" || string(unit) == "em") && n <= 32
	return hides, hides || !inherits
}

// readFont finds the size in "italic 700 14px/20px Arial".
func readFont(v []byte) (hides, known bool) {
	for word, rest := cutWord(v); len(rest) > 0; word, rest = cutWord(rest) {
		size, _, _ := bytes.Cut(word, []byte("/"))
		if n, unit, ok := cutNumber(size); ok && (n == 0 || len(unit) > 0) {
			return readFontSize(size)
		}
	}
	return false, string(v) != "inherit"
}
