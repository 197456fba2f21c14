package config

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/token"
)

// This file explains why a file is not YAML. No message quotes a value: it may be a secret.

// unreadable reports an encoding other than UTF-8, and characters that come from web pages and word
// processors, such as typographic quotes. found is true if it reported anything.
func unreadable(file, text string, tokens token.Tokens, ps *Problems) (found bool) {
	if !utf8.ValidString(text) {
		line := 1 + strings.Count(text[:strings.IndexFunc(text, func(r rune) bool { return r == utf8.RuneError })], "\n")
		ps.errorf(Position{File: file, Line: line, Column: 1}, "not UTF-8; save the file in that encoding")
		return true
	}
	if !strings.ContainsFunc(text, func(r rune) bool { return lookAlike(r) != "" }) {
		return false
	}
	for _, t := range tokens {
		if t.Type != token.StringType { // in quotes and comments they are allowed
			continue
		}
		first, _ := utf8.DecodeRuneInString(t.Value)
		i := strings.IndexFunc(t.Value, func(r rune) bool { return lookAlike(r) == " " })
		at := Position{File: file, Line: t.Position.Line, Column: t.Position.Column}
		switch meant := lookAlike(first); {
		case i >= 0:
			r, _ := utf8.DecodeRuneInString(t.Value[i:])
			at.Column += utf8.RuneCountInString(t.Value[:i])
			ps.errorf(at, "here is a %U from a web page or word processor; delete it, or type a space instead", r)
		case meant == "-" && !strings.HasPrefix(t.Value[utf8.RuneLen(first):], " "), meant == "":
			continue
		default:
			ps.errorf(at, "%c only looks like %s; type that instead", first, meant)
		}
		found = true
	}
	return found
}

// lookAlike returns the ASCII character that r looks like, or "".
func lookAlike(r rune) string {
	switch {
	case r < utf8.RuneSelf:
		return ""
	case unicode.Is(unicode.Zs, r), r == '\u200b', r == '\ufeff':
		return " "
	case strings.ContainsRune("“”„‟", r):
		return `"`
	case strings.ContainsRune("‘’‚‛", r):
		return "'"
	case strings.ContainsRune("‐‑‒–—−", r):
		return "-"
	}
	return ""
}

// keyWithoutBlank returns the key at the beginning of a line if no blank follows its colon, or else
// "". YAML takes all of such a line for text.
func keyWithoutBlank(line string) string {
	match := noBlank.FindStringSubmatch(line)
	if match == nil {
		return ""
	}
	return strings.Trim(match[1], `"'`)
}

var noBlank = regexp.MustCompile(`^\s*(?:- +)*("[^"]*"|'[^']*'|[^\s:#"'{\[]+):[^\s:]`)

func needsBlank(key string) string { return fmt.Sprintf("%q: a space has to follow the colon", key) }

// syntaxProblem reports why lines are not YAML. The parser notices many mistakes only after their
// line, so the two lines before are checked as well.
func syntaxProblem(file string, lines []string, err error, ps *Problems) {
	at, message := Position{File: file, Line: 1, Column: 1}, "not YAML"
	if se, ok := errors.AsType[*yaml.SyntaxError](err); ok {
		message = quoted.ReplaceAllLiteralString(se.GetMessage(), `"…"`)
		if t := se.GetToken(); t != nil && t.Position != nil {
			at.Line, at.Column = t.Position.Line, t.Position.Column
		}
	}
	at.Line = min(at.Line, len(lines))
	for n, looked := at.Line, 0; n > 0 && looked < 3; n-- {
		line := strings.TrimRight(lines[n-1], " \t\r")
		if line == "" {
			continue
		}
		looked++
		if mistake := lineMistake(line); mistake != "" {
			if n != at.Line {
				at.Line, at.Column = n, 1+len(line)-len(strings.TrimLeft(line, " \t"))
			}
			message = mistake
			break
		}
	}
	if strings.HasPrefix(message, "value is not allowed") {
		message = "does not fit what stands above; the keys of one map begin in the same column"
	}
	if strings.HasPrefix(message, "invalid header option") {
		message = "a value that begins with | or > has to stand in quotes"
	}
	ps.errorf(at, "%s", message)
}

// lineMistakes are frequent mistakes. "%s" in a message stands for the key, which is what the
// pattern has in parentheses.
var lineMistakes = []struct {
	pattern *regexp.Regexp
	message string
}{
	{regexp.MustCompile("^ *\t"), "a tab; indent with spaces"},
	{regexp.MustCompile(`^\s*(?://|;|--[^-])`), "a comment begins with #"},
	{regexp.MustCompile(`([\w.]+): +[^\s"',]*\[[^\s\]]*\]:`), `"%s": put its value into quotes, as it has brackets`},
	{regexp.MustCompile(`([\w.]+): +"(?:[^"\\]|\\.)*$`), `"%s": the quote at its beginning is not closed`},
	{regexp.MustCompile(`^\s*(?:- +)*([\w.]+): +'(?:[^']|'')*'[^'\s,}\]]`), `"%s": put it into double quotes, as it has an apostrophe`},
	{regexp.MustCompile("([\\w.]+): *[@`%!][^\\s]"), `"%s": put its value into quotes, as it begins with a character that means something else`},
	{regexp.MustCompile(`(?:^\s*- +|[\[,] *)@\w`), "put an item that begins with @ into quotes"},
	{regexp.MustCompile(`^\s*(?:- +)*([\w.]+): +[^\s"'{\[#][^#]*: `), `"%s": put its value into quotes, as it has a colon and a space`},
}

// lineMistake returns what is wrong with a line, or "" if that is not known.
func lineMistake(line string) string {
	if key := keyWithoutBlank(line); key != "" {
		return needsBlank(key)
	}
	for _, m := range lineMistakes {
		switch found := m.pattern.FindStringSubmatch(line); {
		case len(found) > 1:
			return fmt.Sprintf(m.message, found[1])
		case found != nil:
			return m.message
		}
	}
	word := strings.TrimLeft(line, "- ")
	if i := strings.IndexAny(word, " ="); i >= 0 && !strings.Contains(word, ":") {
		word = word[:i]
	}
	if len(sectionsWith(word)) > 0 {
		return fmt.Sprintf("%q: a colon has to follow", word)
	}
	if open, closed := strings.Count(line, "["), strings.Count(line, "]"); open != closed {
		return "the brackets [ and ] do not match"
	}
	if open, closed := strings.Count(line, "{"), strings.Count(line, "}"); open != closed {
		return "the braces { and } do not match"
	}
	return ""
}
