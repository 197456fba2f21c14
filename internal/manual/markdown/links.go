package markdown

import (
	"path"
	"strings"

	"github.com/yuin/goldmark/ast"

	"sluice/internal/manual"
)

// resolveLinks points links and pictures to the console's paths. Those to files that the manual lacks become text. A link
// to the web stays, since nothing is loaded until somebody follows it.
func (p *Page) resolveLinks() {
	for _, link := range findNodes[*ast.Link](p.tree) {
		if !isOnTheWeb(string(link.Destination)) {
			link.Destination = p.resolveTarget(link, string(link.Destination))
		}
	}
	for _, picture := range findNodes[*ast.Image](p.tree) {
		picture.Destination = p.resolveTarget(picture, string(picture.Destination))
	}
}

func isOnTheWeb(target string) bool {
	return strings.HasPrefix(target, "https://") || strings.HasPrefix(target, "http://")
}

// resolveTarget returns the console's path for a node's target. If there is none, it replaces the node with text.
func (p *Page) resolveTarget(node ast.Node, target string) []byte {
	file, anchor, _ := strings.Cut(target, "#")
	switch {
	case file == "":
		file = p.File
	case !strings.Contains(file, ":"):
		file = path.Join(path.Dir(p.File), file)
	}
	if !manual.HasFile(p.files, file) {
		p.replaceWithPath(node, file)
		return nil
	}
	return []byte(manual.MakePath(file, anchor))
}

// replaceWithPath leaves a link's words, and adds the file's path unless the words are that path.
func (p *Page) replaceWithPath(link ast.Node, file string) {
	parent, namesFile := link.Parent(), p.extractText(link) == file
	for link.HasChildren() {
		parent.InsertBefore(parent, link, link.FirstChild())
	}
	if !namesFile {
		parent.InsertBefore(parent, link, newText(" ("+file+")"))
	}
	parent.RemoveChild(parent, link)
}
