package console

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"sluice/internal/mail/mailaddr"
	"sluice/internal/parse/banlist"
	"sluice/internal/tenant/audit"
	"sluice/internal/tenant/factor"
	"sluice/internal/tenant/group"
	"sluice/internal/tenant/oidc"
	"sluice/internal/tenant/routing"
	"sluice/internal/tenant/ruleset"
	"sluice/internal/tenant/tenure"
	"sluice/internal/ui/backend"
	"sluice/internal/ui/lesson"
	"sluice/policy"
	"sluice/settings"
	"sluice/tracking"
)

// Every change passes saveEdit, which asks permit about it, whether it comes from a form, from JSON,
// from Undo, from a remedy or from a link in a digest. Handlers ask maySet only to know which buttons
// to show, or to refuse before they parse. Second factors alone have their own rules, in factor_rights.go.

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
)

// A guard says who may make one kind of change.
type guard struct {
	// mailbox, domain and tenant are the rights that it takes for each type of owner; "": nobody may.
	mailbox, domain, tenant right
	// check returns an error if the person may not set this name to this value. Nil: he may set all.
	check func(*Console, *attempt) error
	// final is true if Undo does not apply: the change decides about a message, or removes other records.
	final bool
	// access is true for a record that somebody has been at a mailbox's mail. No request can name such
	// a kind: handlers save it for what they have allowed.
	access bool
}

// accessGuard is the guard of all records of access.
var accessGuard = guard{mailbox: everybodysRight, tenant: everybodysRight, final: true, access: true}

// guards has a row for each kind of change. Other kinds are refused, even to operators.
var guards = map[string]guard{
	settings.Allow:        {mailbox: listsRight, domain: listsRight, tenant: listsRight},
	settings.Block:        {mailbox: listsRight, domain: listsRight, tenant: listsRight},
	banlist.Setting:       {mailbox: bannedRight, domain: bannedRight, tenant: bannedRight},
	ruleset.Rule:          {mailbox: rulesRight, domain: rulesRight, tenant: rulesRight, check: (*Console).checkRule},
	ruleset.Exception:     {mailbox: rulesRight, domain: rulesRight, tenant: rulesRight, check: (*Console).checkEntry},
	ruleset.ProtectedName: {mailbox: settingsRight, domain: settingsRight, tenant: settingsRight, check: (*Console).checkEntry},
	settings.Threshold:    {mailbox: settingsRight, domain: settingsRight, tenant: settingsRight},
	settings.SubjectMark:  {mailbox: settingsRight, domain: settingsRight, tenant: settingsRight},
	settings.Sensitivity:  {mailbox: sensitivityRight},
	settings.Digest:       {mailbox: digestRight, domain: settingsRight, tenant: settingsRight, check: (*Console).checkDigest},
	settings.Language:     {mailbox: digestRight, domain: settingsRight, tenant: settingsRight},
	settings.Brand:        {tenant: settingsRight},
	settings.OIDC:         {tenant: operatorsRight, final: true},
	settings.Alias:        {domain: aliasesRight, tenant: aliasesRight, check: (*Console).checkAlias},
	settings.Servers:      {domain: serversRight, tenant: serversRight, check: (*Console).checkServers},
	routing.TLS:           {domain: serversRight, tenant: serversRight, check: (*Console).checkTLS},
	routing.Domain:        {tenant: domainsRight, check: (*Console).checkRouted},
	settings.Admin:        {tenant: peopleRight},
	settings.Helpdesk:     {tenant: peopleRight},
	factor.Setting:        {tenant: peopleRight, check: (*Console).checkSecondFactor},
	factor.Kind:           {final: true}, // see saveAuthenticator
	settings.Tenant:       {tenant: operatorsRight, check: (*Console).checkTenant, final: true},
	settings.Domain:       {tenant: domainsRight, check: (*Console).checkDomain, final: true},
	settings.Key:          {mailbox: settingsRight, domain: settingsRight, tenant: settingsRight, check: (*Console).checkKey},
	settings.Spool:        {tenant: operatorsRight, check: (*Console).checkKey},
	settings.Token:        {tenant: peopleRight, final: true},
	settings.Client:       {tenant: outgoingRight, check: (*Console).checkClient, final: true},
	settings.DKIM:         {domain: outgoingRight, tenant: outgoingRight, final: true},
	settings.Mailboxes:    {tenant: mailboxesRight, check: (*Console).checkMailboxes, final: true, access: true},
	settings.Recipients:   {tenant: mailboxesRight},
	settings.LDAP:         {tenant: operatorsRight, final: true},
	settings.Ask:          {mailbox: everybodysRight, final: true},
	settings.Release:      {mailbox: everybodysRight, final: true, check: (*Console).checkRelease},
	settings.Delete:       {mailbox: everybodysRight, final: true, check: (*Console).checkDelete},
	settings.Read:         accessGuard,
	settings.Search:       accessGuard,
	settings.Download:     accessGuard,
	settings.Restore:      accessGuard,
	settings.Erase:        accessGuard,
	settings.SignIn:       accessGuard,
	tenure.PassedOn:       accessGuard,
	lesson.Change:         {tenant: listsRight, final: true, access: true},
	settings.Resume:       {tenant: everybodysRight, check: (*Console).checkResume, final: true, access: true},

	backend.ProtectionKind: {tenant: operatorsRight},
	backend.ForwardingKind: {tenant: operatorsRight},
	backend.SummaryKind:    {tenant: everybodysRight, check: (*Console).checkSummary},
	backend.ChecklistKind:  {tenant: operatorsRight},
	backend.LLMKind:        {tenant: settingsRight},
	backend.RejectionKind:  {tenant: operatorsRight, final: true, access: true},
	backend.AppealKind:     {domain: everybodysRight, check: (*Console).checkAppeal},
}

