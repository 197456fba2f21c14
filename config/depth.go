package config

import (
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"
)

// maxDepth is how many maps and lists may stand within each other: 64, where settings need ten. The parser's memory
// grows with the square of that number.
const maxDepth = 64

// tokenize returns the tokens of a text. ok is false if it has reported that they are nested too deeply.
func tokenize(file, text string, ps *Problems) (tokens token.Tokens, ok bool) {
	// The lexer cannot be stopped, and each bracket takes 200 octets. So it first gets only the beginning of a long text.
	for size := 2 * pieceSize; ; size *= 8 {
		tokens = lexer.Tokenize(text[:min(size, len(text))])
		if t := findTooDeep(tokens); t != nil {
			at := Position{File: file, Line: t.Position.Line, Column: t.Position.Column}
			ps.errorf(at, "maps and lists are nested more than %d deep", maxDepth)
			return nil, false
		}
		if size >= len(text) {
			return tokens, true
		}
	}
}

// findTooDeep returns the token that begins the first map or list beyond maxDepth, or nil.
func findTooDeep(tokens token.Tokens) *token.Token {
	var o outline
	enter := func(b block) {
		o.closeFor(b)
		o.open = append(o.open, b)
	}
	brackets := 0
	for i, t := range tokens {
		switch t.Type {
		case token.SequenceStartType, token.MappingStartType:
			brackets++
		case token.SequenceEndType, token.MappingEndType:
			brackets = max(brackets-1, 0)
		case token.SequenceEntryType, token.MappingKeyType:
			enter(block{column: t.Position.Column, lead: t.Value})
		case token.MappingValueType:
			if brackets == 0 && i > 0 {
				enter(block{column: tokens[i-1].Position.Column, lead: t.Value})
			}
		}
		if len(o.open)+brackets > maxDepth {
			return t
		}
	}
	return nil
}
