package config

import (
	"strings"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/parser"
)

// PatternNotes returns a note for each custom rule with a pattern that loads, but hardly means what its author meant.
func (l *File) PatternNotes() Problems { return l.redact(l.patternNotes) }

// noteBackspace adds a note if a pattern in the condition at path has a backspace.
func (l *File) noteBackspace(when, path string) {
	tree, err := parser.Parse(when)
	if err == nil && ast.Find(tree.Node, matchesBackspace) != nil {
		l.patternNotes.warnf(l.at(path), "a pattern has a backspace, which is what \\b means between quotes; "+
			"for the edge of a word, write the pattern between backticks: when: 'helo matches `\\bword\\b`'")
	}
}

func matchesBackspace(n ast.Node) bool {
	operation, ok := n.(*ast.BinaryNode)
	if !ok || operation.Operator != "matches" {
		return false
	}
	pattern, ok := operation.Right.(*ast.StringNode)
	return ok && strings.Contains(pattern.Value, "\b")
}
