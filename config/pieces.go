package config

import "strings"

// pieceSize is about the size of the pieces in which a long file is parsed: 32 KiB. The parser
// needs a hundred times the memory of its input, and more than twice the time for twice as much.
const pieceSize = 32 << 10

// A piece is a part of a YAML file that can be parsed alone.
type piece struct {
	text string
	// before is the number of lines of the file that come before the first line of text. In all
	// pieces but the first, that line repeats the key of the list which the piece continues.
	before int
}

// piecesOf divides a file between the items of the lists routes and tenants, where each begins with
// a dash on a line of its own. size is the least size of a piece.
func piecesOf(text string, size int) (all []piece) {
	var key, dash, head string // the list that is being read, how its items begin, and the piece's first line
	start, offset, first, number := 0, 0, 0, 0
	for line := range strings.Lines(text) {
		content := strings.TrimLeft(line, " ")
		switch {
		case strings.TrimSpace(content) == "" || content[0] == '#':
		case key != "" && dash == "" && strings.HasPrefix(content, "- "):
			dash = line[:len(line)-len(content)+len("- ")]
		case dash != "" && strings.HasPrefix(line, dash):
			if offset-start >= size {
				all = append(all, piece{head + text[start:offset], first})
				head, start, first = key+":\n", offset, number-1
			}
		case len(content) == len(line) || dash == "":
			key, dash = longListIn(line), ""
		}
		offset, number = offset+len(line), number+1
	}
	return append(all, piece{head + text[start:], first})
}

// longListIn returns "routes" or "tenants" if a line has that key of the top level and no value, else "".
func longListIn(line string) string {
	line, _, _ = strings.Cut(line, " #")
	key, is := strings.CutSuffix(strings.TrimRight(line, " \r\n"), ":")
	if is && (key == "routes" || key == "tenants") {
		return key
	}
	return ""
}

// continueWith adds the tree of the next piece to n. It reports whether both have the form that
// piecesOf has seen.
func (n *node) continueWith(next *node) bool {
	if len(n.pairs) == 0 || len(next.pairs) == 0 {
		return false
	}
	last, more := n.pairs[len(n.pairs)-1], next.pairs[0]
	if last.key != more.key || last.value.kind != list || more.value.kind != list {
		return false
	}
	last.value.items = append(last.value.items, more.value.items...)
	n.pairs = append(n.pairs, next.pairs[1:]...)
	return true
}
