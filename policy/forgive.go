package policy

import (
	"fmt"
	"io"
	"slices"
)

// A Forgiveness is an entry of an allow list that names rules. In mail from its Senders, findings
// of these rules are ignored; all others count. Such an entry does not lift a block, and a block
// does not cancel it. The entries of all levels apply.
type Forgiveness struct {
	Senders *List
	Rules   []string // of modules and users, but not RuleBlock
}

// RuleForgiven is the rule of a finding that notes a forgiven one. Detail names the forgiven rule.
const RuleForgiven = "list.forgiven"

// A forgiveness is a Forgiveness with the level at which it was set.
type forgiveness struct {
	Forgiveness
	level string
}

// layForgiveness puts a level's entries before those of the levels above it.
func (sc *Scope) layForgiveness(entries []Forgiveness, level string) {
	if len(entries) == 0 {
		return
	}
	all := make([]forgiveness, 0, len(entries)+len(sc.forgiveness))
	for _, f := range entries {
		all = append(all, forgiveness{f, level})
	}
	sc.forgiveness = append(all, sc.forgiveness...)
}

// digestForgiveness writes the entries of sc to a hash.
func (sc *Scope) digestForgiveness(w io.Writer) {
	for _, f := range sc.forgiveness {
		fmt.Fprintf(w, " forgive %s %x %q", f.level, digestOf(f.Senders), f.Rules)
	}
}

// forgivenessOf returns the entries that match c's Origin; none if RuleForgiven is off.
func (sc *Scope) forgivenessOf(c *Case) (found []forgiveness) {
	if r := sc.rules.of(RuleForgiven); r.off || len(sc.forgiveness) == 0 {
		return nil
	}
	for _, f := range sc.forgiveness {
		on, _ := listed([]lists{{allow: f.Senders}}, c.Origin())
		if on == Allowed || c.hopes.forgiven && f.Senders.namesSender(c, anySender) {
			found = append(found, f)
		}
	}
	return found
}

// forgivenBy returns the level whose allow list forgives a rule, or "".
func (j judge) forgivenBy(rule string) string {
	for _, f := range j.forgiveness {
		if slices.Contains(f.Rules, rule) {
			return f.level
		}
	}
	return ""
}

// forgives reports whether findings of a rule are ignored. If RuleForgiven is in shadow, they
// count.
func (j judge) forgives(rule string) bool {
	if j.forgivenBy(rule) == "" {
		return false
	}
	r := j.scope.rules.of(RuleForgiven)
	return !r.shadow
}

// noteForgiven returns a finding of RuleForgiven for each forgiven rule among these findings.
func (j judge) noteForgiven(findings []Finding) (noted []Finding) {
	if len(j.forgiveness) == 0 {
		return nil
	}
	for i := range findings {
		f := &findings[i]
		one := Finding{Module: "list", Rule: RuleForgiven, Detail: f.Rule}
		if r := j.scope.rules.of(f.Rule); !r.off && j.concerns(f) && j.forgivenBy(f.Rule) != "" && !slices.Contains(noted, one) {
			noted = append(noted, one)
		}
	}
	return noted
}
