package policy

import "github.com/expr-lang/expr/ast"

// A user rule is evaluated before the end of data if it cannot become false again once it is
// true. If it is false early, it is evaluated again later.
//
// While a message comes in, its size, its score and the number of findings only grow. (A
// score can also shrink if a module takes points away for good signs; that is ignored, as
// for thresholds.) follow derives from that how the value of an expression can change:
// "size > 1000" can only become true, "not" and "<" reverse that, and any other operation
// may go either way, so that the rule has to wait for the end.

// A trend is the set of directions in which a value can change while more becomes known.
// A boolean rises from false to true.
type trend uint8

const (
	steady trend = 0
	rises  trend = 1
	falls  trend = 2
	either       = rises | falls
)

// turned returns t with its directions exchanged: what "not" does to the trend of its operand.
func (t trend) turned() trend { return t>>1 | t<<1&falls }

// uses has the names that an expression can use: from which stage on each is known, and how
// it can change afterwards.
var uses = map[string]struct {
	from  Stage
	trend trend
}{
	"from": {AtRCPT, steady}, "from_domain": {AtRCPT, steady},
	"helo": {AtRCPT, steady}, "ptr": {AtRCPT, steady}, "peer": {AtRCPT, steady}, "peer_in": {AtRCPT, steady},
	"listed": {AtRCPT, steady}, "tls": {AtRCPT, steady},
	"recipients": {AtWindow, steady},
	"header":     {AtWindow, steady}, "headers": {AtWindow, steady},
	"size": {AtRCPT, rises}, "score": {AtRCPT, rises}, "has": {AtRCPT, rises},
}

// earliest returns the first stage from which the expression, once true, stays true.
func earliest(root ast.Node) Stage {
	f := follower{variables: map[string]trend{}, from: AtRCPT}
	if f.follow(root)&falls != 0 {
		return AtEnd
	}
	return f.from
}

// A follower finds the trend of an expression.
type follower struct {
	variables map[string]trend
	from      Stage // the latest stage that a name found so far needs
}

func (f *follower) follow(node ast.Node) trend {
	switch n := node.(type) {
	case *ast.IdentifierNode:
		return f.named(n.Value)
	case *ast.VariableDeclaratorNode:
		f.variables[n.Name] = f.follow(n.Value)
		return f.follow(n.Expr)
	case *ast.UnaryNode:
		if n.Operator == "+" {
			return f.follow(n.Node)
		}
		return f.follow(n.Node).turned()
	case *ast.BinaryNode:
		return f.operator(n.Operator, f.follow(n.Left), f.follow(n.Right))
	case *ast.ConditionalNode:
		if f.follow(n.Cond) == steady { // the same branch each time
			return f.follow(n.Exp1) | f.follow(n.Exp2)
		}
	case *ast.CallNode:
		if callee, ok := n.Callee.(*ast.IdentifierNode); ok && callee.Value == "has" {
			return f.named("has") // its argument is a literal
		}
	}
	return f.inside(node)
}

func (f *follower) operator(operator string, left, right trend) trend {
	switch operator {
	case "and", "&&", "or", "||", "+":
		return left | right
	case ">", ">=", "-":
		return left | right.turned()
	case "<", "<=":
		return left.turned() | right
	}
	return anyWay(left | right)
}

// anyWay returns the trend of a value computed from one with the trend t in an unknown way: it may
// go either way, unless t is steady.
func anyWay(t trend) trend {
	if t == steady {
		return steady
	}
	return either
}

func (f *follower) named(name string) trend {
	if t, ok := f.variables[name]; ok {
		return t
	}
	use, ok := uses[name]
	if !ok {
		return either // such as $env, which holds everything
	}
	f.from = max(f.from, use.from)
	return use.trend
}

// inside returns the trend of any other expression: steady if all its names are, else either.
func (f *follower) inside(node ast.Node) trend {
	v := namesVisitor{follower: f}
	ast.Walk(&node, &v)
	return anyWay(v.found)
}

type namesVisitor struct {
	*follower
	found trend
}

func (v *namesVisitor) Visit(node *ast.Node) {
	if n, ok := (*node).(*ast.IdentifierNode); ok {
		v.found |= v.named(n.Value)
	}
}
