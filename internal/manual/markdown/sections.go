package markdown

import (
	"fmt"
	"strings"

	"github.com/yuin/goldmark/ast"
	tables "github.com/yuin/goldmark/extension/ast"

	"sluice/internal/manual"
)

// A Section is a part of a page that has an anchor: a heading with the text up to the next one, or a table row that
// begins with a name or a question.
type Section struct {
	Title  string // a key has those above it too: "limits.memory"
	Anchor string
	Level  int      // of the heading; 0: it is a row
	Lines  []string // its paragraphs, list items, rows and blocks of code
	// HiddenWords are what people call its subject. They are from comments such as "<!-- words: bounce, NDR -->".
	HiddenWords []string
}

// anchors has those that a page has given out.
type anchors map[string]bool

// assign gives a node an anchor, with a number if it is taken, and returns it.
func (taken anchors) assign(node ast.Node, wanted string) string {
	anchor := wanted
	for n := 1; taken[anchor] || anchor == ""; n++ {
		anchor = fmt.Sprintf("%s-%d", wanted, n)
	}
	taken[anchor] = true
	node.SetAttributeString("id", anchor)
	return anchor
}

// collectSections fills in Sections, and puts their anchors into the tree.
func (p *Page) collectSections() {
	// Headings choose first, so that no row takes an anchor that links rely on.
	taken, headed := anchors{}, map[ast.Node]*Section{}
	for _, heading := range findNodes[*ast.Heading](p.tree) {
		anchor := taken.assign(heading, manual.MakeAnchor(string(heading.Lines().Value(p.source))))
		headed[heading] = &Section{Title: p.extractText(heading), Anchor: anchor, Level: heading.Level}
	}
	current := new(Section) // text before the title belongs to no section
	for block := p.tree.FirstChild(); block != nil; block = block.NextSibling() {
		switch block := block.(type) {
		case *ast.Heading:
			current = headed[block]
			p.Sections = append(p.Sections, current)
		case *tables.Table:
			p.collectRows(block, current, taken)
		case *ast.List:
			for item := block.FirstChild(); item != nil; item = item.NextSibling() {
				current.Lines = append(current.Lines, p.extractText(item))
			}
		default:
			current.HiddenWords = append(current.HiddenWords, p.findHiddenWords(block)...)
			if line := p.extractText(block); line != "" { // a comment is no line
				current.Lines = append(current.Lines, line)
			}
		}
	}
}

// collectRows makes a section of each row that has a title, and adds the others to the section that has the table.
func (p *Page) collectRows(table *tables.Table, within *Section, taken anchors) {
	for _, row := range findNodes[*tables.TableRow](table) {
		title, anchor := p.nameRow(row, within)
		if title == "" {
			within.Lines = append(within.Lines, p.joinCells(row.FirstChild()))
			continue
		}
		line := p.joinCells(row.FirstChild().NextSibling())
		p.Sections = append(p.Sections, &Section{
			Title: title, Anchor: taken.assign(row, anchor), Lines: []string{line}, HiddenWords: p.findHiddenWords(row),
		})
	}
}

// nameRow returns the title and anchor of a row that begins with code or is a question, and otherwise none.
func (p *Page) nameRow(row *tables.TableRow, within *Section) (title, anchor string) {
	cell := row.FirstChild()
	if code, is := cell.FirstChild().(*ast.CodeSpan); is {
		name := p.extractText(code)
		// The page of keys has a heading for each map, and "Top level" for the keys that are in none.
		isInMap := p.File == manual.KeysFile && !strings.Contains(within.Title, " ")
		if isInMap {
			return within.Title + "." + name, manual.MakeRowAnchor(within.Title + "." + name)
		}
		return p.extractText(cell), manual.MakeRowAnchor(name)
	}
	question := p.extractText(cell)
	if !strings.HasSuffix(question, "?") {
		return "", ""
	}
	columnHead := p.extractText(row.Parent().FirstChild().FirstChild())
	if beginning, isShared := strings.CutSuffix(columnHead, "…"); isShared { // "How do I …"
		return beginning + question, manual.MakeAnchor(question)
	}
	return question, manual.MakeAnchor(question)
}

// joinCells returns the text of a row from a cell on.
func (p *Page) joinCells(first ast.Node) string {
	var texts []string
	for cell := first; cell != nil; cell = cell.NextSibling() {
		if text := p.extractText(cell); text != "" {
			texts = append(texts, text)
		}
	}
	return strings.Join(texts, " · ")
}
