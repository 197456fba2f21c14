package css

import "bytes"

// A Color is Unknown, Transparent, Inherited, or opaque with an octet each for red, green and blue.
type Color uint32

// Colors. A picture is Unknown.
const (
	Unknown Color = iota
	Transparent
	Inherited
	opaque Color = 1 << 24
	Black        = opaque
	White        = opaque | 0xffffff
)

const (
	// leastContrast is the least difference in red, green or blue that people notice in letters: 16 of 255.
	leastContrast = 16
	// leastOpacity is the least at which letters can be read: 5 %.
	leastOpacity = 0.05
)

// VanishesOn reports whether letters of this colour cannot be seen on a background.
func (c Color) VanishesOn(background Color) bool {
	if c&background&opaque == 0 {
		return c == Transparent
	}
	for shift := 0; shift < 24; shift += 8 {
		if a, b := uint8(c>>shift), uint8(background>>shift); max(a, b)-min(a, b) >= leastContrast {
			return false
		}
	}
	return true
}

// colorNames has the colours of HTML 4, and those close to white.
var colorNames = map[string]Color{
	"black": 0, "silver": 0xc0c0c0, "gray": 0x808080, "grey": 0x808080, "white": 0xffffff, "maroon": 0x800000, "red": 0xff0000,
	"purple": 0x800080, "fuchsia": 0xff00ff, "green": 0x008000, "lime": 0x00ff00, "olive": 0x808000, "yellow": 0xffff00,
	"navy": 0x000080, "blue": 0x0000ff, "teal": 0x008080, "aqua": 0x00ffff, "snow": 0xfffafa, "ivory": 0xfffff0,
	"ghostwhite": 0xf8f8ff, "whitesmoke": 0xf5f5f5, "floralwhite": 0xfffaf0, "mintcream": 0xf5fffa, "azure": 0xf0ffff,
	"aliceblue": 0xf0f8ff, "honeydew": 0xf0fff0,
}

// ParseAttributeColor reads the value of an attribute such as bgcolor, which knows only names and numbers.
func ParseAttributeColor(value []byte) Color {
	var space [16]byte
	value = lower(space[:], trim(value))
	if digits := bytes.TrimPrefix(value, []byte("#")); len(digits) == 6 || len(digits) == 3 && len(value) == 4 {
		if c := parseHex(digits); c != Unknown {
			return c
		}
	}
	return findColor(value)
}

func findColor(name []byte) Color {
	if c, ok := colorNames[string(name)]; ok {
		return opaque | c
	}
	return Unknown
}

// parseColor reads a value with small letters.
func parseColor(value []byte) Color {
	switch {
	case hasPrefix(value, "#"):
		return parseHex(value[1:])
	case hasPrefix(value, "rgb"), hasPrefix(value, "hsl"):
		return parseFunction(value)
	case string(value) == "transparent":
		return Transparent
	case string(value) == "inherit":
		return Inherited
	}
	return findColor(value)
}

func parseHex(digits []byte) (c Color) {
	for _, d := range digits {
		v := hexValue(d)
		if v < 0 {
			return Unknown
		}
		c = c<<4 | Color(v)
		if len(digits) <= 4 {
			c = c<<4 | Color(v)
		}
	}
	switch len(digits) {
	case 3, 6:
		return opaque | c
	case 4, 8:
		return applyOpacity(opaque|c>>8, float64(c&0xff)/255)
	}
	return Unknown
}

// parseFunction reads rgb(…), and of hsl(…) the greys.
func parseFunction(value []byte) Color {
	rest := bytes.TrimPrefix(value[len("rgb"):], []byte("a"))
	if !hasPrefix(rest, "(") {
		return Unknown
	}
	rest = rest[1:]
	shares, whole := [4]float64{3: 1}, [4]float64{255, 255, 255, 1}
	for i := 0; i < 3 || string(trim(rest)) != ")"; i++ {
		rest = trim(rest)
		if i > 0 && hasPrefix(rest, ",") || i == 3 && hasPrefix(rest, "/") {
			rest = trim(rest[1:])
		}
		n, unit, ok := cutNumber(rest)
		if !ok || i == len(shares) {
			return Unknown
		}
		rest = unit
		if hasPrefix(unit, "%") {
			rest, whole[i] = unit[1:], 100
		}
		shares[i] = min(max(n/whole[i], 0), 1)
	}
	octet := func(i int) Color { return Color(shares[i]*255 + 0.5) }
	switch {
	case value[0] == 'r':
		return applyOpacity(opaque|octet(0)<<16|octet(1)<<8|octet(2), shares[3])
	case shares[1] == 0 || shares[2] == 0 || shares[2] == 1:
		return applyOpacity(opaque|octet(2)*0x010101, shares[3])
	}
	return applyOpacity(Unknown, shares[3])
}

func applyOpacity(c Color, opacity float64) Color {
	switch {
	case opacity < leastOpacity:
		return Transparent
	case opacity < 1:
		return Unknown
	}
	return c
}
