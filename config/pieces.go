package config

import (
	"cmp"
	"iter"
	"regexp"
	"slices"
	"strings"
)

// pieceSize is about the size of the pieces in which a long file is parsed: 32 KiB. The parser needs a hundred times
// the memory of its input, and for a map four times the time for twice as many keys.
const pieceSize = 32 << 10

// A piece is a part of a YAML file that can be parsed alone.
type piece struct {
	text string
	// depth is the number of lines at the beginning of text that only repeat the keys and dashes which lead to the map
	// or list that the piece continues.
	depth int
	// before is what has to be added to the number of a line in text, for its number in the file.
	before int
}

// piecesOf divides a file between the entries of its long maps and lists, at any depth. size is the least size of a piece.
func piecesOf(text string, size int) iter.Seq[piece] {
	return func(yield func(piece) bool) {
		o := outline{aliased: findAliased(text)}
		var next piece
		start, offset, number := 0, 0, 0
		for line := range strings.Lines(text) {
			if around, begin, isEntry := o.add(line, offset); isEntry && offset-max(start, begin) >= size {
				next.text += text[start:offset]
				if !yield(next) {
					return
				}
				next = piece{text: headOf(around), depth: len(around), before: number - len(around)}
				start = offset
			}
			offset += len(line)
			number++
		}
		next.text += text[start:]
		yield(next)
	}
}

// blankValues returns a file with empty lines in place of the maps and lists below some keys of its top level. If a line
// there does not fit those above it, it may be meant for the top level, and the whole file is returned.
func blankValues(text string, keys []string) string {
	var o outline
	var rest strings.Builder
	offset, first := 0, 0 // first is where the block below the last key begins, or 0
	for line := range strings.Lines(text) {
		o.add(line, offset)
		offset += len(line)
		if len(o.open) < 2 || o.open[1].lead == "" || !slices.Contains(keys, strings.TrimSuffix(o.open[0].lead, ":")) {
			first = 0
		} else if first = cmp.Or(first, o.open[1].begin); first == o.open[1].begin {
			line = "\n"
		} else {
			return text
		}
		rest.WriteString(line)
	}
	return rest.String()
}

// aliasName matches what may be an alias, and its name.
var aliasName = regexp.MustCompile(`\*([^\s,\]}]+)`)

// findAliased returns the names of all anchors that a text may refer to.
func findAliased(text string) map[string]bool {
	names := map[string]bool{}
	for _, match := range aliasName.FindAllStringSubmatch(text, -1) {
		names[match[1]] = true
	}
	return names
}

// An outline follows the indentation of a file. It reads no values, and leaves all mistakes to the parser.
type outline struct {
	aliased   map[string]bool // the value of such an anchor has to be whole when an alias takes it
	open      []block         // those around the last line, the outermost first
	continues bool            // the last line may have ended between brackets, where indentation means nothing
}

// A block is a map or a list without brackets, as far as it has been read.
type block struct {
	column int
	begin  int    // its offset in the file
	lead   string // "-" or the key with its colon, of the last entry; "" if that line has neither
	isLeaf bool   // what stands below that entry has to stay together
}

// add reads the line at an offset. isEntry is true if the line begins a further entry of a block. That block began at
// the offset begin, and stands within around.
func (o *outline) add(line string, offset int) (around []block, begin int, isEntry bool) {
	content := strings.TrimLeft(line, " ")
	column := len(line) - len(content)
	content = strings.TrimRight(content, " \t\r\n")
	if content == "" || content[0] == '#' {
		return nil, 0, false
	}
	lead, rest := cutLead(content)
	mayBegin := !o.continues
	o.continues = mayContinue(content)

	b := block{column: column, begin: offset, lead: lead, isLeaf: lead == "" || o.hasValue(rest)}
	sibling, hasSibling := o.closeFor(b)
	around = o.open
	if len(around) > 0 && around[len(around)-1].isLeaf {
		return nil, 0, false
	}
	if hasSibling {
		b.begin = sibling.begin
	}
	o.open = append(o.open, b)
	if lead == "-" && rest != "" {
		if key, value := cutLead(rest); key != "" { // the item is a map that begins in this line
			o.open[len(around)].isLeaf = false
			o.open = append(o.open, block{column: column + len(content) - len(rest), begin: offset, lead: key, isLeaf: o.hasValue(value)})
		}
	}
	return around, b.begin, mayBegin && lead != "" && sibling.lead != ""
}

// hasValue reports whether what follows a key or a dash is more than a comment, and an anchor that nothing refers to.
func (o *outline) hasValue(rest string) bool {
	for word := range strings.FieldsSeq(rest) {
		if name, isAnchor := strings.CutPrefix(word, "&"); !isAnchor || o.aliased[name] {
			return word[0] != '#'
		}
	}
	return false
}

// mayContinue reports whether a line may end in a comma or an opening bracket. Any # in it may begin its comment.
func mayContinue(content string) bool {
	for part := range strings.SplitSeq(content, "#") {
		if part = strings.TrimRight(part, " \t"); strings.TrimRight(part, ",[{") != part {
			return true
		}
	}
	return false
}

// closeFor ends the blocks to whose last entry a line that begins as next does not belong. It returns the one that next
// continues, if there is one.
func (o *outline) closeFor(next block) (sibling block, ok bool) {
	for len(o.open) > 0 {
		last := o.open[len(o.open)-1]
		isAlike := (last.lead == "-") == (next.lead == "-")
		if last.column < next.column || last.column == next.column && !isAlike && next.lead == "-" {
			break // a list may stand in the column of its key
		}
		o.open = o.open[:len(o.open)-1]
		if last.column == next.column && isAlike {
			return last, true
		}
	}
	return block{}, false
}

// cutLead divides the content of a line behind its dash, or behind the colon of its key. lead is "" if it has neither.
func cutLead(content string) (lead, rest string) {
	if strings.ContainsAny(content[:1], "[]{},:?&!|>") {
		return "", content
	}
	for i := 0; i < len(content) && content[i] != '#'; i++ {
		isMark := content[i] == ':' || i == 0 && content[i] == '-'
		if isMark && (i+1 == len(content) || content[i+1] == ' ' || content[i+1] == '\t') {
			return content[:i+1], strings.TrimLeft(content[i+1:], " \t")
		}
	}
	return "", content
}

// headOf returns a line for the last entry of each block.
func headOf(around []block) string {
	var head strings.Builder
	for _, b := range around {
		head.WriteString(strings.Repeat(" ", b.column) + b.lead + "\n")
	}
	return head.String()
}

// continueWith adds the tree of the next piece to n. It reports whether both have the form that piecesOf has seen.
func (n *node) continueWith(next *node, depth int) bool {
	switch {
	case n.kind != next.kind, len(n.items)+len(n.pairs) == 0, len(next.items)+len(next.pairs) == 0:
		return false
	case depth == 0:
	case n.kind == list && n.items[len(n.items)-1].continueWith(next.items[0], depth-1):
		next.items = next.items[1:]
	case n.kind == mapping && n.pairs[len(n.pairs)-1].value.continueWith(next.pairs[0].value, depth-1):
		next.pairs = next.pairs[1:]
	default:
		return false
	}
	n.items = append(n.items, next.items...)
	n.pairs = append(n.pairs, next.pairs...)
	return true
}
