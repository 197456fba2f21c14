package manual

import (
	"io/fs"
	"regexp"
	"strings"
)

// citation matches a reference before Locate and after it, since problems reach the console as the API has them.
var citation = regexp.MustCompile(`(?:^|[ (])((?:` + Folder + `|docs)(/[a-z0-9/-]+\.md)(?:#([a-z0-9_-]+))?(?:` + inArchive + `)?)`)

// A Part is a piece of a text that may cite the manual.
type Part struct {
	Text string
	Path string // in the console; "": it is no citation
}

// SplitCitations cuts a text at its references. Each is replaced by the heading that it leads to. A reference to something
// that files lack stays as it is: a pod of another version may have written it.
func SplitCitations(files fs.FS, text string) (parts []Part) {
	done := 0
	for _, at := range citation.FindAllStringSubmatchIndex(text, -1) {
		file := string(citation.ExpandString(nil, "docs$2", text, at))
		anchor := string(citation.ExpandString(nil, "$3", text, at))
		heading := findHeading(files, file, anchor)
		if heading == "" {
			continue
		}
		start, end := at[2], at[3]
		parts = append(parts, Part{Text: text[done:start]}, Part{"“" + heading + "” in the manual", MakePath(file, anchor)})
		done = end
	}
	return append(parts, Part{Text: text[done:]})
}

// findHeading returns the heading with an anchor, or without one the page's title. It returns "" if there is none.
func findHeading(files fs.FS, file, anchor string) string {
	page, _ := fs.ReadFile(files, file) // a missing page has no headings
	for line := range strings.Lines(string(page)) {
		if !strings.HasPrefix(line, "#") {
			continue
		}
		heading := strings.TrimSpace(strings.TrimLeft(line, "#"))
		if anchor == "" || anchor == MakeAnchor(heading) {
			return strings.ReplaceAll(heading, "`", "")
		}
	}
	return ""
}
