package ineffective

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/policy/tally"
)

// A Module says which mail the rules of a module see.
type Module struct {
	SkipsIncoming, SkipsOutgoing bool
	Lacks                        string // the setting for want of which it is off; "": it is on
}

// A direction has the settings for either incoming or outgoing mail, which inherit nothing from each other.
type direction struct {
	prefix string // of its keys
	own    *policy.Level
	above  []*policy.Level
}

const outgoingPrefix = "outgoing."

// unset is a level without settings.
var unset = &policy.Level{}

// of returns a level's settings for this direction, as far as both directions have them. l may be nil.
func (d direction) of(l *policy.Level) *policy.Level {
	if l == nil || d.prefix == "" {
		return cmp.Or(l, unset)
	}
	if l.Outgoing == nil {
		return unset
	}
	o := l.Outgoing
	return &policy.Level{Rules: o.Rules, UserRules: o.UserRules, Shadow: o.Shadow, Soft: o.Soft}
}

func (d direction) isOff(rule string) bool {
	return isTrue(inherit(d.own, d.above, func(at *policy.Level) *bool { return at.Rules[rule].Off }))
}

func (l *level) checkOutgoing() {
	if o := l.own.Outgoing; o != nil {
		if !l.Relays && !reflect.DeepEqual(*o, policy.OutgoingLevel{Shadow: o.Shadow}) {
			l.add("outgoing", "no mail leaves through Sluice; add a listener with relay: true").IsIdle = true
		}
		for i, word := range o.LeakWords {
			l.checkWord(fmt.Sprintf("outgoing.leak.words[%d]", i), word)
		}
	} else if !slices.ContainsFunc(l.above, func(at *policy.Level) bool { return at.Outgoing != nil }) {
		return // there is no mode to turn off
	}
	d := direction{prefix: outgoingPrefix}
	d.own = d.of(l.own)
	for _, above := range l.above {
		d.above = append(d.above, d.of(above))
	}
	l.checkDirection(d)
}

// has reports whether the file or people have set a key. For one that is false, the policy does not tell.
func (l *level) has(key string) bool {
	return l.isWritten(key) || l.Saved != nil && l.Saved.HasKey(l.owner, key)
}

func (l *level) checkDirection(d direction) {
	route := &policy.Route{}
	if d.prefix == "" && l.hasDomain() {
		route = cmp.Or(l.Policy.Route(policy.DomainOf(l.owner)), route)
	}
	l.checkMode(d, "shadow", route.Shadow, func(at *policy.Level) bool { return at.Shadow })
	l.checkMode(d, "soft", route.Soft, func(at *policy.Level) bool { return at.Soft })
	if l.owner == policy.Everybody && d.prefix == "" && d.own.Soft && d.own.Shadow {
		l.add("soft", "soft has no effect in shadow mode").IsWarning = true
	}
	for name, set := range d.own.Rules {
		l.checkRule(d, name, set)
	}
	for i := range d.own.UserRules {
		l.checkUserRule(d, &d.own.UserRules[i])
	}
}

// ModeStaysOn is the reason for shadow: false or soft: false below a level that turns the mode on.
const ModeStaysOn = "a level above, or the route, turns the mode on for all below it; remove it there, and write it only where it is to stay on"

// checkMode lists an attempt to turn shadow mode or soft mode off.
func (l *level) checkMode(d direction, key string, byRoute bool, isOn func(*policy.Level) bool) {
	if !isOn(d.own) && (byRoute || slices.ContainsFunc(d.above, isOn)) && l.has(d.prefix+key) {
		l.add(d.prefix+key, ModeStaysOn).IsIdle = true
	}
}

// findUserRule returns the custom rule that has a name such as user.NAME, or nil.
func findUserRule(level *policy.Level, name string) *policy.UserRule {
	name, isCustom := strings.CutPrefix(name, "user.")
	if i := slices.IndexFunc(level.UserRules, func(u policy.UserRule) bool { return u.Name == name }); isCustom && i >= 0 {
		return &level.UserRules[i]
	}
	return nil
}

