package ineffective

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"sluice/internal/tenant/group"
	"sluice/policy"
)

// checkReach lists settings that apply to no recipient.
func (l *level) checkReach() {
	m, isMailbox := l.mailbox()
	if d := l.own.Digest; d != nil && d.To != "" && !isMailbox {
		l.add("digest.to", "only a mailbox can have it; write it under mailboxes")
	}
	tenant, isTenant := strings.CutPrefix(l.owner, policy.TenantOwner)
	domain := policy.DomainOf(l.owner)
	switch {
	case l.written == nil: // the console offers only owners that exist, or are about to
	case isTenant && tenant != "" && len(l.Policy.DomainsOf(tenant)) == 0 && !reflect.ValueOf(l.own).Elem().IsZero():
		l.add("", "the tenant has no domain; give it domains, or name it as a route's tenant")
	case isMailbox && HasStar(l.owner):
		l.add("", StarInAddress+"; settings of a whole domain belong under domain_settings").IsWarning = m.Local == "*"
	case isMailbox && l.Policy.Person(m) != m:
		l.add("", "an alias has the settings of its mailbox; write them for %s", l.Policy.Person(m).AppendAddress(nil))
	case l.hasDomain() && !policy.IsPattern(domain) && !l.MayLackDomains && l.Policy.Route(domain) == nil:
		l.add("", "no route takes mail for %s; add it to a route's domains", domain)
	}
	if isMailbox && l.Policy.Scope(m).Postmaster() {
		l.checkPostmaster()
	}
}

// checkPostmaster lists the settings that would keep mail from an address that every sender must reach.
func (l *level) checkPostmaster() {
	t := l.own.Thresholds
	for key, isSet := range map[string]bool{
		"thresholds":  slices.ContainsFunc([]*float64{t.Tag, t.Quarantine, t.Reject, t.Greylist}, isPositive),
		"sensitivity": l.own.Sensitivity != "",
		"greylist":    greylisting.isOn(l.own),
		"block":       l.own.Block != nil,
	} {
		if isSet {
			l.add(key, "every sender can reach postmaster and a contact address; name another contact, or write a custom rule with an action")
		}
	}
}

func isPositive[T int | float64](n *T) bool { return n != nil && *n > 0 }

// checkMembers lists the members of a group who do not get its settings.
func (l *level) checkMembers() {
	tenant, name, isGroup := group.ParseOwner(l.owner)
	if !isGroup {
		return
	}
	parent, _ := l.Policy.Own(policy.TenantOwner + tenant)
	g := &parent.Groups[slices.IndexFunc(parent.Groups, func(g policy.Group) bool { return g.Name == name })]
	for _, text := range g.Members {
		m, _ := policy.ParseMailbox(text) // policy has checked it
		levels := l.Policy.LevelsOf(text)
		switch to, isAlias := l.Policy.Alias(m); {
		case isAlias:
			l.add("members", "%s is an alias, which is in the group of its mailbox; name %s", text, to.AppendAddress(nil)).IsWarning = true
		case HasStar(text):
			l.add("members", "%s: "+StarInAddress+"; name each member, or use domain_settings", text)
		case !slices.Contains(levels, l.owner):
			l.add("members", "%s is in %s, and only the first group counts; name it in one", text, levels[len(levels)-2])
		}
	}
}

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
	if tenant, _, isGroup := group.ParseOwner(l.owner); isGroup {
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
	if r.switchedOn == nil {
		r.switchedOn = map[*feature]map[string]bool{}
	}
	if r.switchedOn[f] == nil {
		r.switchedOn[f] = map[string]bool{}
		for name := range r.Policy.Owners() {
			if own, _ := r.Policy.Own(name); own != nil && f.isOn(own) {
				for _, above := range r.Policy.LevelsOf(name) {
					r.switchedOn[f][above] = true
				}
			}
		}
	}
	return r.switchedOn[f][owner]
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
			l.add(key, "has no effect without %s", greylisting.setting).IsWarning = !l.isOnBelow(greylisting, policy.Everybody)
		}
	}
}
