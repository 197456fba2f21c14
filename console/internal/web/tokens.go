package web

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"

	"sluice/config/settings"
	"sluice/config/tenant/provision"
	"sluice/policy/routing"
	"sluice/policy/tenure"
)

// Whoever has made a tenant's token may have kept it, so it works only while she is an admin there. As with a session,
// that is looked up at each request: a role can also end in the file or in a directory.

// tokenHolder returns the program that has a tenant's own token, or nil. Then the error may say why.
func (c *Sessions) tokenHolder(token string) (*Person, error) {
	store, ok := c.conf.Site.Provided()
	if !ok {
		return nil, nil
	}
	if c.conf.Site.Incomplete() { // the missing records may have the token, or say who its maker is
		return nil, ErrIncomplete
	}
	tenant, t, ok := store.FindToken(token)
	if _, exists := c.setup.Resolver.Tenant(tenant); !ok || !exists || tenant == "" {
		return nil, nil
	}
	maker, works := c.rights.findMaker(tenant, t)
	if !works {
		return nil, &Failure{Status: http.StatusUnauthorized, Text: describeEnd(t)}
	}
	p := c.appointed("token "+t.Name, roleNamed(t.Role), tenant)
	p.maker = maker
	return p, nil
}

// TokenMaker returns the mailbox with whose role the tokens of p end, or "" if they last. Those of an operator do, or
// her leaving would stop the portals of all customers.
func (p *Person) TokenMaker() string {
	if p.All {
		return ""
	}
	return cmp.Or(p.maker, p.Mailbox)
}

// findMaker reports whether a token works, and returns the mailbox that its maker has now, or "" if it lasts.
func (c *Rights) findMaker(tenant string, t provision.Token) (mailbox string, works bool) {
	// An older token does not say whether an operator has made it, and she has that role by her address alone.
	if t.IsLasting || !IsMailbox(t.MadeBy) || !t.IsBound && c.PersonAt(t.MadeBy).All {
		return "", true
	}
	// The token is hers as mail of that time is: it follows a rename, and no later holder of the address has it.
	home, _ := c.Setup.TenantOf(t.MadeBy)
	mailbox, standing := tenure.Place(c.Setup.Tenures(), t.MadeBy, tenure.Filing{Tenant: home, Time: t.MadeAt})
	isHers := standing == tenure.Owned || standing == tenure.Stray // of a foreign address nothing more is known
	maker := c.PersonAt(mailbox)
	return mailbox, isHers && maker.in(tenant) >= Admin && !c.HasLeft(maker) // the setting admins may still name a leaver
}

func describeEnd(t provision.Token) string {
	return fmt.Sprintf("The token %s has ended, as the person who made it is no longer an admin of its tenant as %s. "+
		"An admin can renew or revoke it under Settings, Advanced.", t.Name, t.MadeBy)
}

// ListTokens returns a tenant's tokens, and says which have ended.
func (c *Rights) ListTokens(tenant string) []provision.Token {
	store, ok := c.conf.Site.Provided()
	if !ok {
		return nil
	}
	all := store.Tokens(tenant)
	for i, t := range all {
		if _, works := c.findMaker(tenant, t); !works {
			all[i].Ended = describeEnd(t)
		}
	}
	return all
}

// watchTokens is called before some changes are saved. Afterwards, its result returns a warning for each token of their
// tenant that they have ended.
func (c *Gate) watchTokens(changes []settings.Change) func() []string {
	i := slices.IndexFunc(changes, mayEndRole)
	if i < 0 {
		return func() []string { return nil }
	}
	tenant, _ := c.setup.TenantOf(changes[i].Owner)
	before := c.rights.ListTokens(tenant)
	return func() (warnings []string) {
		for _, t := range c.rights.ListTokens(tenant) {
			hasWorked := func(old provision.Token) bool { return old.Name == t.Name && old.Ended == "" }
			if t.Ended != "" && slices.ContainsFunc(before, hasWorked) {
				warnings = append(warnings, t.Ended)
			}
		}
		return warnings
	}
}

func mayEndRole(c settings.Change) bool {
	return slices.Contains([]string{settings.Admin, settings.Alias, routing.AliasOf, settings.Mailboxes, tenure.PassedOn}, c.Kind) ||
		c.Kind == settings.Domain && c.Value == ""
}
