package config

import (
	"errors"
	"regexp"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"

	"sluice/internal/textfile"
)

// A node is a value as it was written, in the file or elsewhere.
type node struct {
	at    Position
	kind  nodeKind
	text  string  // of a scalar
	items []*node // of a list
	pairs []pair  // of a map, in order; keys may repeat
}

type pair struct {
	key   string
	at    Position
	value *node
}

// isSplitText reports whether n is text such as 127.0.0.1:53, which YAML takes for a map if it stands
// between brackets without quotes.
func (n *node) isSplitText() bool {
	if n.kind != mapping || len(n.pairs) != 1 {
		return false
	}
	p := n.pairs[0]
	return p.value.at.Line == p.at.Line && p.value.at.Column == p.at.Column+len(p.key)+len(":")
}

type nodeKind uint8

const (
	nothing  nodeKind = iota // null, or no value
	bare                     // text from the environment, a flag or a default: of any type
	quotable                 // a string in YAML
	number
	truth
	list
	mapping
	broken // has been reported
)

func (k nodeKind) String() string {
	return [...]string{"nothing", "text", "text", "a number", "true or false", "a list", "a map", "an error"}[k]
}

// Aliases of aliases could make any number of values. They may add maxAliased, and aliasedEach for
// each value that is written.
const (
	maxAliased  = 100_000
	aliasedEach = 10
)

// treeOf parses a YAML file, but may leave out the values of some keys of its top level. It returns nil if it
// reported a syntax error.
func treeOf(file string, text []byte, ps *Problems, unwanted ...string) *node {
	_, err := textfile.Decode(text)
	if wrong, ok := errors.AsType[*textfile.EncodingError](err); ok && wrong.Kind != "" { // unreadable finds the line of a code page
		ps.errorf(Position{File: file}, "%v", err)
		return nil
	}
	whole := unifyConfig(text)
	if len(unwanted) > 0 {
		var found Problems // as when an alias needs an anchor among those values
		if tree := treeInPieces(file, blankValues(whole, unwanted), pieceSize, &found); len(found) == 0 {
			return tree
		}
	}
	return treeInPieces(file, whole, pieceSize, ps)
}

func treeInPieces(file, text string, size int, ps *Problems) (tree *node) {
	g, before := grower{file: file, problems: ps, anchors: map[string]anchor{}, named: map[string]bool{}}, len(*ps)
	text = strings.ReplaceAll(text, "\r\n", "\n") // QUIRK: goccy counts a comment that ends in CRLF as two lines
	for p := range piecesOf(text, size) {
		g.before = p.before
		next := g.parse(p.text)
		switch {
		case next == nil:
			return nil
		case tree == nil:
			tree = next
		case !tree.continueWith(next, p.depth): // the lines only looked like entries
			*ps = (*ps)[:before]
			return treeInPieces(file, text, len(text), ps)
		}
	}
	return tree
}

// parse returns the tree of one piece, or nil if it reported a syntax error.
func (g *grower) parse(text string) *node {
	var found Problems // with the lines of the piece
	parsed := g.syntaxOf(text, &found)
	for _, p := range found {
		p.At.Line += g.before
		*g.problems = append(*g.problems, p)
	}
	if parsed == nil {
		return nil
	}
	var bodies []ast.Node
	for _, doc := range parsed.Docs {
		if doc.Body != nil && doc.Body.Type() != ast.CommentType {
			bodies = append(bodies, doc.Body)
		}
	}
	switch len(bodies) {
	case 0:
		return &node{at: g.at(nil), kind: mapping}
	case 1:
		return g.grow(bodies[0])
	default:
		g.problems.errorf(g.at(bodies[1].GetToken()), "a second document; write everything into the first")
		return nil
	}
}

// syntaxOf returns goccy's tree of one piece, or nil if it reported a syntax error.
func (g *grower) syntaxOf(text string, ps *Problems) *ast.File {
	tokens, ok := tokenize(g.file, text, ps)
	if !ok || unreadable(g.file, text, tokens, ps) {
		return nil
	}
	text, g.stars = withoutStars(g.file, text, tokens, g.named, ps)
	if len(g.stars) > 0 {
		if tokens, ok = tokenize(g.file, text, ps); !ok {
			return nil
		}
	}
	g.lines = strings.Split(text, "\n")
	parsed, err := parser.Parse(tokens, 0, parser.AllowDuplicateMapKey())
	if err != nil {
		syntaxProblem(g.file, g.lines, err, ps)
		return nil
	}
	return parsed
}

