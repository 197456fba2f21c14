package policy

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/expr-lang/expr"
	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/file"
	"github.com/expr-lang/expr/vm"
)

// A UserRule is a rule of an operator's own: an expression about a message, in the language of
// expr-lang.org, and what follows if it is true. Level.Rules can change what follows, as for
// any rule.
//
// An expression can use these names. Addresses, domains and host names are in lower case:
//
//	from, from_domain   text      the envelope sender; "" for the null sender
//	helo, ptr, peer     text      the sending host: its HELO, confirmed name, address
//	tls                 boolean   its connection is encrypted
//	recipients          texts     all of this transaction
//	size                number    octets of content so far
//	score               number    of the findings, without forgiven ones
//	listed              text      "allow", "block" or "": what the lists say
//	has("rule")         boolean   there is a finding of the rule, which is not off, in shadow or forgiven
//	header("name")      text      the first such field, or ""; at most maxValue octets
//	headers("name")     texts     all of them, at most maxValues
//	peer_in("network")  boolean   the peer's address is in it
//
// and of the language's functions: len lower upper trim trimPrefix trimSuffix
// hasPrefix hasSuffix indexOf lastIndexOf split first last int abs, and any all
// none one count, which take a condition on each element.
//
// An expression can take neither long nor much memory: it has at most maxNodes nodes and
// maxConditions conditions, of maxCondition nodes each and not nested. It cannot join texts, and
// has no lists of lists, no maps and no ranges. The right side of matches is a literal. If it still
// fails, the finding is RuleUserFailed, which defers the message.
//
// A rule is evaluated as soon as a true result cannot change any more, see earliest.go.
type UserRule struct {
	Name   string // of a-z, 0-9, "_", "-"; in findings and Rules it is "user." + Name
	When   string
	Score  *float64
	Action *Action // nil: only the score
	Route  string  // as RuleSetting.Route
	Text   string  // as RuleSetting.Text
}

// RuleUserFailed is the rule of the finding for a user rule that could not be evaluated. Its Detail
// names the user rule.
const RuleUserFailed = userPrefix + "failed"

const userPrefix = "user."

// Limits of one expression. A condition is evaluated for each element of a list, and may read a
// field each time. A list has at most as many elements as a field has octets. The worst case, a
// pattern matched 2,048 times against 2,048 octets, takes a tenth of a second.
const (
	maxNodes      = 500  // nodes: about fifty lines
	maxConditions = 8    // conditions
	maxCondition  = 50   // nodes of one condition
	maxValue      = 2048 // octets of a field that an expression sees, enough for any subject
	maxValues     = 200  // fields of one name, enough for Received in a mail loop
)

// maxUserRules is the largest number of user rules that a recipient can have: 500.
const maxUserRules = 500

// userRules are the operator's own rules at one level, compiled.
type userRules struct{ all []userRule }

type userRule struct {
	name string // with prefix
	when string
	compiled
}

// A compiled is an expression, and the first stage at which to evaluate it.
type compiled struct {
	program *vm.Program
	from    Stage
}

// facts are what an expression can refer to by name.
type facts struct {
	From       string                `expr:"from"`
	FromDomain string                `expr:"from_domain"`
	Helo       string                `expr:"helo"`
	PTR        string                `expr:"ptr"`
	Peer       string                `expr:"peer"`
	Recipients []string              `expr:"recipients"`
	Size       int                   `expr:"size"`
	Score      float64               `expr:"score"`
	Listed     string                `expr:"listed"`
	Has        func(string) bool     `expr:"has"`
	Header     func(string) string   `expr:"header"`
	Headers    func(string) []string `expr:"headers"`
	PeerIn     func(string) bool     `expr:"peer_in"`
	TLS        bool                  `expr:"tls"` // the last, see factsFor
}

// ownTLS matches an expression with a variable named tls, which was allowed before there was such a fact.
var ownTLS = regexp.MustCompile(`\blet\s+tls\b`)