func isUserRule(name string) bool {
	return strings.HasPrefix(name, "user.") && name != policy.RuleUserFailed
}

// explainAbsence returns why a rule never finds anything in this direction, or "". With isOff, a rule whose module
// is off does what was asked.
func (l *level) explainAbsence(d direction, name string, isOff bool) string {
	switch m := l.Modules[name]; {
	case d.prefix == "" && m.SkipsIncoming:
		return name + " sees only outgoing mail; move this below the key outgoing"
	case d.prefix != "" && m.SkipsOutgoing:
		return name + " sees only incoming mail; remove it here, or move it out of the key outgoing if you mean that mail"
	case isOff:
	case m.Lacks != "":
		return name + " finds nothing without " + m.Lacks
	case features[name] != nil && !l.uses(features[name]):
		return name + " finds nothing without " + features[name].setting
	}
	return ""
}

func (l *level) checkRule(d direction, name string, set policy.RuleSetting) {
	own := "rules[" + name + "]"
	key := d.prefix + own
	l.checkMode(d, own+".shadow", false, func(at *policy.Level) bool { return at.Rules[name].Shadow })
	l.checkMode(d, own+".soft", false, func(at *policy.Level) bool { return at.Rules[name].Soft })
	if isRouteIdle(set.Route, set.Action) {
		s := l.add(key+".route", routeIsIdle)
		s.IsWarning, s.IsIdle = true, set.Action != nil // else it may serve an inherited action
	}
	custom := inherit(d.own, d.above, func(at *policy.Level) *policy.UserRule { return findUserRule(at, name) })
	switch reason := l.explainAbsence(d, name, isTrue(set.Off)); {
	case reason != "":
		l.add(key, "%s", reason).IsIdle = features[name] == nil // a feature may be on for another recipient of the message
	case isUserRule(name) && custom == nil:
		if l.widen() == l.owner {
			l.add(key, "neither this level nor one above has the custom rule; write this beside the rule, or below it").IsIdle = !l.MayLackChanges
		}
	case isTrue(set.Off):
	case custom != nil:
		l.checkAction(d, key, name, &catalog.Rule{Force: *cmp.Or(custom.Action, new(policy.Deliver)), Score: *cmp.Or(custom.Score, new(0.0))})
	case d.isOff(name):
		mayBeOn := l.MayLackChanges || l.isChangedBelow(d, name) || policy.IsPattern(l.owner) // a pattern can span tenants
		l.add(key, "a level above turns the rule off; add off: false").IsIdle = !mayBeOn
	case catalog.Find(name).Name != "": // other people's modules decide for themselves
		l.checkAction(d, key, name, catalog.Find(name))
	}
}

const routeIsIdle = "a route belongs beside action: divert or quarantine"

func isRouteIdle(route string, a *policy.Action) bool {
	return route != "" && (a == nil || !a.Reroutes())
}

// checkAction lists settings that take a rule's action for its score, or its score for an action.
func (l *level) checkAction(d direction, key, name string, row *catalog.Rule) {
	set, byDefault := d.own.Rules[name], l.findDefaultAction(d, row)
	before := *cmp.Or(inherit(unset, d.above, func(at *policy.Level) *policy.Action { return at.Rules[name].Action }), &byDefault)
	action := *cmp.Or(set.Action, &before)
	switch {
	case set.Score != nil && set.Action == nil && (action.Over(policy.Defer) || action != policy.Deliver && *set.Score <= 0):
		if set.Off == nil && l.isChangedBelow(d, name) {
			return // the score may count there
		}
		const advice = "add action: deliver to count only the score, or write off: true"
		if action == policy.Reject && l.alwaysRejects(d, row) {
			l.add(key+".score", "the rule's action is reject, whatever its score; "+advice).IsIdle = true
		} else {
			l.add(key+".score", "the rule's action is %s, and this changes only its points; "+advice, action)
		}
	case set.Score == nil && set.Action != nil && action == policy.Deliver && before == policy.Deliver && row.Score > 0 &&
		row.Class == policy.Plain && !tally.TagsByPoints(name):
		l.add(key+".action", "deliver leaves the rule's points, which are all that it has; write score: 0 or off: true")
	case set.Soft && action == policy.Deliver:
		l.add(key+".soft", "it changes only a rule's own rejection, not one for the score; add action: reject, or write soft: true for the level")
	}
}

