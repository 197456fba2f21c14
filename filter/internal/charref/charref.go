// Package charref decodes the usual character references of HTML without the allocations of package html.
package charref

// DecodeUsual returns the character for one of the references that mail has most, or else 0.
func DecodeUsual(e []byte) (r rune) {
	switch string(e) {
	case "&amp;":
		return '&'
	case "&nbsp;":
		return 0xA0
	case "&zwnj;":
		return 0x200C
	case "&quot;":
		return '"'
	case "&lt;":
		return '<'
	case "&gt;":
		return '>'
	case "&shy;":
		return 0xAD
	case "&rsquo;":
		return '’'
	case "&#x27;":
		return '\''
	}
	if len(e) < len("&#32;") || len(e) > len("&#65535;") || e[1] != '#' || e[len(e)-1] != ';' {
		return 0
	}
	for _, c := range e[2 : len(e)-1] {
		if c < '0' || c > '9' {
			return 0
		}
		r = r*10 + rune(c-'0')
	}
	if r >= 0x80 && r < 0xA0 { // these stand for characters of windows-1252
		return 0
	}
	return r
}
