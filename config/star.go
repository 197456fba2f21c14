package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/token"
)

// A star at the beginning of a value is an alias in YAML: a reference to a value that was named above
// with "&". Operators who write one mean a star.

// withoutStars reports each star that begins a value but not an alias. It returns text with a
// letter in place of each such star, so that the rest can be read, and the positions of the stars.
// names has the anchors above text, and gets those in it.
func withoutStars(file, text string, tokens token.Tokens, names map[string]bool, ps *Problems) (string, map[Position]bool) {
	if !strings.ContainsAny(text, "*&") {
		return text, nil
	}
	lines := strings.SplitAfter(text, "\n")
	stars := map[Position]bool{}
	var line []rune  // with the last star, as goccy counts characters
	var end Position // of the last star's word, which may have more stars
	key := ""
	for i, t := range tokens {
		at := Position{File: file, Line: t.Position.Line, Column: t.Position.Column}
		switch {
		case t.Type == token.MappingValueType && i > 0:
			key = tokens[i-1].Value
		case t.Type == token.AnchorType && i+1 < len(tokens):
			names[tokens[i+1].Value] = true
		}
		if t.Type != token.AliasType || at.Line > len(lines) || at.Line == end.Line && at.Column < end.Column {
			continue
		}
		if at.Line != end.Line {
			line = []rune(lines[at.Line-1])
		}
		if at.Column > len(line) || line[at.Column-1] != '*' {
			continue
		}
		word := line[at.Column:]
		if i := slices.IndexFunc(word, func(r rune) bool { return strings.ContainsRune(" \t\r\n,]}", r) }); i >= 0 {
			word = word[:i]
		}
		end = Position{Line: at.Line, Column: at.Column + 1 + len(word)}
		if !names[string(word)] {
			ps.errorf(at, "%s", starMeant(key, strings.TrimSuffix(string(word), ":")))
			stars[at] = true
			line[at.Column-1] = 'x'
			lines[at.Line-1] = string(line)
		}
	}
	return strings.Join(lines, ""), stars
}

// starMeant says what to write instead of a star and word as the value of key.
func starMeant(key, word string) string {
	if word == "" {
		return `a star has to stand in quotes: "*"`
	}
	mark, rest := word[:1], word[1:]
	switch {
	case secretName.MatchString(key), key == "value", rest == "": // a secret is never quoted
	case key == "address" && mark == ":":
		return fmt.Sprintf("write %q for every address", word)
	case !IsDomain(rest):
	case key == "extensions" && mark == ".":
		return fmt.Sprintf("write %q, without star and dot", rest)
	case mark == ".":
		return fmt.Sprintf("write %q for the domains below %s", word, rest)
	case mark == "@" && (key == "allow" || key == "block" || key == "sender"):
		return matchesNobody(rest)
	}
	return "a star at the beginning has to stand in quotes; without them it is an alias, and nothing above has its name"
}