// factsFor returns the facts with which an expression is compiled. Programs find a fact by its index, so one that
// was compiled without the last runs with all.
func factsFor(when string) any {
	if !ownTLS.MatchString(when) {
		return facts{}
	}
	fields := slices.Collect(reflect.TypeFor[facts]().Fields())
	return reflect.Zero(reflect.StructOf(fields[:len(fields)-1])).Interface()
}

// functions are those of the language that an expression may use. None returns a larger value than
// it gets.
var functions = strings.Fields("len lower upper trim trimPrefix trimSuffix hasPrefix hasSuffix indexOf lastIndexOf split " +
	"first last int abs any all none one count")

// options returns the options for compiling an expression.
func options(when string, more expr.Option) []expr.Option {
	o := []expr.Option{expr.Env(factsFor(when)), expr.AsBool(), expr.MaxNodes(maxNodes), expr.DisableAllBuiltins(), more}
	for _, name := range functions {
		o = append(o, expr.EnableBuiltin(name))
	}
	return o
}

// Check compiles the expression and returns the rules that it names in has("rule"). Most errors
// name line and column.
func (r *UserRule) Check() (has []string, err error) {
	_, has, err = compile(r.When)
	return has, err
}

func compile(when string) (compiled, []string, error) {
	g := &guard{}
	// QUIRK: with a patch, expr misses an error in the argument of a function, such as
	// header(subject), and the rule would fail on each message. So it is compiled without a
	// patch first.
	_, err := expr.Compile(when, options(when, expr.Optimize(false))...)
	var p *vm.Program
	if err == nil {
		p, err = expr.Compile(when, options(when, expr.Patch(g))...)
	}
	if err == nil {
		err = g.err
	}
	if err == nil {
		return compiled{p, earliest(p.Node())}, g.has, nil
	}
	if e, ok := errors.AsType[*file.Error](err); ok { // without its excerpt of the expression
		err = fmt.Errorf("line %d, column %d: %s%s", e.Line, e.Column+1, e.Message, correction(e.Message))
	}
	return compiled{}, nil, err
}

// corrections are hints for users of other languages. message is the beginning of expr's error.
var corrections = []struct{ message, correction string }{
	{`unexpected token Operator("=")`, "; write == to compare"},
	{`unexpected token Identifier("AND")`, "; write and"},
	{`unexpected token Identifier("OR")`, "; write or"},
	{"bad number syntax", "; a number has no unit"},
	{"invalid char escape", "; write a pattern between backticks, which keep its backslashes: matches `\\.test$`"},
	{"unknown name", `; a text stands in quotes, and a header field is header("name")`},
}

// correction returns the hint for an error message of expr, or "" if there is none.
func correction(message string) string {
	for _, c := range corrections {
		if strings.HasPrefix(message, c.message) {
			return c.correction
		}
	}
	return ""
}

// A guard refuses expressions that could take long or much memory.
type guard struct {
	err        error
	has        []string
	conditions int
}

// Visit checks a node. The nodes below it were checked before.
func (g *guard) Visit(node *ast.Node) {
	switch n := (*node).(type) {
	case *ast.BinaryNode:
		g.operator(n)
	case *ast.PredicateNode:
		g.condition(n)
	case *ast.ArrayNode:
		if slices.ContainsFunc(n.Nodes, func(n ast.Node) bool { return !simple(n) }) {
			g.refuse("a list may hold texts, numbers and truths only")
		}
	case *ast.MapNode:
		g.refuse("maps cannot be used")
	case *ast.BuiltinNode:
		// Options of expr cannot disable the functions that take a condition.
		if !slices.Contains(functions, n.Name) {
			g.refuse(n.Name + " cannot be used")
		}
	case *ast.CallNode:
		g.call(n)
	}
}

func (g *guard) condition(n *ast.PredicateNode) {
	inner := &counter{}
	ast.Walk(&n.Node, inner)
	switch g.conditions++; {
	case inner.conditions > 0:
		g.refuse("a condition inside the condition of another")
	case inner.nodes > maxCondition:
		g.refuse("a condition is too long")
	case g.conditions > maxConditions:
		g.refuse("too many conditions")
	}
}

