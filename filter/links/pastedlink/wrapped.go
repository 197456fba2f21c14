package pastedlink

import (
	"regexp"
	"strings"

	"sluice/internal/textfile"
	"sluice/policy/banlist"
)

// shortestWrapped is the length of the shortest line that a mail program may have broken: 60 characters.
const shortestWrapped = 60

// piece matches a line that can be the rest of a link. A mail address cannot, so that it gets its error.
var piece = regexp.MustCompile(`^[^\s@]+$`)

// JoinWrapped returns a list in which the links that a mail program has broken are on one line again. A line continues a link
// within angle brackets (RFC 3986 appendix C), or after a long line if it is no link itself.
func JoinWrapped(list string) string {
	var out strings.Builder
	first, last := "", "" // lines of the present link
	for _, line := range textfile.Lines(list) {
		line = strings.TrimSpace(line)
		if !continues(first, last, line) {
			first = line
			out.WriteByte('\n')
		}
		last = line
		out.WriteString(line)
	}
	return strings.TrimPrefix(out.String(), "\n")
}

// continues reports whether a line is the next piece of the link with these first and last lines.
func continues(first, last, line string) bool {
	if !strings.Contains(first, "//") || strings.HasSuffix(last, ">") || !piece.MatchString(line) || strings.Contains(line, "://") {
		return false
	}
	if strings.HasPrefix(first, "<") && (strings.HasSuffix(line, ">") || strings.ContainsAny(line, "/%&=")) {
		return !strings.HasPrefix(line, "<")
	}
	_, err := banlist.NormalLink(line)
	return err != nil && len(last) >= shortestWrapped
}
