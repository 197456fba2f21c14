package config

import (
	"strings"

	"github.com/goccy/go-yaml/token"
)

// A plainReader reads the part of YAML in which programs write long lists, many times faster than
// goccy: maps and lists, in blocks or in brackets on one line, with words, quoted texts without escapes,
// aliases and comments, all in ASCII. It reports no problems. At anything else it gives up, and goccy
// reads the piece. Both must make the same tree.
type plainReader struct {
	*grower
	rest   string // the lines after this one
	line   string
	number int // of the line in the file
	column int // the index in line of what comes next
	indent int // the column at which the line's present key or dash stands; -1 after the last line
}

// maxPlainDepth is the deepest nesting that a plainReader reads.
const maxPlainDepth = 32

// parsePlain returns the tree of a piece, or nil if that needs goccy.
func (g *grower) parsePlain(text string) *node {
	for i := range len(text) {
		if c := text[i]; c > '~' || c < ' ' && c != '\n' {
			return nil
		}
	}
	nodes, aliased := g.nodes, g.aliased
	r := plainReader{grower: g, rest: text, number: g.before}
	r.nextLine()
	if r.indent == 0 {
		if tree := r.blockMap(0); tree != nil && r.indent < 0 {
			return tree
		}
	}
	g.nodes, g.aliased = nodes, aliased
	return nil
}

// nextLine goes to the next line that is neither empty nor a comment.
func (r *plainReader) nextLine() {
	for r.rest != "" {
		r.line, r.rest, _ = strings.Cut(r.rest, "\n")
		r.number++
		r.column = len(r.line) - len(strings.TrimLeft(r.line, " "))
		r.indent = r.column
		if r.column < len(r.line) && r.line[r.column] != '#' {
			return
		}
	}
	r.line, r.column, r.indent = "", 0, -1
}

func (r *plainReader) here() Position {
	return Position{File: r.file, Line: r.number, Column: r.column + 1}
}

func (r *plainReader) newNode(kind nodeKind) *node {
	r.nodes++
	return &node{at: r.here(), kind: kind}
}

func (r *plainReader) sees(text string) bool { return strings.HasPrefix(r.line[r.column:], text) }

// skip goes past text if that comes next, and reports whether it did.
func (r *plainReader) skip(text string) bool {
	seen := r.sees(text)
	if seen {
		r.column += len(text)
	}
	return seen
}

// word returns the word that comes next, or "". Outside of brackets it may have colons inside.
func (r *plainReader) word(colons bool) string {
	text, n := r.line[r.column:], 0
	for n < len(text) && (isAlphanumeric(text[n]) || n > 0 && (strings.IndexByte("._-@/+", text[n]) >= 0 ||
		colons && text[n] == ':' && n+1 < len(text) && isAlphanumeric(text[n+1]))) {
		n++
	}
	return text[:n]
}

func isLetter(c byte) bool       { return 'a' <= c|0x20 && c|0x20 <= 'z' }
func isAlphanumeric(c byte) bool { return isLetter(c) || '0' <= c && c <= '9' }

// kindOfWord returns what goccy takes a word for.
func kindOfWord(word string) nodeKind {
	if isLetter(word[0]) && !strings.EqualFold(word, "null") && !strings.EqualFold(word, "true") && !strings.EqualFold(word, "false") {
		return quotable
	}
	switch token.New(word, word, nil).Type {
	case token.StringType:
		return quotable
	case token.IntegerType, token.FloatType:
		return number
	case token.BoolType:
		return truth
	}
	return broken
}

// key reads a key and its colon, if they come next.
func (r *plainReader) key() (p pair, ok bool) {
	p = pair{key: r.word(false), at: r.here()}
	after := r.line[r.column+len(p.key):]
	if ok = p.key != "" && (after == ":" || strings.HasPrefix(after, ": ")) && kindOfWord(p.key) == quotable; ok {
		r.column += len(p.key) + len(":")
	}
	return p, ok
}

func (r *plainReader) blockMap(depth int) *node {
	out, indent := r.newNode(mapping), r.indent
	for r.indent == indent && depth < maxPlainDepth {
		p, ok := r.key()
		switch {
		case !ok:
		case r.skip(" "):
			p.value = r.lastValue(depth + 1)
		default:
			r.nextLine()
			if r.indent >= indent && r.sees("- ") {
				p.value = r.blockList(depth + 1)
			} else if r.indent > indent {
				p.value = r.blockMap(depth + 1)
			}
		}
		if p.value == nil {
			return nil
		}
		out.pairs = append(out.pairs, p)
	}
	if r.indent >= indent {
		return nil
	}
	return out
}

func (r *plainReader) blockList(depth int) *node {
	out, indent := r.newNode(list), r.indent
	for r.indent == indent && r.skip("- ") {
		var item *node
		r.indent = r.column
		if _, isMap := r.key(); isMap {
			r.column = r.indent
			item = r.blockMap(depth + 1)
		} else {
			item = r.lastValue(depth + 1)
		}
		if item == nil {
			return nil
		}
		out.items = append(out.items, item)
	}
	if r.indent > indent {
		return nil
	}
	return out
}

// lastValue reads a value that ends its line.
func (r *plainReader) lastValue(depth int) *node {
	value := r.value(depth, true)
	if r.column < len(r.line) && !r.sees(" #") {
		return nil
	}
	r.nextLine()
	return value
}

// value reads a value within the line.
func (r *plainReader) value(depth int, inBlock bool) *node {
	out := r.newNode(quotable)
	switch {
	case depth >= maxPlainDepth:
		return nil
	case r.skip("["):
		out.kind = list
		return r.brackets(out, "]", depth)
	case r.skip("{"):
		out.kind = mapping
		return r.brackets(out, "}", depth)
	case r.skip(`"`):
		text, _, closed := strings.Cut(r.line[r.column:], `"`)
		if !closed || strings.Contains(text, `\`) {
			return nil
		}
		out.text, r.column = text, r.column+len(text)+len(`"`)
		return out
	case r.skip("*"):
		name := r.word(false)
		target, known := r.anchors[name]
		r.column += len(name)
		if !known || r.tooMany || r.aliased+target.size > r.mostAliased() {
			return nil
		}
		r.aliased += target.size
		return target.node
	}
	out.text = r.word(inBlock)
	if out.text == "" {
		return nil
	}
	r.column += len(out.text)
	switch out.kind = kindOfWord(out.text); out.kind {
	case broken:
		return nil
	case truth:
		out.text = strings.ToLower(out.text)
	}
	return out
}

// brackets reads the content of a list or map into out, and the closing bracket.
func (r *plainReader) brackets(out *node, closing string, depth int) *node {
	for first := true; !r.skip(closing); first = false {
		if !first && !r.skip(", ") {
			return nil
		}
		var p pair
		if out.kind == mapping {
			var ok bool
			if p, ok = r.key(); !ok || !r.skip(" ") {
				return nil
			}
		}
		switch p.value = r.value(depth+1, false); {
		case p.value == nil:
			return nil
		case out.kind == mapping:
			out.pairs = append(out.pairs, p)
		default:
			out.items = append(out.items, p.value)
		}
	}
	return out
}