// A grower converts goccy's syntax tree into nodes.
type grower struct {
	file     string
	problems *Problems
	anchors  map[string]anchor
	named    map[string]bool // the anchors that withoutStars has seen
	nodes    int             // that are written
	aliased  int             // that aliases add
	tooMany  bool

	// These are about the piece that is being parsed.
	before int
	lines  []string
	stars  map[Position]bool // reported by withoutStars
}

// An anchor is a value with a name. All its aliases share the node.
type anchor struct {
	node *node
	size int // in nodes, aliases resolved
}

// isStar reports whether withoutStars has reported a position of the file.
func (g *grower) isStar(at Position) bool {
	at.Line -= g.before
	return g.stars[at]
}

func (g *grower) at(t *token.Token) Position {
	if t == nil || t.Position == nil {
		return Position{File: g.file, Line: 1, Column: 1}
	}
	return Position{File: g.file, Line: g.before + t.Position.Line, Column: t.Position.Column}
}

func (g *grower) grow(n ast.Node) *node {
	out := &node{at: g.at(n.GetToken())}
	g.nodes++
	if g.isStar(out.at) {
		out.kind = broken
		return out
	}
	switch n := n.(type) {
	case *ast.MappingNode:
		out.kind = mapping
		for _, v := range n.Values {
			g.pair(out, v)
		}
		if len(out.pairs) > 0 && n.GetToken().Type == token.MappingValueType {
			out.at = out.pairs[0].at
		}
	case *ast.MappingValueNode:
		out.kind = mapping
		g.pair(out, n)
	case *ast.SequenceNode:
		out.kind = list
		for _, v := range n.Values {
			out.items = append(out.items, g.grow(v))
		}
	case *ast.AnchorNode:
		before := g.nodes + g.aliased
		value := g.grow(n.Value)
		g.anchors[n.Name.GetToken().Value] = anchor{value, g.nodes + g.aliased - before}
		return value
	case *ast.AliasNode:
		return g.alias(n, out)
	default:
		g.scalar(n, out)
	}
	return out
}

// commentValue matches a line whose value probably begins with "#".
var commentValue = regexp.MustCompile(`: +#\S`)

func (g *grower) pair(out *node, v *ast.MappingValueNode) {
	at := g.at(v.Key.GetToken())
	if g.isStar(at) {
		return
	}
	if v.Key.IsMergeKey() {
		g.problems.errorf(at, `merge keys ("<<") are not understood`)
		return
	}
	key := v.Key.GetToken().Value
	if s, ok := v.Key.(*ast.StringNode); ok {
		key = s.Value
	}
	value := g.grow(v.Value)
	if line := at.Line - g.before; value.kind == nothing && line <= len(g.lines) && commentValue.MatchString(g.lines[line-1]) {
		g.problems.errorf(at, "%q has no value: # begins a comment; put the value into quotes", key)
		value.kind = broken
	}
	out.pairs = append(out.pairs, pair{key: key, at: at, value: value})
}

func (g *grower) alias(n *ast.AliasNode, out *node) *node {
	name := n.Value.GetToken().Value
	target, ok := g.anchors[name]
	if !ok {
		g.problems.errorf(out.at, "an alias of itself")
		out.kind = broken
		return out
	}
	if most := maxAliased + aliasedEach*g.nodes; g.tooMany || g.aliased+target.size > most {
		if !g.tooMany {
			g.problems.errorf(out.at, "aliases add more than %d values", most)
		}
		out.kind, g.tooMany = broken, true
		return out
	}
	g.aliased += target.size
	return target.node
}

// yamlTag matches the tags that YAML itself has.
var yamlTag = regexp.MustCompile(`^!!(str|int|float|bool|null|binary|timestamp|map|omap|seq|set)$`)

func (g *grower) scalar(n ast.Node, out *node) {
	out.text = n.GetToken().Value
	switch n := n.(type) {
	case *ast.NullNode:
		out.kind = nothing
	case *ast.StringNode:
		out.kind, out.text = quotable, n.Value
	case *ast.LiteralNode:
		out.kind, out.text = quotable, strings.TrimSuffix(n.Value.Value, "\n")
	case *ast.IntegerNode, *ast.FloatNode, *ast.InfinityNode, *ast.NanNode:
		out.kind = number
	case *ast.BoolNode:
		out.kind, out.text = truth, strings.ToLower(out.text) // True and TRUE as well
	default:
		if strings.HasPrefix(out.text, "!") && !yamlTag.MatchString(out.text) { // it may be a password
			g.problems.errorf(out.at, "a value that begins with ! has to stand in quotes")
		} else {
			g.problems.errorf(out.at, "%q is not understood here", out.text)
		}
		out.kind = broken
	}
}
