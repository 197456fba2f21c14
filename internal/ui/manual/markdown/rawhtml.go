package markdown

import (
	"strings"

	"github.com/yuin/goldmark/ast"
)

// replaceRawHTML shows as text what looks like HTML, and leaves out comments. goldmark would drop all of it, and with it
// placeholders such as "<host>".
func (p *Page) replaceRawHTML() {
	for _, tag := range findNodes[*ast.RawHTML](p.tree) {
		replaceNode(tag, newText(dropComment(string(tag.Segments.Value(p.source)))))
	}
	for _, block := range findNodes[*ast.HTMLBlock](p.tree) {
		source := string(block.Lines().Value(p.source))
		if block.HasClosure() {
			source += string(block.ClosureLine.Value(p.source))
		}
		paragraph := ast.NewTextBlock()
		paragraph.AppendChild(paragraph, newText(dropComment(source)))
		replaceNode(block, paragraph)
	}
	// In the manual, "<left@right>" shows the form of a field, and is nobody's address.
	for _, link := range findNodes[*ast.AutoLink](p.tree) {
		if !isOnTheWeb(string(link.URL(p.source))) {
			replaceNode(link, newText("<"+string(link.Label(p.source))+">"))
		}
	}
}

// dropComment returns a text without the HTML comment that it begins with.
func dropComment(text string) string {
	if strings.HasPrefix(text, "<!--") {
		_, text, _ = strings.Cut(text, "-->")
	}
	return text
}

// newText returns a node that is escaped when it is rendered, and not read as Markdown.
func newText(text string) ast.Node {
	node := ast.NewString([]byte(text))
	node.SetRaw(true)
	return node
}

func replaceNode(old, next ast.Node) { old.Parent().ReplaceChild(old.Parent(), old, next) }
