package manual

import (
	"io/fs"
	"regexp"
	"strings"
)

// Root is the console's path of the manual's index. All other pages are below it.
const Root = "/manual"

// These pages have a row for each key, each rule and each problem's code.
const (
	KeysFile     = "docs/reference/config.md"
	RulesFile    = "docs/reference/rules.md"
	ProblemsFile = "docs/reference/problems.md"
)

const indexFile = "docs/README.md"

// MakePath returns the console's path of a file: "/manual/tutorial" for "docs/tutorial.md". The anchor may be empty.
func MakePath(file, anchor string) string {
	path := Root
	if file != indexFile {
		path += "/" + strings.TrimSuffix(strings.TrimPrefix(file, "docs/"), ".md")
	}
	if anchor != "" {
		path += "#" + anchor
	}
	return path
}

// FindFile returns the page or picture that the console shows at a path, or "".
func FindFile(files fs.FS, path string) string {
	name := strings.TrimPrefix(path, Root+"/")
	for _, file := range []string{indexFile, "docs/" + name + ".md", name + ".md", "docs/" + name} {
		if MakePath(file, "") == path && HasFile(files, file) {
			return file
		}
	}
	return ""
}

// HasFile reports whether a name is that of a file, and not of a folder.
func HasFile(files fs.FS, name string) bool {
	info, err := fs.Stat(files, name)
	return err == nil && !info.IsDir()
}

var (
	notInHeadingAnchor = regexp.MustCompile(`[^a-z0-9_ -]`)
	notInRowAnchor     = regexp.MustCompile(`[^a-z0-9_.]+`)
	subscript          = regexp.MustCompile(`\[[^]]*]`)
)

// MakeAnchor returns the anchor of a heading, which is given as Markdown without its "#". Released links rely on this rule.
func MakeAnchor(heading string) string {
	return strings.ReplaceAll(notInHeadingAnchor.ReplaceAllString(strings.ToLower(heading), ""), " ", "-")
}

// MakeRowAnchor returns the anchor of the table row for a name, such as a key, a rule or a problem's code. The dots stay
// and subscripts go, so "routes[].tls" and "routes[0].tls" both give "routes.tls".
func MakeRowAnchor(name string) string {
	name = subscript.ReplaceAllString(strings.ToLower(name), "")
	return strings.Trim(notInRowAnchor.ReplaceAllString(name, "-"), "-.")
}
