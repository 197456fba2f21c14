package markdown

import (
	"strings"

	"github.com/yuin/goldmark/ast"
)

// replaceRawHTML shows as text what looks like HTML, and leaves out comments. goldmark would drop all of it, and with it
// placeholders such as "<host>".
func (p *Page) replaceRawHTML() {
	for _, tag := range findNodes[*ast.RawHTML](p.tree) {
		replaceNode(tag, p.convertHTML(string(tag.Segments.Value(p.source))))
	}
	for _, block := range findNodes[*ast.HTMLBlock](p.tree) {
		source := string(block.Lines().Value(p.source))
		if block.HasClosure() {
			source += string(block.ClosureLine.Value(p.source))
		}
		paragraph := ast.NewTextBlock()
		paragraph.AppendChild(paragraph, p.convertHTML(source))
		replaceNode(block, paragraph)
	}
	// In the manual, "<left@right>" shows the form of a field, and is nobody's address.
	for _, link := range findNodes[*ast.AutoLink](p.tree) {
		if !isOnTheWeb(string(link.URL(p.source))) {
			replaceNode(link, newText("<"+string(link.Label(p.source))+">"))
		}
	}
}

// convertHTML returns a node with the text, without the comment that it begins with. If that comment names words for the
// search, the page keeps them beside the tree, where rendering cannot reach them.
func (p *Page) convertHTML(source string) ast.Node {
	if !strings.HasPrefix(source, "<!--") {
		return newText(source)
	}
	comment, rest, _ := strings.Cut(source, "-->")
	node := newText(rest)
	if words, has := strings.CutPrefix(comment, "<!-- words:"); has {
		p.hiddenWords[node] = words
	}
	return node
}

// findHiddenWords returns the words of each such comment in a block or row.
func (p *Page) findHiddenWords(root ast.Node) (found []string) {
	for _, node := range findNodes[*ast.String](root) {
		if words, has := p.hiddenWords[node]; has {
			found = append(found, words)
		}
	}
	return found
}

// newText returns a node that is escaped when it is rendered, and not read as Markdown.
func newText(text string) ast.Node {
	node := ast.NewString([]byte(text))
	node.SetRaw(true)
	return node
}

func replaceNode(old, next ast.Node) { old.Parent().ReplaceChild(old.Parent(), old, next) }
