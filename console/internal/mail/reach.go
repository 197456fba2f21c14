package mail

import (
	"slices"

	"sluice/console/internal/web"
	"sluice/settings"
	"sluice/tracking"
)

// NameReach returns the label of reachTenant for a message, or "" if the reader's entries cannot reach that far.
func (v *view) NameReach(p *panel) string {
	c := v.pages
	allows, _ := c.proposeEntries(v.Call.Who, settings.Allow, p.tableRow, false)
	blocks, _ := c.proposeEntries(v.Call.Who, settings.Block, p.tableRow, false)
	wide, isNarrowed := c.widenBlocks(v.Call.Who, slices.Concat(blocks, allows), reachTenant)
	var names []string
	for _, r := range wide {
		names = append(names, c.nameOwner(r.Owner))
	}
	switch {
	case isNarrowed:
		return ""
	case slices.Contains(names, ""):
		return v.Language().Text("For everybody")
	}
	return v.Language().Text("For everybody at {1}", web.NameFirst(web.Union(names, nil)))
}

// widenAllows is widenBlocks for allow entries. It returns none if a narrower block would outrank them for any
// recipient, and like proposeEntries what to say if there is none.
func (c *Pages) widenAllows(p *web.Person, allows []Remedy, reach string, o *tracking.Outcome) (_ []Remedy, none error) {
	wide, _ := c.widenBlocks(p, allows, reach)
	for _, one := range c.site.Adviser().Cases(o) {
		isSeen := c.rights.Over(p, one.Mailbox) != web.Nobody // an alias may lead to another tenant
		if isSeen && !slices.ContainsFunc(wide, func(r Remedy) bool { return one.WouldAllow(r.Owner, r.Entry) }) {
			return nil, web.Conflict("", errNoAllowEntry.Text+" The sender is blocked for "+web.Plain(one.Mailbox)+".")
		}
	}
	return wide, errNoAllowEntry
}
