// Package markdown turns a page of the manual into HTML for the console, and into sections of plain text for the search.
//
// The HTML has no markup of the page's own, no inline style, and loads nothing but the manual's pictures.
package markdown

import (
	"html/template"
	"io/fs"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/renderer"
	"github.com/yuin/goldmark/text"
	"github.com/yuin/goldmark/util"
)

// A Page is one file of the manual, parsed. It is for one goroutine.
type Page struct {
	File     string // "docs/tutorial.md"
	Title    string
	Sections []*Section // in the page's order

	files       fs.FS
	source      []byte
	tree        ast.Node
	hiddenWords map[ast.Node]string // by the node that has replaced their comment
}

// Read parses one of the files.
func Read(files fs.FS, file string) (*Page, error) {
	source, err := fs.ReadFile(files, file)
	if err != nil {
		return nil, err
	}
	p := &Page{File: file, Title: file, files: files, source: source, hiddenWords: map[ast.Node]string{}}
	p.tree = newConverter().Parser().Parse(text.NewReader(source))
	p.replaceRawHTML()
	p.resolveLinks()
	p.collectSections()
	if len(p.Sections) > 0 {
		p.Title = p.Sections[0].Title
	}
	return p, nil
}

// Render returns the page as HTML, from its title on.
func (p *Page) Render() (template.HTML, error) {
	var out strings.Builder
	err := newConverter().Renderer().Render(&out, p.source, p.tree)
	return template.HTML(out.String()), err
}

func newConverter() goldmark.Markdown {
	const beforeDefaults = 1
	return goldmark.New(
		goldmark.WithExtensions(extension.Table),
		goldmark.WithRendererOptions(renderer.WithNodeRenderers(util.Prioritized(blockRenderer{}, beforeDefaults))),
	)
}

// findNodes returns the nodes of a type below root, in the page's order. The caller may then replace them.
func findNodes[T ast.Node](root ast.Node) (found []T) {
	for child := root.FirstChild(); child != nil; child = child.NextSibling() {
		if node, is := child.(T); is {
			found = append(found, node)
		}
		found = append(found, findNodes[T](child)...)
	}
	return found
}

// extractText returns what a reader sees of a node, in one line.
func (p *Page) extractText(root ast.Node) string {
	var out strings.Builder
	_ = ast.Walk(root, func(node ast.Node, isEntering bool) (ast.WalkStatus, error) { // it returns no error
		if isEntering {
			out.WriteString(p.extractOwnText(node))
		}
		return ast.WalkContinue, nil
	})
	return strings.Join(strings.Fields(out.String()), " ")
}

// extractOwnText is extractText without the node's children.
func (p *Page) extractOwnText(node ast.Node) string {
	switch node := node.(type) {
	case *ast.Text:
		words := node.Value(p.source)
		if !node.IsRaw() {
			words = util.UnescapePunctuations(words)
		}
		if node.SoftLineBreak() || node.HardLineBreak() {
			return string(words) + " "
		}
		return string(words)
	case *ast.String:
		return string(node.Value)
	case *ast.AutoLink:
		return string(node.Label(p.source))
	case *ast.FencedCodeBlock, *ast.CodeBlock:
		return " " + string(node.Lines().Value(p.source))
	}
	if node.Type() == ast.TypeBlock {
		return " "
	}
	return ""
}