// An attempt is one change that somebody wants to save.
type attempt struct {
	settings.Change
	ctx  context.Context
	who  *person
	with []settings.Change // all that are saved together
	list *listEdit         // what a change of the kind Mailboxes stands for
}

// save stores changes with the visitor as their author, if he may make all of them.
func (c *Console) save(q *call, changes []settings.Change) error { return c.saveEdit(q, changes, nil) }

// saveEdit is save. With a list, the only change is one of the kind Mailboxes, or PassedOn for answers, and the
// list's plan is stored in its place.
func (c *Console) saveEdit(q *call, changes []settings.Change, list *listEdit) error {
	if len(changes) == 0 {
		return nil
	}
	changes, err := c.permitAll(q, changes, list)
	if err != nil {
		return err
	}
	return c.savePermitted(q, changes, list)
}

// savePermitted is saveEdit after the check of rights.
func (c *Console) savePermitted(q *call, changes []settings.Change, list *listEdit) (err error) {
	var saved []audit.Change
	if ctx := audit.Collect(settings.WithOperator(q.Context(), q.who.all), &saved); list != nil {
		err = c.lists.PutMailboxes(ctx, q.who.name, list.plan)
	} else {
		err = c.Book.Put(ctx, q.who.name, changes...)
	}
	if wrong, ok := errors.AsType[*settings.Invalid](err); ok {
		return badInput(fieldOf(changes[wrong.Change]), tracking.Sentence(wrong.Reason))
	}
	if taken, ok := errors.AsType[*settings.Conflict](err); ok {
		return conflict(fieldOf(changes[taken.Change]), taken.Reason+".")
	}
	switch {
	case errors.Is(err, settings.ErrNotSaved):
		return errNotSaved
	case err != nil:
		c.Log.Error("console request failed", "class", classOf(err))
		return errOursNotSaved
	}
	c.resolver.Refresh()
	if list != nil {
		saved = list.plan.ListChanges()
	}
	c.logChanges(q, saved)
	return nil
}

