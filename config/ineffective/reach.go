package ineffective

import (
	"reflect"
	"slices"
	"strings"

	"sluice/policy"
)

// checkReach lists settings that apply to no recipient. A whole level is never idle: it may still name a contact, or apply
// to outgoing mail.
func (l *level) checkReach() {
	m, isMailbox := l.mailbox()
	if d := l.own.Digest; d != nil && d.To != "" && !isMailbox {
		l.add("digest.to", "only a mailbox can have it; write it under mailboxes").IsIdle = true
	}
	tenant, isTenant := strings.CutPrefix(l.owner, policy.TenantOwner)
	domain := policy.DomainOf(l.owner)
	switch {
	case isMailbox && HasStar(l.owner):
		l.add("", StarInAddress+"; settings of a whole domain belong under domain_settings").IsWarning = strings.Contains(l.prefix, "[*@")
	case isMailbox && l.Policy.Person(m) != m:
		l.add("", "an alias has the settings of its mailbox; write them for %s", l.Policy.Person(m).AppendAddress(nil))
	case l.written == nil: // the API may add its domain next, or has removed it on purpose
	case isTenant && tenant != "" && len(l.Policy.DomainsOf(tenant)) == 0 && !reflect.ValueOf(l.own).Elem().IsZero():
		l.add("", "the tenant has no domain; give it domains, or name it as a route's tenant")
	case l.hasDomain() && !policy.IsPattern(domain) && !l.MayLackChanges && l.Policy.Route(domain) == nil:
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
			l.add(key, "every sender can reach postmaster and a contact address; to stop mail there, write a custom rule with an action")
		}
	}
}

func isPositive[T int | float64](n *T) bool { return n != nil && *n > 0 }

// checkMembers lists the members of a group who do not get its settings.
func (l *level) checkMembers() {
	tenant, name, isGroup := policy.ParseGroupOwner(l.owner)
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
