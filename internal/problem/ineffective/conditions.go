package ineffective

import (
	"fmt"
	"net/netip"
	"regexp/syntax"
	"slices"
	"strings"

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
	if r.conditions == nil {
		r.conditions = map[string]condition{}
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
		if n.Name == "hasPrefix" || n.Name == "hasSuffix" {
			c.compare("contains", n.Arguments[0], n.Arguments[1])
		} else if len(n.Arguments) == 2 { // any(recipients, # == "…") compares the list's items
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
	anAddress = fact{isAddress, `write one whole address, with its domain in ASCII; for a domain, use from_domain or endsWith "@DOMAIN"`}
	aDomain   = fact{isDomain, `write one whole domain in ASCII; for those below it, use endsWith ".DOMAIN"`}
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
	return err == nil && m.Domain == text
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
		switch operator {
		case "matches":
			if strings.Contains(text, "\b") {
				c.fault("a pattern has a backspace, which is what \\b means between quotes; " +
					"for the edge of a word, write the pattern between backticks: matches `\\bword\\b`")
			} else if pattern, err := syntax.Parse(text, syntax.Perl); err == nil && isLower && needsCapital(pattern) {
				c.fault("%s is always in lower case; write the pattern so, or begin it with (?i)", name)
			}
		case "==", "!=", "in", "contains", "startsWith", "endsWith":
			isWhole := operator == "==" || operator == "!=" || operator == "in"
			switch {
			case isLower && text != strings.ToLower(text):
				c.fault("%s is always in lower case; write %q", name, strings.ToLower(text))
			case isFact && isWhole && text != "" && !f.admits(text):
				c.fault("%s is never %q; %s", name, text, f.form)
			case isFact && strings.Contains(text, "*") || f.form == aDomain.form && strings.Contains(text, "@"):
				c.fault("%s never has %q in it; leave out the star or the @", name, text)
			}
		}
	}
}

// needsCapital reports whether some part of a pattern matches only text with a capital letter.
func needsCapital(re *syntax.Regexp) bool {
	text := string(re.Rune)
	return re.Op == syntax.OpLiteral && re.Flags&syntax.FoldCase == 0 && text != strings.ToLower(text) || slices.ContainsFunc(re.Sub, needsCapital)
}