// alwaysRejects reports whether a built-in rule rejects for each sender, and each recipient at or below the level.
// Beside any milder action its points count, as they can reach a threshold or satisfy a custom rule.
func (l *level) alwaysRejects(d direction, row *catalog.Rule) bool {
	if row.Name == "" || row.Force != policy.Reject || row.Class != policy.Plain || row.Has(catalog.AboutSender) {
		return false
	}
	isSoft := func(at *policy.Level) bool { return at.Rules[row.Name].Soft }
	soft := &feature{d.prefix + row.Name + ".soft", func(at *policy.Level) *bool { return new(isSoft(d.of(at))) }}
	return !l.MayLackChanges && !l.isChangedBelow(d, row.Name) && !slices.ContainsFunc(d.above, isSoft) && !l.isOnBelow(soft, l.widen())
}

// classSettings decide about whole classes of rules.
type classSettings struct {
	ambiguity   policy.AmbiguityPolicy
	overLimit   policy.OverLimitPolicy
	unscannable policy.FailurePolicy
}

// findDefaultAction asks policy for the action of a rule for which no level sets one.
func (r *Review) findDefaultAction(d direction, row *catalog.Rule) policy.Action {
	if row.Class == policy.Plain {
		return row.Force
	}
	c := classSettings{
		inherit(d.own, d.above, func(at *policy.Level) policy.AmbiguityPolicy { return at.Ambiguity }),
		inherit(d.own, d.above, func(at *policy.Level) policy.OverLimitPolicy { return at.OverLimit }),
		inherit(d.own, d.above, func(at *policy.Level) policy.FailurePolicy { return at.Unscannable }),
	}
	if r.classes[c] == nil {
		level := policy.Level{Ambiguity: c.ambiguity, OverLimit: c.overLimit, Unscannable: c.unscannable}
		r.classes[c], _ = policy.New(policy.Settings{Level: level}) // these words have passed it before
	}
	return r.classes[c].Effect(&policy.Case{}, &policy.Finding{Force: row.Force, Class: row.Class}).Action
}

func (l *level) checkUserRule(d direction, u *policy.UserRule) {
	replaces := inherit(unset, d.above, func(at *policy.Level) *policy.UserRule { return findUserRule(at, "user."+u.Name) }) != nil
	switch {
	case u.Score == nil && u.Action != nil && *u.Action == policy.Deliver && !replaces:
		l.add(l.keyOf(d, u)+".action", "deliver does not outweigh other rules; give the rule a negative score, or put the sender under allow")
	case isRouteIdle(u.Route, u.Action):
		l.add(l.keyOf(d, u)+".route", routeIsIdle).IsIdle = true
	}
	// A fault in one comparison says nothing about the whole condition, which may even be true of all mail.
	c := l.readCondition(u.When)
	for _, reason := range c.faults {
		l.add(l.keyOf(d, u)+".when", "%s", reason)
	}
	for _, name := range c.rules {
		if reason := l.explainAbsence(d, name, false); reason != "" {
			l.add(l.keyOf(d, u)+".when", "%s", reason)
		}
	}
}

// keyOf returns the key of a custom rule: by its index if it is the file's, and else by its name.
func (l *level) keyOf(d direction, u *policy.UserRule) string {
	if i := slices.Index(d.of(l.written).UserRules, *u); i >= 0 {
		return fmt.Sprintf("%suser_rules[%d]", d.prefix, i)
	}
	return d.prefix + "user_rules[" + u.Name + "]"
}