func (g *guard) operator(n *ast.BinaryNode) {
	_, constant := n.Right.(*ast.StringNode)
	switch {
	case n.Operator == "..":
		g.refuse("ranges cannot be used")
	case n.Operator == "+" && !(number(n.Left) && number(n.Right)):
		g.refuse("+ is for numbers; texts cannot be joined")
	case n.Operator == "matches" && !constant:
		g.refuse("the pattern of matches must be written out")
	}
}

func (g *guard) call(n *ast.CallNode) {
	callee, ok := n.Callee.(*ast.IdentifierNode)
	if !ok || len(n.Arguments) != 1 || callee.Value != "has" && callee.Value != "peer_in" {
		return
	}
	argument, ok := n.Arguments[0].(*ast.StringNode)
	switch {
	case !ok:
		g.refuse("the argument of " + callee.Value + " must be written out")
	case callee.Value == "has":
		g.has = append(g.has, argument.Value)
	default:
		if _, err := parseNetwork(argument.Value); err != nil {
			g.refuse("the argument of peer_in: " + err.Error())
		}
	}
}

func (g *guard) refuse(why string) {
	if g.err == nil {
		g.err = errors.New(why)
	}
}

// number reports whether a node is known to be a number.
func number(n ast.Node) bool {
	t := n.Type()
	return t != nil && (t.Kind() == reflect.Int || t.Kind() == reflect.Float64)
}

// simple reports whether a node is known not to be a list. Lists of lists could have a vast number
// of elements.
func simple(n ast.Node) bool {
	t := n.Type()
	return number(n) || t != nil && (t.Kind() == reflect.String || t.Kind() == reflect.Bool)
}

// A counter counts nodes, and conditions among them.
type counter struct{ nodes, conditions int }

func (c *counter) Visit(node *ast.Node) {
	c.nodes++
	if _, ok := (*node).(*ast.PredicateNode); ok {
		c.conditions++
	}
}

// layUserRules adds a level's user rules to those before. A rule replaces an earlier one of the
// same name.
func (b *builder) layUserRules(sc *Scope, level *Level, path string) {
	if len(level.UserRules) == 0 {
		return
	}
	out := &userRules{}
	if sc.user != nil {
		out.all = slices.Clone(sc.user.all)
	}
	here := map[string]bool{}
	for i := range level.UserRules {
		r, at := &level.UserRules[i], index(path+"user_rules", i)
		name := userPrefix + r.Name
		switch {
		case r.Name == "" || strings.Trim(r.Name, "abcdefghijklmnopqrstuvwxyz0123456789_-") != "" || name == RuleUserFailed:
			b.fail(at+".name", `not a name of a-z, 0-9, "_" and "-", other than "failed"`)
			continue
		case here[name]:
			b.fail(at+".name", "another user rule has this name")
			continue
		}
		here[name] = true
		program, err := b.compile(r.When)
		if err != nil {
			b.fail(at+".when", err.Error())
			continue
		}
		one := userRule{name, r.When, program}
		if old := slices.IndexFunc(out.all, func(o userRule) bool { return o.name == name }); old >= 0 {
			out.all[old] = one
		} else {
			out.all = append(out.all, one)
		}
	}
	if len(out.all) > maxUserRules {
		b.fail(path+"user_rules", fmt.Sprintf("with those above, more than %d", maxUserRules))
	}
	sc.user = out
}

// compile compiles an expression, or returns its earlier result for the same text.
func (b *builder) compile(when string) (compiled, error) {
	if p, ok := b.programs[when]; ok {
		return p, nil
	}
	p, _, err := compile(when)
	if err == nil {
		b.programs[when] = p
	}
	return p, err
}

