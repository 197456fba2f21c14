package ineffective

import (
	"fmt"
	"net/netip"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/parser"

	"sluice/policy"
)

// A condition has what was found in the expression of a custom rule.
type condition struct {
	faults []string // of comparisons whose result no message changes
	rules  []string // for which it asks

}

func (r *Review) readCondition(when string) condition {
	c, isKnown := r.conditions[when]
	if isKnown {
		return c
	}
	if tree, err := parser.Parse(when); err == nil { // policy has compiled it
		ast.Walk(&tree.Node, &c)
	}
	r.conditions[when] = c
	return c
}

// Visit implements ast.Visitor.
func (c *condition) Visit(node *ast.Node) {
	switch n := (*node).(type) {
	case *ast.BinaryNode:
		c.compare(n.Operator, n.Left, n.Right)
		if n.Operator == "==" || n.Operator == "!=" || n.Operator == "in" {
			c.compare("==", n.Right, n.Left)
		}
	case *ast.BuiltinNode:
		if len(n.Arguments) != 2 {
			return
		}
		if n.Name == "hasPrefix" || n.Name == "hasSuffix" {
			c.compare("contains", n.Arguments[0], n.Arguments[1])
		} else if _, ok := n.Arguments[1].(*ast.PredicateNode); ok { // any(recipients, # == "…") compares the list's items
			ast.Walk(&n.Arguments[1], itemsOf{n.Arguments[0], c})
		}
	case *ast.CallNode:
		c.checkCall(n)
	}
}

// itemsOf visits a predicate with its list in the place of #.
type itemsOf struct {
	list ast.Node
	*condition
}

func (v itemsOf) Visit(node *ast.Node) {
	if _, isItem := (*node).(*ast.PointerNode); isItem {
		*node = v.list
	} else {
		v.condition.Visit(node)
	}
}

func (c *condition) fault(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(c.faults, text) {
		c.faults = append(c.faults, text)
	}
}

func (c *condition) checkCall(n *ast.CallNode) {
	for _, text := range listTexts(n.Arguments...) {
		switch name := n.Callee.String(); {
		case name == "has" && isUserRule(text):
			c.fault("custom rules do not see each other; repeat the condition of %s here", text)
		case name == "has":
			c.rules = append(c.rules, text)
		case strings.HasPrefix(name, "header") && strings.ContainsAny(text, ": *"):
			c.fault("no header field is called %q; write its name alone, without a colon", text)
		}
	}
}

// listTexts returns the texts that nodes write out, alone or in a list.
func listTexts(nodes ...ast.Node) (all []string) {
	for _, node := range nodes {
		switch n := node.(type) {
		case *ast.StringNode:
			all = append(all, n.Value)
		case *ast.ArrayNode:
			all = append(all, listTexts(n.Nodes...)...)
		}
	}
	return all
}

// A fact says which texts a name in an expression can have. All are in lower case, and can be empty.
type fact struct {
	admits func(text string) bool
	form   string
}

var (
	anAddress = fact{isAddress, `write one whole address, or "" for the null sender; for a domain, use from_domain or endsWith "@DOMAIN"`}
	aDomain   = fact{isDomain, `write one whole domain, or "" for none; for those below it, use endsWith ".DOMAIN"`}
	facts     = map[string]fact{
		"from": anAddress, "recipients": anAddress, "from_domain": aDomain, "ptr": aDomain,
		"helo":   {func(text string) bool { return !strings.Contains(text, "*") }, "for a pattern, use matches or endsWith"},
		"peer":   {isIPAddress, `write one IP address in its shortest form, or use peer_in("NETWORK")`},
		"listed": {func(text string) bool { return text == "allow" || text == "block" }, `write "allow", "block" or ""`},
	}
)

func isAddress(text string) bool {
	return strings.Index(text, "@") > 0 && !HasStar(text) && isDomain(policy.DomainOf(text)) || text == "postmaster"
}

func isDomain(text string) bool {
	m, err := policy.ParseMailbox("any@" + text)
	return err == nil && m.Domain == text && text != "unknown" // Postfix's word for none
}

func isIPAddress(text string) bool {
	ip, err := netip.ParseAddr(text)
	return err == nil && ip.Unmap().String() == text
}

// compare checks whether a value can ever meet the texts with which it is compared.
func (c *condition) compare(operator string, value, with ast.Node) {
	for _, text := range listTexts(with) {
		name := value.String()
		f, isFact := facts[name]
		call, isCall := value.(*ast.BuiltinNode)
		isLower := isFact || isCall && call.Name == "lower"
		isWhole := operator == "==" || operator == "!=" || operator == "in"
		isPart := operator == "contains" || operator == "startsWith" || operator == "endsWith"
		hasDomain := f.form == aDomain.form || f.form == anAddress.form && strings.ContainsAny(text, "@.")
		switch lower := strings.ToLower(text); {
		case operator == "matches":
			c.checkPattern(name, text, isLower)
		case !isWhole && !isPart:
		case hasDomain && strings.ContainsFunc(policy.DomainOf(text), func(r rune) bool { return r > unicode.MaxASCII }):
			c.fault("%s has its domain in ASCII; write that with xn--", name)
		case isFact && isWhole && text != "" && !f.admits(lower):
			c.fault("%s is never %q; %s", name, text, f.form)
		case hasDomain && strings.Contains(text, "*"), f.form == aDomain.form && strings.Contains(text, "@"):
			c.fault("%s does not have %q in it; leave out the star or the @", name, text)
		case isLower && text != lower:
			c.fault("%s is always in lower case; write %q", name, lower)
		}
	}
}

// checkPattern checks a pattern with which the value of name is matched.
func (c *condition) checkPattern(name, text string, isLower bool) {
	switch pattern, err := syntax.Parse(text, syntax.Perl); {
	case err != nil: // policy has compiled it
	case strings.Contains(text, "\b"):
		c.fault("a pattern has a backspace, which is what \\b means between quotes; " +
			"for the edge of a word, write the pattern between backticks: matches `\\bword\\b`")
	case strings.HasPrefix(text, "/") && strings.HasSuffix(text, "/i"):
		c.fault("slashes around a pattern are matched literally; leave them out, and begin with (?i)")
	case isLower && needsLetter(pattern, unicode.IsUpper):
		c.fault("%s is always in lower case; write the pattern so, or begin it with (?i)", name)
	case facts[name].form == aDomain.form && needsLetter(pattern, func(r rune) bool { return r == '@' }):
		c.fault("%s has no @ in it; leave that out", name)
	}
}

// needsLetter reports whether a pattern matches only text with such a character.
func needsLetter(re *syntax.Regexp, is func(rune) bool) bool {
	switch re.Op {
	case syntax.OpLiteral:
		return re.Flags&syntax.FoldCase == 0 && slices.ContainsFunc(re.Rune, is)
	case syntax.OpConcat, syntax.OpCapture, syntax.OpPlus:
		return slices.ContainsFunc(re.Sub, func(part *syntax.Regexp) bool { return needsLetter(part, is) })
	case syntax.OpAlternate:
		return !slices.ContainsFunc(re.Sub, func(choice *syntax.Regexp) bool { return !needsLetter(choice, is) })
	}
	return false
}
