package ruleset

import (
	"errors"
	"regexp"
	"regexp/syntax"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/parser"
)

// maxRepeated is by how many characters repetitions and classes may lengthen the patterns of a rule: 5,000, about 600 KB.
const maxRepeated = 5000

var errLargePatterns = errors.New("the patterns are too large; repetitions such as {100} may add 5,000 characters to a rule, and with (?i) it may have 20 ranges beyond U+07FF")

// CheckSize refuses an expression from a request that would take too much memory to compile. It leaves other errors to policy.
// The caller must bound its length, as each bracket takes a kilobyte of stack.
func CheckSize(when string) error {
	var size patternSize
	if tree, err := parser.Parse(when); err == nil {
		ast.Walk(&tree.Node, &size)
	}
	if size.instructions > len(when)+maxRepeated || size.ranges > maxWideRanges {
		return errLargePatterns
	}
	return nil
}

// A patternSize adds up the patterns of an expression.
type patternSize struct{ instructions, ranges int }

func (s *patternSize) Visit(node *ast.Node) {
	if n, is := (*node).(*ast.BinaryNode); is && n.Operator == "matches" {
		if text, is := n.Right.(*ast.StringNode); is {
			s.add(text.Value)
		}
	}
}

var (
	ignoresCase = regexp.MustCompile(`\(\?[a-zU]*i`)
	// wideRange matches the end of a range that may reach beyond the alphabets. To ignore case, the parser goes through
	// all its characters, which takes milliseconds.
	wideRange = regexp.MustCompile(`-(\\x\{[[:xdigit:]]{4}|[^\x00-\x{7ff}])`)
)

// maxWideRanges is how many of them a rule may have: 20.
const maxWideRanges = 20

func (s *patternSize) add(text string) {
	if ignoresCase.MatchString(text) {
		s.ranges += len(wideRange.FindAllStringIndex(text, -1))
	}
	if s.ranges > maxWideRanges {
		return
	}
	if pattern, err := syntax.Parse(text, syntax.Perl); err == nil {
		s.instructions += measurePattern(pattern, 1)
	}
}

// measurePattern returns about how many instructions a pattern has that is repeated so many times.
func measurePattern(p *syntax.Regexp, times int) int {
	size := times
	switch p.Op {
	case syntax.OpLiteral:
		size *= len(p.Rune)
	case syntax.OpCharClass:
		size *= 1 + len(p.Rune)/20 // an anchored pattern copies the ranges each time
	case syntax.OpRepeat:
		times *= max(1, p.Min, p.Max)
	}
	for _, sub := range p.Sub {
		size += measurePattern(sub, times)
	}
	return size
}
