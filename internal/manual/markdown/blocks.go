package markdown

import (
	"fmt"

	"github.com/yuin/goldmark/ast"
	tables "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/renderer"
	"github.com/yuin/goldmark/util"
)

// blockRenderer renders tables and code, which scroll inside the page. They take the focus, so that a keyboard can scroll them.
type blockRenderer struct{}

func (blockRenderer) RegisterFuncs(all renderer.NodeRendererFuncRegisterer) {
	all.Register(tables.KindTable, renderTable)
	all.Register(tables.KindTableCell, renderCell)
	all.Register(ast.KindFencedCodeBlock, renderCode)
	all.Register(ast.KindCodeBlock, renderCode)
}

func renderTable(out util.BufWriter, _ []byte, _ ast.Node, isEntering bool) (ast.WalkStatus, error) {
	tags := "</table></div>\n"
	if isEntering {
		tags = `<div class="scrolls" tabindex="0"><table>`
	}
	_, err := out.WriteString(tags)
	return ast.WalkContinue, err
}

// renderCell aligns by a class, where goldmark has an inline style, which the console's Content-Security-Policy forbids.
// An empty cell in the first row is no heading, or a screen reader would announce one.
func renderCell(out util.BufWriter, _ []byte, node ast.Node, isEntering bool) (_ ast.WalkStatus, err error) {
	tag := "td"
	if node.Parent().Kind() == tables.KindTableHeader && node.HasChildren() {
		tag = "th"
	}
	switch alignment := node.(*tables.TableCell).Alignment; {
	case !isEntering:
		_, err = fmt.Fprintf(out, "</%s>\n", tag)
	case alignment == tables.AlignNone:
		_, err = fmt.Fprintf(out, "<%s>", tag)
	default:
		_, err = fmt.Fprintf(out, `<%s class="align-%s">`, tag, alignment)
	}
	return ast.WalkContinue, err
}

func renderCode(out util.BufWriter, source []byte, block ast.Node, isEntering bool) (ast.WalkStatus, error) {
	if !isEntering {
		return ast.WalkContinue, nil
	}
	code := util.EscapeHTML(block.Lines().Value(source))
	_, err := out.WriteString(`<pre class="scrolls" tabindex="0"><code>` + string(code) + "</code></pre>\n")
	return ast.WalkContinue, err
}
