package css

import "bytes"

// A Reach says on which screens some rules apply.
type Reach uint8

// Of two conditions together, the greater Reach holds.
const (
	AllScreens Reach = iota
	SomeScreens
	NoScreen
)

// Screens are from 280 to 4,000 pixels wide.
const narrowest, widest = 280, 4000

// ParseMedia reads a list of media queries.
func ParseMedia(list []byte) Reach {
	var space [128]byte
	if len(list) > len(space) {
		return SomeScreens
	}
	reach := NoScreen
	for list, more := lower(space[:], list), true; more; {
		var query []byte
		query, list, more = bytes.Cut(list, []byte(","))
		query = trim(query)
		if hasPrefix(query, "not") || len(query) == 0 && (more || reach != NoScreen) {
			return SomeScreens
		}
		all := AllScreens
		for len(query) > 0 {
			var condition []byte
			condition, query, _ = bytes.Cut(query, []byte(" and "))
			all = max(all, parseCondition(trim(condition)))
		}
		reach = min(reach, all)
		if len(trim(list)) == 0 {
			break
		}
	}
	return reach
}

func parseCondition(b []byte) Reach {
	switch string(bytes.TrimPrefix(b, []byte("only "))) {
	case "all", "screen":
		return AllScreens
	case "print", "speech":
		return NoScreen
	}
	feature, value, _ := bytes.Cut(b, []byte(":"))
	n, ok := Pixels(trim(bytes.TrimSuffix(value, []byte(")"))))
	least, most := string(feature) == "(min-width", string(feature) == "(max-width"
	switch {
	case ok && (least && n <= narrowest || most && n >= widest):
		return AllScreens
	case ok && (least && n > widest || most && n < narrowest):
		return NoScreen
	}
	return SomeScreens
}
