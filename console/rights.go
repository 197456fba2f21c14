package console

import (
	"net/http"
	"slices"
	"strings"

	"sluice/internal/tenant/group"
	"sluice/internal/tenant/oidc"
	"sluice/policy"
	"sluice/settings"
	"sluice/tracking"
)

// rights answers who somebody is, which owners he sees, and what he may change.
type rights struct {
	*needs
	setup *setup
	memo  *memo // nil, but in the result of withMemo
}

// A right is something that the configuration can allow to users and admins. Its value is its word in
// May.
type right string

const (
	releaseRight     right = "release"
	listsRight       right = "lists"
	sensitivityRight right = "sensitivity"
	digestRight      right = "digest"
	settingsRight    right = "settings"
	aliasesRight     right = "aliases"
	peopleRight      right = "people"
	serversRight     right = "servers"
	domainsRight     right = "domains"
	mailboxesRight   right = "mailboxes"
	rulesRight       right = "rules"
	// operatorsRight is no word of May: only operators have it.
	operatorsRight right = "operate"
	// everybodysRight is no word of May: whoever sees a mailbox has it.
	everybodysRight right = "see"
	// bannedRight is no word of May: admins have it with listsRight, and nobody below them. Only admins see the entries.
	bannedRight right = "ban"
	// outgoingRight is for relay clients and DKIM keys.
	outgoingRight right = "outgoing"
)

// ownerFor is recordOwner for a kind of change. Access to stored mail is recorded for the mailbox under which it is
// filed, also if that address leads to another by now.
func (c *rights) ownerFor(kind, owner string) string {
	if isAccess(kind) {
		return owner
	}
	return c.setup.recordOwner(owner)
}

// permitReport returns the mailbox in whose name p may report a message, or "" for an operator's own
// report. Only operators may name another mailbox than their own, as reports are counted by mailbox.
func (c *rights) permitReport(p *person, mailbox string) (by string, err error) {
	switch {
	case mailbox == "" && p.all:
		return "", nil
	case mailbox == "":
		mailbox = p.mailbox
	case !isMailbox(mailbox):
		return "", badInput("mailbox", "This must be the address of a mailbox.")
	case c.over(p, mailbox) == nobody:
		return "", errNotFound
	}
	if by = c.setup.recordOwner(mailbox); by == "" || !p.all && !c.owns(p, mailbox) {
		return "", errOwnReports
	}
	if !c.may(p, by, listsRight) {
		return "", errForbidden
	}
	return by, nil
}

// maySet reports whether p may make some changes of a kind for an owner.
func (c *rights) maySet(p *person, owner, kind string) bool {
	if kind == settings.Domain && owner == policy.Everybody { // a provisioned domain has a tenant
		return false
	}
	if group.IsOwner(owner) && !group.CanHave(kind) {
		return false
	}
	g := guards[kind]
	needed := g.domain
	if isMailbox(owner) {
		needed = g.mailbox
	} else if strings.HasPrefix(owner, policy.TenantOwner) {
		needed = g.tenant
	}
	return needed != "" && c.may(p, c.ownerFor(kind, owner), needed)
}

// may reports whether p has a right for an owner.
func (c *rights) may(p *person, owner string, what right) bool {
	tenant, _ := c.setup.tenantOf(owner)
	may, r := c.setup.tenant(tenant).May, c.over(p, owner)
	users := isMailbox(owner) && slices.Contains(may.Users, string(what))
	switch {
	case r == nobody:
		return false
	case r == operator, what == everybodysRight, users && c.owns(p, owner):
		return true
	case what == bannedRight:
		return r == admin && slices.Contains(may.Admins, string(listsRight))
	case r == admin:
		return users || slices.Contains(may.Admins, string(what)) || isMailbox(owner) && what == releaseRight
	}
	return r == helpdesk && isMailbox(owner) && (what == listsRight || what == releaseRight)
}

// limitTo returns p with the rights that oidc.required and second factors leave to a session, or nil if they leave none.
// It is asked at each request, so the settings also hold for those who are signed in already.
func (c *rights) limitTo(session pass, p *person) *person {
	p.session = session
	switch by := session.way(); {
	case by == byHost:
	case by != byPortal && c.barsMail(p):
		return nil
	default:
		c.withhold(p, oidc.Required.CoversStaff)
		c.withholdForCode(p)
	}
	if p.highest() == nobody {
		return nil
	}
	return p
}

