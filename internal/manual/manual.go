// Package manual tells people where to find the pages of the manual that the program's sentences name.
// Commands, mail and the API name a file, and the console links to its own copy. The packages below render and search that.
package manual

import (
	"os"
	"regexp"
)

// Folder is where the packages install the manual. The image has only the console's copy.
const Folder = "/usr/share/doc/sluice/docs"

// inArchive follows a reference on a host without that folder.
const inArchive = " in Sluice's release archive"

var reference = regexp.MustCompile(`(^|[ (])docs(/[a-z/-]+\.md(?:#[a-z0-9-]+)?)`)

// Locate returns a text in which each reference such as "docs/backup.md" says where that page is.
func Locate(text string) string {
	_, err := os.Stat(Folder)
	return rewriteReferences(text, err == nil)
}

func rewriteReferences(text string, isInstalled bool) string {
	if isInstalled {
		return reference.ReplaceAllString(text, "${1}"+Folder+"${2}")
	}
	return reference.ReplaceAllString(text, "${0}"+inArchive)
}
