package settings

import (
	"encoding/json"
	"fmt"
	"math"
	"strings"

	"sluice/console/internal/web"
	"sluice/internal/tenant/mailboxes"
	"sluice/policy"
	"sluice/settings"
)

// SaveAsked saves the changes for the settings that a request names. It warns of what the new values do not show: who
// still has a role, what has gone with a domain, and which aliases a program has removed.
func (c *Pages) SaveAsked(q *web.Call, owner string, in map[string]json.RawMessage, changes []settings.Change) error {
	removals := c.describeRemovals(owner, changes) // afterwards there is nothing left to count
	if q.JSON && in["aliases"] != nil {            // a form shows all aliases
		removals = append(removals, c.describeRemovedAliases(owner, changes)...)
	}
	if err := c.gate.Save(q, changes); err != nil {
		return err
	}
	q.Once.Warnings = append(q.Once.Warnings, removals...)
	if in["admins"] == nil && in["helpdesk"] == nil {
		return nil
	}
	for _, role := range []string{mailboxes.Admin, mailboxes.Helpdesk} {
		if people := c.findListedStaff(owner, role); len(people) > 0 {
			text := fmt.Sprintf("The list of mailboxes also gives the role %s: %s. To end such a role, change it in that list, or in its LDAP directory.", role, strings.Join(people, ", "))
			q.Once.Warnings = append(q.Once.Warnings, text)
		}
	}
	return nil
}

// findListedStaff returns the mailboxes to which a tenant's list gives a role. They are no part of the settings admins
// and helpdesk: sending those back would make the role outlast the list.
func (c *Pages) findListedStaff(owner, role string) (people []string) {
	tenant, isTenant := strings.CutPrefix(owner, policy.TenantOwner)
	if index := c.setup.MailboxIndex(); !isTenant || index == nil || !index.HasRoles(tenant) {
		return nil
	}
	found, _ := c.setup.MailboxesOf(tenant).Page("", role, math.MaxInt)
	for _, m := range found {
		if m.Role == role { // the search also finds the word in an address
			people = append(people, m.Address)
		}
	}
	return people
}

// describeRemovals returns a warning for each domain that some changes take from a tenant.
func (c *Pages) describeRemovals(owner string, changes []settings.Change) (warnings []string) {
	tenant := strings.TrimPrefix(owner, policy.TenantOwner)
	var listed map[string]int
	for _, change := range changes {
		if change.Kind != settings.Domain || change.Value != "" {
			continue
		}
		if listed == nil && c.setup.MailboxIndex() != nil {
			listed = c.setup.MailboxesOf(tenant).CountByDomain()
		}
		warnings = append(warnings, describeRemoval(change.Owner, listed[change.Owner], c.setup.Names(change.Owner, settings.DKIM)))
	}
	return warnings
}

// describeRemovedAliases returns a warning if some changes remove aliases of an owner. Those of the file stay.
func (c *Pages) describeRemovedAliases(owner string, changes []settings.Change) []string {
	before, inFile := c.setup.Changed(owner).Aliases, c.Site.File(owner).Aliases
	var removed []string
	for _, change := range changes {
		isUnset := change.Kind == settings.Alias && change.Value == "" && before[change.Name] != ""
		if isUnset && inFile[change.Name] == "" {
			removed = append(removed, change.Name)
		}
	}
	if len(removed) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("The setting aliases replaces all aliases, so this removes %d of %d: %s. "+
		"To add an alias and keep the others, use POST /settings/%s/aliases.", len(removed), len(before), web.NameFirst(removed), owner)}
}

// describeRemoval says what goes with a domain that has so many listed addresses, and DKIM keys with these selectors.
func describeRemoval(domain string, addresses int, selectors []string) string {
	text := domain + " is removed, as the list of domains lacks it. With it went "
	if addresses > 0 {
		text += fmt.Sprintf("its addresses in the list of mailboxes (%d), ", addresses)
	}
	if len(selectors) > 0 {
		text += "its DKIM keys (" + strings.Join(selectors, ", ") + "), "
	}
	return text + "all allow and block lists, settings and aliases of the domain and its mailboxes, the aliases that led there, " +
		"and the roles of its addresses. Adding the domain again brings back only what the configuration file has."
}