// over returns the role of p for an owner. If it is nobody, requests are answered as if the owner
// did not exist.
func (c *rights) over(p *person, owner string) role {
	switch tenant, ok := c.setup.tenantOf(owner); {
	case !ok:
		return nobody
	case owner == policy.Everybody && !p.all && c.concernsOthers(p):
		return nobody
	case p.in(tenant) != nobody:
		return p.in(tenant)
	case c.owns(p, owner):
		return user
	}
	return nobody
}

// concernsOthers reports whether the settings of the whole installation are for operators alone,
// and not for p: they hold for tenants that have admins and a may of their own, or that are not his.
func (c *rights) concernsOthers(p *person) bool {
	all, implied := c.site.CountTenants()
	return all > 0 && (all > implied || p.everywhere == nobody)
}

// owns reports whether an owner is the mailbox of p. Staff can have a mailbox, too.
func (c *rights) owns(p *person, owner string) bool {
	if p.mailbox == "" || !isMailbox(owner) || c.conf.Site.Mailbox(owner) != p.mailbox || c.isBeyond(p, owner) {
		return false
	}
	return len(c.withoutForeign([]string{owner}, p.mailbox)) > 0
}

// mayDelete reports whether p may delete a mailbox's held mail.
func (c *rights) mayDelete(p *person, rcpt string) bool {
	return c.owns(p, rcpt) || c.over(p, rcpt) > helpdesk
}

// mayResume reports whether p may see and end the suspensions of a tenant, given as an owner.
func (c *rights) mayResume(p *person, tenant string) bool { return c.over(p, tenant) >= admin }

// isOwn reports whether the mail that is filed under an address is that of p. Under an alias of his it is another's.
func (c *rights) isOwn(p *person, address string) bool {
	return c.owns(p, address) && c.conf.Site.Mailbox(address) == address
}

// ownersOf returns the owners whose mail p may see.
func (c *rights) ownersOf(p *person) []string {
	if p.seesAll() {
		return []string{policy.Everybody}
	}
	var owners []string
	for t := range c.tenantsOf(p) {
		owners = append(owners, c.setup.ownersIn(t)...)
	}
	return append(owners, p.addresses...)
}

// narrowOwners is ownersOf for the tenant that the field tenant names, if any.
func (c *rights) narrowOwners(p *person, typed string) ([]string, error) {
	if typed = strings.TrimSpace(typed); typed == "" {
		return c.ownersOf(p), nil
	}
	name := strings.TrimPrefix(typed, policy.TenantOwner)
	if _, known := c.setup.resolver.Tenant(name); !p.seesAll() && (!known || p.tenants[name] < helpdesk) {
		return nil, errNoTenant
	}
	return c.setup.ownersIn(c.setup.tenant(name)), nil
}

var errNoTenant = &failure{Status: http.StatusNotFound, Text: "There is no such tenant, or you are not its admin.", Field: "tenant"}

// reachOf returns the tenants and domains outside which p sees nothing, or nil if there is no such bound.
func (c *rights) reachOf(p *person) (owners []string) {
	if p.seesAll() {
		return nil
	}
	for name := range p.tenants {
		owners = append(owners, policy.TenantOwner+name)
	}
	if p.mailbox != "" {
		for _, address := range append(c.setup.resolver.AliasesThrough(p.mailbox), p.mailbox) {
			owners = append(owners, policy.DomainOf(address))
		}
	}
	slices.Sort(owners)
	return slices.Compact(owners)
}

// findOutcome returns the outcome of a message that the visitor may see.
func (c *rights) findOutcome(q *call, id string) (*tracking.Outcome, error) {
	switch o, pods := c.conf.Mail.Get(q.Context(), id, c.ownersOf(q.who)...); {
	case o != nil:
		return o, nil
	case slices.ContainsFunc(pods, func(p tracking.Pod) bool { return !p.OK }):
		return nil, errMaybeThere
	}
	return nil, errNotFound
}
