package mail

import (
	"slices"

	"sluice/config/settings"
	"sluice/console/internal/web"
	"sluice/tracking"
)

// listReaches returns the choices of a reach for a message, or none if the reader's entries cannot reach beyond its recipients.
func (v *view) listReaches(row *tableRow) []web.MenuItem {
	c, l := v.pages, v.Language()
	allows, _ := c.proposeEntries(v.Call.Who, settings.Allow, row, false)
	blocks, _ := c.proposeEntries(v.Call.Who, settings.Block, row, false)
	wide, isNarrowed := c.widenBlocks(v.Call.Who, slices.Concat(blocks, allows), reachTenant)
	if isNarrowed {
		return nil
	}
	var names []string
	for _, r := range wide {
		names = append(names, c.nameOwner(r.Owner))
	}
	everybody := l.Text("For everybody at {1}", web.NameFirst(web.Union(names, nil)))
	if slices.Contains(names, "") {
		everybody = l.Text("For everybody")
	}
	all := []web.MenuItem{{Words: l.Text("For its recipients"), Here: true}, {Value: reachTenant, Words: everybody}}
	if v.MayBlockForAll() {
		all = append(all, web.MenuItem{Value: reachAll, Words: l.Text("For all tenants")})
	}
	return all
}

// widenAllows is widenBlocks for allow entries. It returns none if a narrower block would outrank them for any
// recipient, and like proposeEntries what to say if there is none.
func (c *Pages) widenAllows(p *web.Person, allows []Remedy, reach string, o *tracking.Outcome) (_ []Remedy, none error) {
	wide, _ := c.widenBlocks(p, allows, reach)
	for _, one := range c.backend.Adviser().Cases(o) {
		isSeen := c.rights.Over(p, one.Mailbox) != web.Nobody // an alias may lead to another tenant
		if isSeen && !slices.ContainsFunc(wide, func(r Remedy) bool { return one.WouldAllow(r.Owner, r.Entry) }) {
			return nil, web.Conflict("", errNoAllowEntry.Text+" The sender is blocked for "+web.Plain(one.Mailbox)+".")
		}
	}
	return wide, errNoAllowEntry
}