// permitAll returns changes as they are saved, if the visitor may make all of them.
func (c *Console) permitAll(q *call, changes []settings.Change, list *listEdit) ([]settings.Change, error) {
	c, changes = c.withMemo(), slices.Clone(changes)
	for i := range changes {
		changes[i].Owner = c.ownerFor(changes[i].Kind, changes[i].Owner)
	}
	if err := c.permitProvision(q, changes); err != nil {
		c.logRefusal(q, changes[slices.IndexFunc(changes, provisions)], err)
		return nil, err
	}
	planned := c.withPlan(changes)
	for _, change := range changes {
		if provisions(change) {
			continue
		}
		if err := planned.permit(&attempt{change, q.Context(), q.who, changes, list}); err != nil {
			c.logRefusal(q, change, err)
			return nil, err
		}
	}
	return changes, c.checkProvidedPods(q.Context(), changes)
}

// maxDetours is how often an alias may lead to another by an address with a "+": 8. Such ways can
// be circles.
const maxDetours = 8

// recordOwner returns the owner whose records the Book reads and writes for an owner: for an alias,
// its mailbox. Rights for the alias say nothing about those. It returns "" if there is none.
func (c *Console) recordOwner(owner string) string {
	for range maxDetours {
		if !isMailbox(owner) {
			return owner
		}
		mailbox := c.Site.Mailbox(owner)
		if mailbox == owner {
			return owner
		}
		owner = mailbox // info+shop@ becomes info@, which may be an alias
	}
	return ""
}

// ownerFor is recordOwner for a kind of change. Access to stored mail is recorded for the mailbox under which it is
// filed, also if that address leads to another by now.
func (c *Console) ownerFor(kind, owner string) string {
	if guards[kind].access {
		return owner
	}
	return c.recordOwner(owner)
}

// permit returns nil if somebody may make a change, and otherwise what to tell him.
func (c *Console) permit(a *attempt) error {
	switch {
	case c.over(a.who, a.Owner) == nobody:
		return errNotFound
	case !c.maySet(a.who, a.Owner, guardedAs(a.Change)):
		return errForbidden
	case guards[a.Kind].check == nil:
		return nil
	}
	return guards[a.Kind].check(c, a)
}

// permitReport returns the mailbox in whose name p may report a message, or "" for an operator's own
// report. Only operators may name another mailbox than their own, as reports are counted by mailbox.
func (c *Console) permitReport(p *person, mailbox string) (by string, err error) {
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
	if by = c.recordOwner(mailbox); by == "" || !p.all && !c.owns(p, mailbox) {
		return "", errOwnReports
	}
	if !c.may(p, by, listsRight) {
		return "", errForbidden
	}
	return by, nil
}

