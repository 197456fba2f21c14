package config

import (
	"regexp"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"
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

// maxNodes bounds the values of a file, aliases resolved: 100,000. Every real file has fewer, and
// aliases of aliases could make any number.
const maxNodes = 100_000

// treeOf parses a YAML file. It returns nil if it reported a syntax error.
func treeOf(file string, text []byte, ps *Problems) *node {
	text = unifyConfig(text)
	if unreadable(file, string(text), ps) {
		return nil
	}
	meant, stars := withoutStars(file, string(text), ps)
	g := grower{file: file, lines: strings.Split(meant, "\n"), problems: ps, anchors: map[string]ast.Node{}, stars: stars}
	parsed, err := parser.ParseBytes([]byte(meant), 0, parser.AllowDuplicateMapKey())
	if err != nil {
		syntaxProblem(file, g.lines, err, ps)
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
		return &node{at: Position{File: file, Line: 1, Column: 1}, kind: mapping}
	case 1:
		return g.grow(bodies[0])
	default:
		ps.errorf(g.at(bodies[1].GetToken()), "a second document; write everything into the first")
		return nil
	}
}

// A grower converts goccy's syntax tree into nodes.
type grower struct {
	file     string
	lines    []string
	problems *Problems
	anchors  map[string]ast.Node
	stars    map[Position]bool // reported by withoutStars
	nodes    int
}

func (g *grower) at(t *token.Token) Position {
	if t == nil || t.Position == nil {
		return Position{File: g.file, Line: 1, Column: 1}
	}
	return Position{File: g.file, Line: t.Position.Line, Column: t.Position.Column}
}

func (g *grower) grow(n ast.Node) *node {
	out := &node{at: g.at(n.GetToken())}
	if g.nodes++; g.nodes > maxNodes {
		if g.nodes == maxNodes+1 {
			g.problems.errorf(out.at, "more than %d values", maxNodes)
		}
		out.kind = broken
		return out
	}
	if g.stars[out.at] {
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
		g.anchors[n.Name.GetToken().Value] = n.Value
		return g.grow(n.Value)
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
	if g.stars[at] {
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
	if value.kind == nothing && at.Line <= len(g.lines) && commentValue.MatchString(g.lines[at.Line-1]) {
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
	return g.grow(target)
}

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
		g.problems.errorf(out.at, "%q is not understood here", out.text)
		out.kind = broken
	}
}
