// Package shell quotes the words of commands that people paste into a shell.
package shell

import (
	"regexp"
	"strings"
)

var plainWord = regexp.MustCompile(`^[\w@./:+-]+$`)

// QuoteWord returns text as one word for the shell.
func QuoteWord(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
