// Package catalog declares each built-in rule in one row: its points and action, its meaning for operators, its reason for
// other people, and what other code needs to know of it.
//
// Modules take their filter.Rules from here, and say when a rule matches. The rows do not stand in the modules because
// logs and stored records have only a rule's name, and those who read them do not import the modules.
package catalog

import (
	"path"
	"slices"
	"strings"

	"sluice/policy"
	"sluice/policy/tally"
)

// A Rule is one row. Name to Reply are as in filter.Rule. A * in Name stands for a name that operators choose.
type Rule struct {
	Name            string
	Score           float64
	Force           policy.Action
	Class           policy.Class
	Local           bool
	Enhanced, Reply string

	// These are tally.Terms.
	Unless tally.Excuse
	Cause  tally.Cause
	Cap    tally.Cap

	Text    string // what it has found in a message, for staff: whole sentences
	Setting string // the keys that govern it; the reference has them in brackets after Text
	Note    string // what else the reference says: exceptions, the detail, how it scores
	Points  string // what to know before setting its score; the console has it beside that field
	Reason  *Reason
	Gravity Gravity
	Flags   Flags
}

// A Gravity ranks rules as reasons: a few points for a forged name say more about a message than many for its style.
type Gravity int

// The gravities, from the least.
const (
	Slight Gravity = iota - 1 // a matter of form, which people would not take for a reason
	Ordinary
	Fraud
	Phishing
	Malware
)

// Flags are what code outside a rule's module needs to know of it.
type Flags uint

// The flags.
const (
	Failure       Flags = 1 << iota // a module could not judge the message
	AboutSender                     // an allow entry helps against it, although its class is not policy.Sender
	AboutDocument                   // the file is a document, whatever its name
	Convicts                        // it says by itself that the message is spam or malware
	Forbids                         // the content is not allowed, which does not make it spam
	Warns                           // it is meant to warn the reader, and says nothing against the message
	// NoFeature: a site's model does not learn from it. That reads the same words and markup itself, and would count them
	// twice. Or the rule is about one recipient, whom a file does not show.
	NoFeature
)

// A Table has the rules of one module, or of one kind.
type Table []Rule

// anyModule has the rules that a module has without declaring them.
var anyModule = Table{
	failure("*.failed"),
	{Name: "*.size", Class: policy.OverLimit, Reason: tooMuchContent, Text: "The message is too large for the module to see all of it.", Setting: "`max_size`"},
}

// retired has the rules that only stored records still name.
var retired = Table{
	{Name: "headers.from_title", Reason: likeSpam, Text: "The name in From begins with a form of address, such as Barrister."},
}

var byName = index(
	Wire, Session, Handshake, Spool, Lists, User, Banned, Protected, Outgoing, Leak,
	Content, Attachment, Literal, Decrypt, Vault, Headers, Links, LinkLists, Antivirus, Rspamd, Spamd, Milter,
	Auth, Connection, DNSLists, Greylist, Sender, Reputation, Replies, Starter, Learned, LLM, Fuzzy, Reports, anyModule, retired,
)

func index(tables ...Table) map[string]*Rule {
	all := map[string]*Rule{}
	for _, t := range tables {
		for i := range t {
			if all[t[i].Name] != nil {
				panic("two rows for the rule " + t[i].Name)
			}
			all[t[i].Name] = &t[i]
		}
	}
	return all
}

func failure(name string) Rule {
	return Rule{Name: name, Force: policy.Defer, Reason: unchecked, Flags: Failure, Text: "The module failed."}
}

func ignoredFailure(name string) Rule {
	r := failure(name)
	r.Force, r.Note = policy.Deliver, "Has no effect unless you set a score or an action."
	return r
}

var unknown = &Rule{}

// Find returns a rule's row, which the caller must not change. It is empty for a module's own rule, and for one of a later
// release.
func Find(name string) *Rule {
	if r := byName[name]; r != nil {
		return r
	}
	if module, _, ok := strings.Cut(name, "."); ok {
		if r := byName[module+".*"]; r != nil {
			return r
		}
		if r := byName["*"+path.Ext(name)]; r != nil {
			return r
		}
	}
	return unknown
}

// Has reports whether the rule has a flag.
func (r *Rule) Has(f Flags) bool { return r.Flags&f != 0 }

// IsIn reports whether a row that Find has returned is in one of the tables.
func (r *Rule) IsIn(tables ...Table) bool {
	for _, t := range tables {
		for i := range t {
			if &t[i] == r {
				return true
			}
		}
	}
	return false
}

// fixed are the rules that are only reasons in the log.
var fixed = []Table{Session, Handshake, Spool}

// ListFixed returns the rules that cannot be set under "rules".
func ListFixed() Table { return slices.Concat(fixed...) }

// ListIncoming returns the names of the rules that can be set for incoming mail, in any order.
func ListIncoming() (names []string) {
	for name, r := range byName {
		if !r.IsFixed() && !r.IsIn(Outgoing, Leak, retired) {
			names = append(names, name)
		}
	}
	return names
}

// IsFixed reports whether the rule is one of ListFixed.
func (r *Rule) IsFixed() bool { return r.IsIn(fixed...) }

// Definition returns all that the reference says of the rule.
func (r *Rule) Definition() string {
	text := r.Text
	if r.Setting != "" {
		text = strings.TrimSuffix(text, ".") + " (" + r.Setting + ")."
	}
	return strings.TrimSpace(strings.TrimSpace(text+" "+r.Note)+" "+r.Points) + r.Terms().String()
}

// Terms returns the columns that say when the rule's points count.
func (r *Rule) Terms() tally.Terms { return tally.Terms{Unless: r.Unless, Cause: r.Cause, Cap: r.Cap} }

// filterRule is filter.Rule, which cannot be named here: package filter takes its own rules from this one.
type filterRule = struct {
	Name            string
	Score           float64
	Force           policy.Action
	Class           policy.Class
	Text            string
	Local           bool
	Enhanced, Reply string
}

// Get returns the filter.Rule with this name. It panics if that has no row.
func Get[R ~filterRule](name string) R {
	r := Find(name)
	if r == unknown {
		panic("package catalog has no row for the rule " + name)
	}
	return R{name, r.Score, r.Force, r.Class, r.Definition(), r.Local, r.Enhanced, r.Reply}
}

// Select returns the filter.Rules with these names, each at the index of its name.
func Select[S ~[]R, R ~filterRule](names []string) S {
	rules := make(S, len(names))
	for i, name := range names {
		rules[i] = Get[R](name)
	}
	return rules
}

// Export returns a table as filter.Rules, without the rows for names that operators choose.
func Export[S ~[]R, R ~filterRule](t Table) S {
	var names []string
	for i := range t {
		if !strings.Contains(t[i].Name, "*") {
			names = append(names, t[i].Name)
		}
	}
	return Select[S](names)
}