// digest returns a digest of the rules that are not off, or "" if there are none.
func (u *userRules) digest(set *rules) string {
	if u == nil {
		return ""
	}
	h, some := sha256.New(), false
	for _, r := range u.all {
		if s := set.of(r.name); !s.off {
			some = true
			fmt.Fprintf(h, "%q %q\n", r.name, r.when)
		}
	}
	if !some {
		return ""
	}
	return digestHex(h)
}

// ask evaluates the rules that are not off and whose stage has come, and returns a finding for each
// that is true, or that fails at the end of data. Rules see the findings of modules and lists, but
// not each other's, so their order does not matter.
func (u *userRules) ask(j judge, c *Case) (found []Finding) {
	var env *facts // made for the first rule that is asked
	var machine *vm.VM
	for i := range u.all {
		r := &u.all[i]
		if set := j.scope.rules.of(r.name); set.off || r.from > c.Stage {
			continue
		}
		if env == nil {
			env, machine = j.facts(*c), new(vm.VM)
		}
		holds, ok := r.holds(machine, env)
		if !ok {
			machine = new(vm.VM) // the old one may be in any state
		}
		switch {
		case holds:
			found = append(found, Finding{Module: "user", Rule: r.name})
		case !ok && c.Stage == AtEnd: // before the end it may fail because something is not known yet
			found = append(found, Finding{
				Module: "user", Rule: RuleUserFailed, Detail: strings.TrimPrefix(r.name, userPrefix), Force: Defer,
			})
		}
	}
	return found
}

// holds returns the result of a rule's expression. ok is false if the expression failed. The error
// is dropped, as it may quote the message.
func (r *userRule) holds(machine *vm.VM, env *facts) (holds, ok bool) {
	defer func() {
		if recover() != nil {
			holds, ok = false, false
		}
	}()
	result, err := machine.Run(r.program, env)
	holds, ok = result.(bool)
	return holds, ok && err == nil
}

// facts returns what expressions can use of c. c is a copy, as closures keep it.
func (j judge) facts(c Case) *facts {
	_, total := j.count(nil, pointTo(nil, c.Findings, c.Added), false)
	f := &facts{
		Helo: strings.ToLower(c.Helo), PTR: strings.ToLower(strings.TrimSuffix(c.PTR, ".")),
		Size: int(c.Size), Score: total.Score.Points(),
		Headers: c.headers(), TLS: c.TLS,
	}
	if !c.Sender.IsNull() {
		key, at := c.Sender.appendKey(nil)
		f.From, f.FromDomain = string(key), string(key[at:])
	}
	for _, m := range c.Recipients {
		key, _ := m.appendKey(nil)
		f.Recipients = append(f.Recipients, string(key))
	}
	peer := c.Peer.Unmap().WithZone("")
	if peer.IsValid() {
		f.Peer = peer.String()
	}
	switch c.listing(j.scope) {
	case Allowed:
		f.Listed = "allow"
	case Blocked:
		f.Listed = "block"
	}
	f.Has = func(rule string) bool {
		set := j.scope.rules.of(rule)
		is := func(f Finding) bool { return f.Rule == rule && j.concerns(&f) }
		return !set.off && !set.shadow && !j.forgives(rule) && (slices.ContainsFunc(c.Findings, is) || slices.ContainsFunc(c.Added, is))
	}
	f.Header = func(name string) string {
		if all := f.Headers(name); len(all) > 0 {
			return all[0]
		}
		return ""
	}
	f.PeerIn = func(network string) bool {
		p, err := parseNetwork(network)
		return err == nil && peer.IsValid() && p.Contains(peer)
	}
	return f
}

// headers returns c.Header with a cache, as a condition may call it for each element of a list.
func (c *Case) headers() func(string) []string {
	known := map[string][]string{}
	return func(name string) []string {
		name = strings.ToLower(name)
		values, ok := known[name]
		if !ok && c.Header != nil {
			for _, v := range c.Header(name) {
				values = append(values, strings.ToValidUTF8(v[:min(len(v), maxValue)], ""))
				if len(values) == maxValues {
					break
				}
			}
			known[name] = values
		}
		return values
	}
}