// maySet reports whether p may make some changes of a kind for an owner.
func (c *Console) maySet(p *person, owner, kind string) bool {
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
func (c *Console) may(p *person, owner string, what right) bool {
	tenant, _ := c.tenantOf(owner)
	may, r := c.tenant(tenant).May, c.over(p, owner)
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
func (c *Console) limitTo(session pass, p *person) *person {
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
func (c *Console) over(p *person, owner string) role {
	switch tenant, ok := c.tenantOf(owner); {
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
func (c *Console) concernsOthers(p *person) bool {
	all, implied := c.site.CountTenants()
	return all > 0 && (all > implied || p.everywhere == nobody)
}

// owns reports whether an owner is the mailbox of p. Staff can have a mailbox, too.
func (c *Console) owns(p *person, owner string) bool {
	if p.mailbox == "" || !isMailbox(owner) || c.Site.Mailbox(owner) != p.mailbox || c.isBeyond(p, owner) {
		return false
	}
	return len(c.withoutForeign([]string{owner}, p.mailbox)) > 0
}

// checkDigest keeps a digest in its tenant, because the links in it act for the mailbox.
func (c *Console) checkDigest(a *attempt) error {
	var d settings.Digests
	if a.Value == "" {
		return nil
	}
	if json.Unmarshal([]byte(a.Value), &d) != nil {
		return badInput("digest", wrongType)
	}
	if d.To == "" {
		return nil
	}
	theirs, _ := c.tenantOf(a.Owner)
	to, err := c.mailbox(d.To)
	if tenant, ours := c.tenantOf(to); err != nil || !ours || tenant != theirs {
		return badInput("digest.to", "Digests are sent only to mailboxes here, as their links release mail.")
	}
	return nil
}

// checkAlias allows aliases only in the owner's own domains. And since whoever gets the mail of an
// address has its roles, only somebody who could give these roles away may change where it leads.
func (c *Console) checkAlias(a *attempt) error {
	field := "aliases." + a.Name
	alias, err := mailaddr.Normal(a.Name)
	if err != nil || a.Value != "" && !slices.Contains(c.levels(alias), a.Owner) {
		return badInput(field, "This address is not in the domains of these settings.")
	}
	to, _ := mailaddr.Normal(a.Value)
	if a.Value != "" && to != "" && c.aliasesOf(a.Owner)[alias] == to {
		return nil // the form sends all aliases again
	}
	moved := c.holderOfAll(c.withoutForeign(append([]string{alias}, c.resolver.AliasesThrough(alias)...), alias))
	switch {
	case !a.who.covers(moved):
		return lackOfRights(field, "This address has more rights than you. Only an operator can change where its mail goes.")
	case moved.highest() != nobody && !c.may(a.who, a.Owner, peopleRight):
		return lackOfRights(field, "This address belongs to an admin or the helpdesk. Only those who may appoint them can change where its mail goes.")
	}
	return nil
}

// checkServers tests the servers that are not yet in use.
func (c *Console) checkServers(a *attempt) error {
	return c.tryServers(c.withPlannedTLS(a), a.who, a.Owner, strings.Fields(a.Value), c.inForce(a.Owner).Servers)
}

// tryServers tests all servers except the known ones. Private addresses are for operators.
func (c *Console) tryServers(ctx context.Context, p *person, owner string, servers, known []string) error {
	if len(servers) > maxServers {
		return badInput("servers", fmt.Sprintf("At most %d servers.", maxServers))
	}
	for _, s := range servers {
		if slices.Contains(known, s) {
			continue
		}
		if err := c.testServer(ctx, owner, s, p.all); err != nil {
			return badInput("servers", s+": "+plain(err.Error()))
		}
	}
	return nil
}

// checkRelease lets those take a release back who may delete the message.
func (c *Console) checkRelease(a *attempt) error {
	switch {
	case a.Value == "":
		return c.checkDelete(a)
	case !c.may(a.who, a.Owner, releaseRight):
		return errForbidden
	}
	return nil
}

// checkDelete lets the helpdesk delete a message only by blocking its sender.
func (c *Console) checkDelete(a *attempt) error {
	blocks := func(b settings.Change) bool { return b.Owner == a.Owner && b.Kind == settings.Block && b.Value != "" }
	if !c.mayDelete(a.who, a.Owner) && !slices.ContainsFunc(a.with, blocks) {
		return errForbidden
	}
	return nil
}

// mayDelete reports whether p may delete a mailbox's held mail.
func (c *Console) mayDelete(p *person, rcpt string) bool {
	return c.owns(p, rcpt) || c.over(p, rcpt) > helpdesk
}

// checkResume lets only admins end a suspension: the suspended user may be the thief.
func (c *Console) checkResume(a *attempt) error {
	if !c.mayResume(a.who, a.Owner) {
		return errNotFound
	}
	return nil
}

// mayResume reports whether p may see and end the suspensions of a tenant, given as an owner.
func (c *Console) mayResume(p *person, tenant string) bool { return c.over(p, tenant) >= admin }
