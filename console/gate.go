package console

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"sluice/internal/parse/banlist"
	"sluice/internal/tenant/audit"
	"sluice/internal/tenant/factor"
	"sluice/internal/tenant/mailboxes"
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
// to show, or to refuse before they parse. Second factors alone have their own rules: see saveAuthenticator.

// A changeGate is the only way to change the Book.
type changeGate struct {
	*needs
	setup   *setup
	rights  *rights
	log     *logs
	fieldOf func(settings.Change) string // see newCore
}

// judgedBy returns a gate that asks r.
func (c *changeGate) judgedBy(r *rights) *changeGate {
	with := *c
	with.setup, with.rights = r.setup, r
	return &with
}

// A guard says who may make one kind of change.
type guard struct {
	// mailbox, domain and tenant are the rights that it takes for each type of owner; "": nobody may.
	mailbox, domain, tenant right
	// check returns an error if the person may not set this name to this value. Nil: he may set all.
	check func(*changeGate, *attempt) error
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
	ruleset.Rule:          {mailbox: rulesRight, domain: rulesRight, tenant: rulesRight, check: (*changeGate).checkRule},
	ruleset.Exception:     {mailbox: rulesRight, domain: rulesRight, tenant: rulesRight, check: (*changeGate).checkEntry},
	ruleset.ProtectedName: {mailbox: settingsRight, domain: settingsRight, tenant: settingsRight, check: (*changeGate).checkEntry},
	settings.Threshold:    {mailbox: settingsRight, domain: settingsRight, tenant: settingsRight},
	settings.SubjectMark:  {mailbox: settingsRight, domain: settingsRight, tenant: settingsRight},
	settings.Sensitivity:  {mailbox: sensitivityRight},
	settings.Digest:       {mailbox: digestRight, domain: settingsRight, tenant: settingsRight, check: (*changeGate).checkDigest},
	settings.Language:     {mailbox: digestRight, domain: settingsRight, tenant: settingsRight},
	settings.Brand:        {tenant: settingsRight},
	settings.OIDC:         {tenant: operatorsRight, final: true},
	settings.Alias:        {domain: aliasesRight, tenant: aliasesRight, check: (*changeGate).checkAlias},
	settings.Servers:      {domain: serversRight, tenant: serversRight, check: (*changeGate).checkServers},
	routing.TLS:           {domain: serversRight, tenant: serversRight, check: (*changeGate).checkTLS},
	routing.Domain:        {tenant: domainsRight, check: (*changeGate).checkRouted},
	settings.Admin:        {tenant: peopleRight},
	settings.Helpdesk:     {tenant: peopleRight},
	factor.Setting:        {tenant: peopleRight, check: (*changeGate).checkSecondFactor},
	factor.Kind:           {final: true}, // see saveAuthenticator
	settings.Tenant:       {tenant: operatorsRight, check: (*changeGate).checkTenant, final: true},
	settings.Domain:       {tenant: domainsRight, check: (*changeGate).checkDomain, final: true},
	settings.Key:          {mailbox: settingsRight, domain: settingsRight, tenant: settingsRight, check: (*changeGate).checkKey},
	settings.Spool:        {tenant: operatorsRight, check: (*changeGate).checkKey},
	settings.Token:        {tenant: peopleRight, final: true},
	settings.Client:       {tenant: outgoingRight, check: (*changeGate).checkClient, final: true},
	settings.DKIM:         {domain: outgoingRight, tenant: outgoingRight, final: true},
	settings.Mailboxes:    {tenant: mailboxesRight, check: (*changeGate).checkMailboxes, final: true, access: true},
	settings.Recipients:   {tenant: mailboxesRight},
	settings.LDAP:         {tenant: operatorsRight, final: true},
	settings.Ask:          {mailbox: everybodysRight, final: true},
	settings.Release:      {mailbox: everybodysRight, final: true, check: (*changeGate).checkRelease},
	settings.Delete:       {mailbox: everybodysRight, final: true, check: (*changeGate).checkDelete},
	settings.Read:         accessGuard,
	settings.Search:       accessGuard,
	settings.Download:     accessGuard,
	settings.Restore:      accessGuard,
	settings.Erase:        accessGuard,
	settings.SignIn:       accessGuard,
	tenure.PassedOn:       accessGuard,
	lesson.Change:         {tenant: listsRight, final: true, access: true},
	settings.Resume:       {tenant: everybodysRight, check: (*changeGate).checkResume, final: true, access: true},

	backend.ProtectionKind: {tenant: operatorsRight},
	backend.ForwardingKind: {tenant: operatorsRight},
	backend.SummaryKind:    {tenant: everybodysRight, check: (*changeGate).checkSummary},
	backend.ChecklistKind:  {tenant: operatorsRight},
	backend.LLMKind:        {tenant: settingsRight},
	backend.RejectionKind:  {tenant: operatorsRight, final: true, access: true},
	backend.AppealKind:     {domain: everybodysRight, check: (*changeGate).checkAppeal},
}

// An attempt is one change that somebody wants to save.
type attempt struct {
	settings.Change
	ctx  context.Context
	who  *person
	with []settings.Change // all that are saved together
	list *listEdit         // what a change of the kind Mailboxes stands for
}

