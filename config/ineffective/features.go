package ineffective

import (
	"cmp"

	"sluice/policy"
)

// A feature is off until a level turns it on.
type feature struct {
	setting string // that does so
	// read returns whether a level turns it on, or nil if the level leaves that to those above.
	read func(*policy.Level) *bool
}

func (f *feature) isOn(level *policy.Level) bool { return isTrue(f.read(level)) }

func isTrue(b *bool) bool { return b != nil && *b }

var greylisting = &feature{"greylist: doubt", func(l *policy.Level) *bool {
	if l.Greylist.Mode == "" {
		return nil
	}
	return new(l.Greylist.Mode != policy.GreylistOff)
}}

// leakCheck returns a feature of outgoing mail that a number above 0 turns on.
func leakCheck(key string, get func(*policy.OutgoingLevel) *int) *feature {
	return &feature{"outgoing.leak." + key, func(l *policy.Level) *bool {
		if l.Outgoing == nil || get(l.Outgoing) == nil {
			return nil
		}
		return new(isPositive(get(l.Outgoing)))
	}}
}

// features has what a level must turn on before a rule finds anything.
var features = map[string]*feature{
	"greylist.new":    greylisting,
	"greylist.passed": greylisting,
	"leak.card":       leakCheck("cards", func(o *policy.OutgoingLevel) *int { return o.LeakCards }),
	"leak.iban":       leakCheck("ibans", func(o *policy.OutgoingLevel) *int { return o.LeakIBANs }),
	"leak.word": leakCheck("words", func(o *policy.OutgoingLevel) *int {
		if len(o.LeakWords) == 0 {
			return nil
		}
		return new(len(o.LeakWords))
	}),
}

// uses reports whether a feature is on for any of the level's recipients.
func (l *level) uses(f *feature) bool {
	return isTrue(inherit(l.own, l.above, f.read)) || l.isOnBelow(f, l.widen())
}

// widen returns an owner below which are all levels that share recipients with this one. Groups and patterns cut
// across domains.
func (l *level) widen() string {
	if tenant, _, isGroup := policy.ParseGroupOwner(l.owner); isGroup {
		return policy.TenantOwner + tenant
	}
	if policy.IsPattern(l.owner) {
		return policy.Everybody
	}
	tenant := policy.TenantOwner + l.Policy.TenantOf(l.owner)
	own, _ := l.Policy.Own(tenant)
	if _, isMailbox := l.mailbox(); l.hasDomain() && !isMailbox && len(cmp.Or(own, unset).Groups) > 0 {
		return tenant
	}
	return l.owner
}

// isOnBelow reports whether an owner, or any level below it, turns a feature on.
func (r *Review) isOnBelow(f *feature, owner string) bool {
	if r.switchedOn[f.setting] == nil {
		r.switchedOn[f.setting] = map[string]bool{}
		for name := range r.Policy.Owners() {
			if own, _ := r.Policy.Own(name); own != nil && f.isOn(own) {
				for _, above := range r.listLevelsOf(name) {
					r.switchedOn[f.setting][above] = true
				}
			}
		}
	}
	return r.switchedOn[f.setting][owner]
}

// checkGreylist lists settings for greylisting where no mail is greylisted.
func (l *level) checkGreylist() {
	var keys []string
	if l.own.Greylist.Delay != 0 {
		keys = append(keys, "greylist.delay")
	}
	if isPositive(l.own.Thresholds.Greylist) && (l.owner != policy.Everybody || l.isWritten("thresholds.greylist")) { // else it is the default
		keys = append(keys, "thresholds.greylist")
	}
	for _, key := range keys {
		if !l.uses(greylisting) {
			s := l.add(key, "has no effect without %s", greylisting.setting)
			s.IsWarning, s.IsIdle = !l.isOnBelow(greylisting, policy.Everybody), !l.MayLackChanges
		}
	}
}

// isChangedBelow reports whether a more specific level gives a rule an action, or turns it on.
func (l *level) isChangedBelow(d direction, rule string) bool {
	return l.isOnBelow(&feature{d.prefix + rule, func(at *policy.Level) *bool {
		set := d.of(at).Rules[rule]
		return new(set.Action != nil || set.Off != nil && !*set.Off)
	}}, l.widen())
}

// checkLists lists entries whose rule is off. They may still count: custom rules read the lists, and one list outranks another.
func (l *level) checkLists() {
	d, main := direction{own: l.own, above: l.above}, ""
	if _, isMailbox := l.mailbox(); l.hasDomain() && !isMailbox {
		main = l.Policy.MainDomain(l.owner)
	}
	for _, list := range []struct {
		key, rule string
		isSet     bool
	}{
		{"allow", policy.RuleAllow, l.own.Allow != nil || l.own.AllowFirst != nil},
		{"block", policy.RuleBlock, l.own.Block != nil || l.own.BlockFirst != nil},
		{"banned.words", "banned.word", len(l.own.Banned.Words) > 0},
		{"banned.links", "banned.link", len(l.own.Banned.Links) > 0},
		{"protected_names", "protected.name", len(l.own.ProtectedNames) > 0},
		{"attachments", "attachment.banned", l.own.Attachments != nil && l.owner != policy.Everybody}, // which always has a list
	} {
		if list.isSet && d.isOff(list.rule) && !l.isChangedBelow(d, list.rule) {
			l.add(list.key, "its rule is off; write rules: {%s: {off: false}}", list.rule)
		}
		if list.isSet && main != "" {
			l.add(list.key, "joined addresses have the lists of the main domain; write these entries for %s", main)
		}
	}
}
