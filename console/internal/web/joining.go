package web

import (
	"fmt"
	"hash/crc32"
	"slices"

	"sluice/config/settings"
	"sluice/policy"
	"sluice/policy/routing"
)

// A joinQuestion is the page that asks before a form joins or parts addresses. It sends the same form again.
type joinQuestion struct {
	Sentences []string
	Seen      string // tells the next request that these sentences were shown
	IsImport  bool   // only then may the form be large
}

// seenJoinsField has joinQuestion.Seen.
const seenJoinsField = "seen_joins"

var errJoinsUnseen = Conflict("", "This change joins or parts addresses, and has to be confirmed.")

// checkJoins returns the warnings about the addresses that permitted changes would join or part. A form is saved only
// after a page has shown them.
func (c *Gate) checkJoins(q *Call, changes []settings.Change, list *ListEdit) (warnings []string, _ error) {
	var joins []routing.Join
	if people := c.conf.Book.People(); list != nil {
		joins = people.ForeseeListJoins(list.Plan)
	} else {
		joins = people.ForeseeJoins(changes)
	}
	for i, j := range joins {
		if j.Step == routing.Parts && c.isOthers(q.Who, changes[0].Owner, j.Address) {
			return nil, BadInput(c.fieldOf(findNaming(changes, j.Address)), "Another organisation has joined "+j.Address+
				" to another of its addresses, so it cannot get a role here. Ask its owner for the main address.")
		}
		if c.rights.Over(q.Who, j.Address) == Nobody {
			j.Mailbox = "the main address of its organisation"
		}
		if i < mostLosses {
			warnings = append(warnings, j.String())
		}
	}
	if more := len(joins) - mostLosses; more > 0 {
		warnings = append(warnings, fmt.Sprintf("Further addresses at alias domains that this concerns: %d.", more))
	}
	if q.JSON || len(joins) == 0 {
		return warnings, nil
	}
	if seen := fmt.Sprint(crc32.ChecksumIEEE(fmt.Append(nil, joins))); q.Form(seenJoinsField) != seen {
		q.PostForm.Del(seenJoinsField)
		q.question = &joinQuestion{warnings, seen, IsImport(q.Request)}
		return nil, errJoinsUnseen
	}
	return nil, nil
}

// MainDomain returns the domain of which an owner is an alias, or "" if it is no alias domain.
func (c *Setup) MainDomain(owner string) string {
	if _, err := policy.NormalDomain(owner); err != nil {
		return ""
	}
	return c.conf.Site.Adviser().Policy.MainDomain(owner)
}

// isOthers reports whether an address belongs to another tenant than an owner. Operators speak for all at the top level.
func (c *Gate) isOthers(p *Person, owner, address string) bool {
	ours, _ := c.setup.TenantOf(owner)
	theirs, _ := c.setup.TenantOf(address)
	return ours != theirs && !(p.All && owner == policy.Everybody)
}

// findNaming returns the change that names an address, or else the first.
func findNaming(changes []settings.Change, address string) settings.Change {
	return changes[max(0, slices.IndexFunc(changes, func(c settings.Change) bool { return c.Name == address }))]
}