// findWith returns the value of the change of a kind that is saved with a, for the same owner.
func (a *attempt) findWith(kind string) (value string, ok bool) {
	i := slices.IndexFunc(a.with, func(c settings.Change) bool { return c.Owner == a.Owner && c.Kind == kind })
	if i < 0 {
		return "", false
	}
	return a.with[i].Value, true
}

// save stores changes with the visitor as their author, if he may make all of them.
func (c *changeGate) save(q *call, changes []settings.Change) error {
	return c.saveEdit(q, changes, nil)
}

// saveEdit is save. With a list, the only change is one of the kind Mailboxes, or PassedOn for answers, and the
// list's plan is stored in its place.
func (c *changeGate) saveEdit(q *call, changes []settings.Change, list *listEdit) error {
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
func (c *changeGate) savePermitted(q *call, changes []settings.Change, list *listEdit) (err error) {
	var saved []audit.Change
	if ctx := audit.Collect(settings.WithOperator(q.Context(), q.who.all), &saved); list != nil {
		err = c.lists.PutMailboxes(ctx, q.who.name, list.plan)
	} else {
		err = c.conf.Book.Put(ctx, q.who.name, changes...)
	}
	if wrong, ok := errors.AsType[*settings.Invalid](err); ok {
		return badInput(c.fieldOf(changes[wrong.Change]), tracking.Sentence(wrong.Reason))
	}
	if taken, ok := errors.AsType[*settings.Conflict](err); ok {
		return conflict(c.fieldOf(changes[taken.Change]), taken.Reason+".")
	}
	switch {
	case errors.Is(err, settings.ErrNotSaved):
		return errNotSaved
	case err != nil:
		c.conf.Log.Error("console request failed", "class", classOf(err))
		return errOursNotSaved
	}
	c.setup.resolver.Refresh()
	if list != nil {
		saved = list.plan.ListChanges()
	}
	c.log.logChanges(q, saved)
	return nil
}

// permitAll returns changes as they are saved, if the visitor may make all of them.
func (c *changeGate) permitAll(q *call, changes []settings.Change, list *listEdit) ([]settings.Change, error) {
	c, changes = c.judgedBy(c.rights.withMemo()), slices.Clone(changes)
	for i := range changes {
		changes[i].Owner = c.rights.ownerFor(changes[i].Kind, changes[i].Owner)
	}
	if err := c.permitProvision(q, changes); err != nil {
		c.log.logRefusal(q, changes[slices.IndexFunc(changes, provisions)], err)
		return nil, err
	}
	planned := c.judgedBy(c.rights.withPlan(changes))
	for _, change := range changes {
		if provisions(change) {
			continue
		}
		if err := planned.permit(&attempt{change, q.Context(), q.who, changes, list}); err != nil {
			c.log.logRefusal(q, change, err)
			return nil, err
		}
	}
	return changes, c.checkProvidedPods(q.Context(), changes)
}

// permit returns nil if somebody may make a change, and otherwise what to tell him.
func (c *changeGate) permit(a *attempt) error {
	switch {
	case c.rights.over(a.who, a.Owner) == nobody:
		return errNotFound
	case !c.rights.maySet(a.who, a.Owner, guardedAs(a.Change)):
		return errForbidden
	case guards[a.Kind].check == nil:
		return nil
	}
	return guards[a.Kind].check(c, a)
}

// guardedAs returns the kind whose rights a change takes. File types are a key, but go with rules.
func guardedAs(change settings.Change) string {
	if change.Kind == settings.Key && change.Name == ruleset.FileTypesKey {
		return ruleset.Rule
	}
	return change.Kind
}

// isGuarded reports whether there are rights for a kind of change. All others are refused.
func isGuarded(kind string) bool {
	_, is := guards[kind]
	return is
}

// isFinal reports whether changes of a kind cannot be undone. The console never gets a secret's earlier value.
func isFinal(kind string) bool { return guards[kind].final || settings.IsSecret(kind) }

// isAccess reports whether records of a kind say that somebody has been at a mailbox's mail.
func isAccess(kind string) bool { return guards[kind].access }

// saveAuthenticator stores the second factor of a mailbox; "" removes it. The caller has checked the visitor's rights:
// permit cannot, as staff may be at foreign domains, and a session that enrols may have no role yet.
func (c *changeGate) saveAuthenticator(q *call, mailbox, text string) error {
	return c.savePermitted(q, []settings.Change{{Owner: mailbox, Kind: factor.Kind, Value: text}}, nil)
}

// A listEdit is a change of a list of mailboxes.
type listEdit struct {
	plan  *mailboxes.Plan
	force bool // it may drop too many
}

// A listChange says what a request has done to a list, in addresses.
type listChange struct {
	Added   int `json:"added"`
	Changed int `json:"changed"`
	Removed int `json:"removed"`
}

func (l listChange) String() string {
	return fmt.Sprintf("Addresses added: %d, changed: %d, removed: %d.", l.Added, l.Changed, l.Removed)
}

// applyPlan saves a plan, and returns what it has changed.
func (c *changeGate) applyPlan(q *call, plan *mailboxes.Plan, force bool) (*listChange, error) {
	change := settings.Change{Owner: policy.TenantOwner + plan.Tenant, Kind: settings.Mailboxes}
	plan.Roles = c.site.Roles()
	if err := c.saveEdit(q, []settings.Change{change}, &listEdit{plan, force}); err != nil {
		return nil, err
	}
	var done listChange
	done.Added, done.Changed, done.Removed = plan.Counts()
	return &done, nil
}
