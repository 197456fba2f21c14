// Package search finds the sections of the manual that answer a few words. Its index is in memory.
package search

import (
	"io/fs"
	"path"
	"strings"

	"sluice/internal/manual"
	"sluice/internal/manual/markdown"
)

// An Index has all sections of the manual. It never changes, so goroutines can share it.
type Index struct{ entries []entry }

// An entry is a section with its texts as stems.
type entry struct {
	*markdown.Section
	file, pageTitle string
	shown           []string // the lines from which its excerpt is taken
	// name is set in the row that defines a key, a rule or a problem's code. It is written as manual.MakeRowAnchor does.
	name                      string
	title, hidden, page, text stems
}

// isAboutName reports whether the section is a row that begins with a name, and not with a question.
func (e *entry) isAboutName() bool { return e.Level == 0 && !strings.HasSuffix(e.Title, "?") }

// NewIndex reads all pages among the files.
func NewIndex(files fs.FS) (*Index, error) {
	index := new(Index)
	err := fs.WalkDir(files, ".", func(file string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(file) != ".md" {
			return err
		}
		page, err := markdown.Read(files, file)
		if err == nil {
			index.addPage(page)
		}
		return err
	})
	return index, err
}

func (x *Index) addPage(page *markdown.Page) {
	definesNames := page.File == manual.KeysFile || page.File == manual.RulesFile || page.File == manual.ProblemsFile
	pageStems := makeStems(page.Title)
	for i, section := range page.Sections {
		if isPointer(section) {
			continue
		}
		e := entry{
			Section: section, file: page.File, pageTitle: page.Title, shown: chooseShown(page.Sections[i:]),
			title: makeStems(section.Title), page: pageStems, text: makeStems(strings.Join(section.Lines, " ")),
			hidden: makeStems(strings.Join(section.HiddenWords, " ")),
		}
		if definesNames && e.isAboutName() {
			e.name = manual.MakeRowAnchor(section.Title)
		}
		x.entries = append(x.entries, e)
	}
}

// isPointer reports whether a section only keeps its anchor alive, and says where its text has gone.
func isPointer(s *markdown.Section) bool {
	return s.Level > 1 && len(s.Lines) == 1 && strings.HasPrefix(s.Lines[0], "See ")
}

// chooseShown returns the lines of the first of some sections. If it has none, as above a table of questions, the title
// of the next one stands in.
func chooseShown(from []*markdown.Section) []string {
	if len(from[0].Lines) == 0 && len(from) > 1 {
		return []string{from[1].Title}
	}
	return from[0].Lines
}
