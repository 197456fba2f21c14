package console

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"sluice/internal/mail/mailaddr"
	"sluice/internal/tenant/factor"
	"sluice/internal/tenant/routing"
	"sluice/policy"
	"sluice/settings"
)

// maxServers is that of package settings. Here it keeps more from being tested.
const maxServers = 20

// checkDigest keeps a digest in its tenant, because the links in it act for the mailbox.
func (c *changeGate) checkDigest(a *attempt) error {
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
	theirs, _ := c.setup.tenantOf(a.Owner)
	to, err := c.rights.mailbox(d.To)
	if tenant, ours := c.setup.tenantOf(to); err != nil || !ours || tenant != theirs {
		return badInput("digest.to", "Digests are sent only to mailboxes here, as their links release mail.")
	}
	return nil
}

// checkAlias allows aliases only in the owner's own domains. And since whoever gets the mail of an
// address has its roles, only somebody who could give these roles away may change where it leads.
func (c *changeGate) checkAlias(a *attempt) error {
	field := "aliases." + a.Name
	alias, err := mailaddr.Normal(a.Name)
	if err != nil || a.Value != "" && !slices.Contains(c.setup.levels(alias), a.Owner) {
		return badInput(field, "This address is not in the domains of these settings.")
	}
	to, _ := mailaddr.Normal(a.Value)
	if a.Value != "" && to != "" && c.rights.aliasesOf(a.Owner)[alias] == to {
		return nil // the form sends all aliases again
	}
	moved := c.rights.holderOfAll(c.rights.withoutForeign(append([]string{alias}, c.setup.resolver.AliasesThrough(alias)...), alias))
	switch {
	case !a.who.covers(moved):
		return lackOfRights(field, "This address has more rights than you. Only an operator can change where its mail goes.")
	case moved.highest() != nobody && !c.rights.may(a.who, a.Owner, peopleRight):
		return lackOfRights(field, "This address belongs to an admin or the helpdesk. Only those who may appoint them can change where its mail goes.")
	}
	return nil
}

// checkServers tests the servers that are not yet in use.
func (c *changeGate) checkServers(a *attempt) error {
	return c.tryServers(c.withPlannedTLS(a), a.who, a.Owner, strings.Fields(a.Value), c.setup.inForce(a.Owner).Servers)
}

// tryServers tests all servers except the known ones. Private addresses are for operators.
func (c *changeGate) tryServers(ctx context.Context, p *person, owner string, servers, known []string) error {
	if len(servers) > maxServers {
		return badInput("servers", fmt.Sprintf("At most %d servers.", maxServers))
	}
	for _, s := range servers {
		if slices.Contains(known, s) {
			continue
		}
		if err := c.setup.testServer(ctx, owner, s, p.all); err != nil {
			return badInput("servers", s+": "+plain(err.Error()))
		}
	}
	return nil
}

// withPlannedTLS returns the context in which an attempt's servers are tested.
func (c *changeGate) withPlannedTLS(a *attempt) context.Context {
	mode, ok := a.findWith(routing.TLS)
	if !ok {
		mode = c.setup.findTLS(a.Owner)
	}
	return routing.WithTLS(a.ctx, mode)
}

// checkTLS tests the servers that stay in use with a new mode, as a wrong one would stop all their mail. checkServers
// tests the others.
func (c *changeGate) checkTLS(a *attempt) error {
	if _, known := routing.Modes[a.Value]; !known || a.Value == c.setup.findTLS(a.Owner) {
		return nil // the Book refuses an unknown word
	}
	servers := c.setup.inForce(a.Owner).Servers
	if next, ok := a.findWith(settings.Servers); ok && next != "" {
		servers = slices.DeleteFunc(strings.Fields(next), func(s string) bool { return !slices.Contains(servers, s) })
	} else if name, is := strings.CutPrefix(a.Owner, policy.TenantOwner); is && len(servers) == 0 && len(c.setup.tenant(name).Domains) > 0 {
		servers = c.setup.inForce(c.setup.tenant(name).Domains[0]).Servers
	}
	return c.tryServers(c.withPlannedTLS(a), a.who, a.Owner, servers, nil)
}

// checkRelease lets those take a release back who may delete the message.
func (c *changeGate) checkRelease(a *attempt) error {
	switch {
	case a.Value == "":
		return c.checkDelete(a)
	case !c.rights.may(a.who, a.Owner, releaseRight):
		return errForbidden
	}
	return nil
}

// checkDelete lets the helpdesk delete a message only by blocking its sender.
func (c *changeGate) checkDelete(a *attempt) error {
	blocks := func(b settings.Change) bool { return b.Owner == a.Owner && b.Kind == settings.Block && b.Value != "" }
	if !c.rights.mayDelete(a.who, a.Owner) && !slices.ContainsFunc(a.with, blocks) {
		return errForbidden
	}
	return nil
}

// checkResume lets only admins end a suspension: the suspended user may be the thief.
func (c *changeGate) checkResume(a *attempt) error {
	if !c.rights.mayResume(a.who, a.Owner) {
		return errNotFound
	}
	return nil
}

func (c *changeGate) checkSummary(a *attempt) error {
	if c.rights.over(a.who, a.Owner) < admin {
		return errForbidden
	}
	return nil
}

func (c *changeGate) checkAppeal(a *attempt) error {
	if c.rights.over(a.who, a.Owner) < helpdesk {
		return errForbidden
	}
	return nil
}

// checkSecondFactor guards the setting. Nobody may lock himself out by it.
func (c *changeGate) checkSecondFactor(a *attempt) error {
	switch session := a.who.session; {
	case a.Owner == policy.Everybody && !a.who.all:
		return lackOfRights(factor.Setting, "This also holds for operators, so only they can change it.")
	case a.Value != factor.Required:
	case c.site.Factors() == nil:
		return conflict(factor.Setting, "A second factor needs a store.")
	case session.Mailbox != "" && session.way() != byHost && (!a.who.all || a.Owner == policy.Everybody):
		if own, _ := c.site.Factors().Find(session.Mailbox); own == nil {
			return conflict(factor.Setting, "Set up your own second factor first, or this would lock you out.")
		}
	}
	return nil
}

// checkMailboxes returns nil if somebody may carry out a plan. Whoever gets the mail of a mailbox has the roles
// of all its addresses, so moving an address that has a role is like giving that role.
func (c *changeGate) checkMailboxes(a *attempt) error {
	if a.list == nil {
		return errForbidden
	}
	p, owner, plan := a.who, a.Owner, a.list.plan
	appoints, reserved := c.rights.may(p, owner, peopleRight), c.rights.ReservedIn(plan.Tenant)
	refuse := func(address string) error {
		return &failure{Status: http.StatusForbidden, Field: address, Text: "This would change who is admin or helpdesk, which you may not do."}
	}
	if len(plan.Appointed) > 0 && !appoints {
		return refuse(plan.Appointed[0])
	}
	for _, e := range plan.Effects {
		moves := e.Before.Of != e.After.Of
		switch {
		case moves && e.After.Of != "" && reserved(e.Address):
			return lackOfRights(e.Address, "This address has rights beyond these domains, so it can only be a mailbox of its own.")
		case appoints:
		case e.Before.Role != e.After.Role, moves && c.rights.holderAt(e.Address).tenants[plan.Tenant] != nobody:
			return refuse(e.Address)
		}
	}
	if plan.TooMany && !a.list.force {
		return conflict("force", fmt.Sprintf(`This would drop %d mailboxes or addresses, so nothing was changed. If you mean it, add "force": true.`, plan.Dropped))
	}
	return nil
}
