package mail

import (
	"net/http"
	"slices"

	"sluice/config/settings"
	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/quarantine"
	"sluice/tracking/remedy"
)

// The reaches of a block, beyond the recipients of a message.
const (
	reachTenant = "tenant" // everybody in their tenants, or at a site without tenants
	reachAll    = "all"    // all tenants
)

var errReach = web.BadInput("reach", "This must be tenant or all. It goes only with block, and not with domain.")

const sayForged = "The address in From may be forged, so a block would hit its real owner."

// planBlocks notes in a result the blocks for the recipients of its row, with a reach.
func (c *Pages) planBlocks(p *web.Person, blocks []Remedy, reach string, to *reviewed) {
	to.Blocked = blocks
	if reach != "" {
		to.Blocked, to.Narrowed = c.widenBlocks(p, blocks, reach)
	}
	for _, b := range to.Blocked {
		for _, entry := range c.backend.Adviser().ListOutranking(b.Owner, b.Entry, remedy.SeenIn(to.row.outcome)) {
			to.Removed = append(to.Removed, Remedy{b.Owner, settings.Allow, entry})
		}
	}
}

// saveEntries saves what a review has planned for the lists in one Save, so that one Undo takes all of it back.
func (c *Pages) saveEntries(q *web.Call, results []reviewed) {
	var changes []settings.Change
	for i := range results {
		one := &results[i]
		one.Removed = slices.DeleteFunc(one.Removed, func(r Remedy) bool { return slices.Contains(changes, r.change("")) }) // it counts once
		for _, r := range one.Removed {
			changes = append(changes, r.change(""))
		}
		for _, r := range slices.Concat(one.Allowed, one.Blocked) {
			changes = append(changes, r.change("yes"))
		}
	}
	err := c.gate.Save(q, changes)
	if err == nil {
		return
	}
	f := c.log.FailureOf(err)
	for i, one := range results {
		switch {
		case len(one.Allowed)+len(one.Blocked) == 0:
		case len(results) > 1 && f.Status < http.StatusInternalServerError: // one odd sender must not shield the others
			c.saveEntries(q, results[i:i+1])
		default:
			results[i] = reviewed{ID: one.ID, row: one.row, Error: f.Text}
		}
	}
}

func (r Remedy) change(value string) settings.Change {
	return settings.Change{Owner: r.Owner, Kind: r.List, Name: r.Entry, Value: value}
}

// widenBlocks moves the blocks for some recipients to the lists of a reach, or as near to that as p may.
func (c *Pages) widenBlocks(p *web.Person, blocks []Remedy, reach string) (wide []Remedy, isNarrowed bool) {
	isBarred := func(owner string) bool { return !c.rights.MaySet(p, owner, settings.Block) }
	for _, b := range blocks {
		choices := [][]string{c.listTenantOwners(b.Owner), {policy.DomainOf(b.Owner)}, {b.Owner}}
		if reach == reachAll {
			choices = slices.Insert(choices, 0, []string{policy.Everybody})
		}
		for slices.ContainsFunc(choices[0], isBarred) && len(choices) > 1 {
			choices, isNarrowed = choices[1:], true
		}
		for _, b.Owner = range choices[0] {
			if !slices.Contains(wide, b) {
				wide = append(wide, b)
			}
		}
	}
	return wide, isNarrowed
}

// listTenantOwners returns the owners whose lists hold for everybody in a mailbox's tenant, and for no other tenant.
func (c *Pages) listTenantOwners(mailbox string) []string {
	tenant, _ := c.setup.TenantOf(mailbox)
	if named, _ := c.backend.CountTenants(); tenant == "" && named > 0 { // domains without a tenant share no list
		return web.Union(c.setup.Tenant("").Domains, []string{policy.DomainOf(mailbox)})
	}
	return []string{policy.TenantOwner + tenant}
}

// nameOwner returns an owner's name for people, and "" for everybody, which is a word to translate.
func (c *Pages) nameOwner(owner string) string {
	if owner == policy.Everybody {
		return ""
	}
	return c.setup.NameOwner(owner)
}

// MayBlockWidely reports whether the reader can block the sender of at least one row for everybody.
func (v *view) MayBlockWidely(rows []*tableRow) bool {
	return slices.ContainsFunc(rows, func(r *tableRow) bool {
		return len(r.To) > 0 && v.pages.rights.MaySet(v.Call.Who, policy.DomainOf(r.To[0].Address), settings.Block)
	})
}

// MayBlockForAll reports whether there are tenants, and the reader can block for all of them.
func (v *view) MayBlockForAll() bool {
	named, _ := v.pages.backend.CountTenants()
	return named > 0 && v.pages.rights.MaySet(v.Call.Who, policy.Everybody, settings.Block)
}

// AfterHeldBlock returns what the block of a held message's sender leaves.
func (v *view) AfterHeldBlock(h quarantine.Held, entry string) *web.AfterBlock {
	return v.pages.gate.CheckHeldBlocks(v.Call, web.HeldBlock{Held: h, Entry: entry})
}

// changeListsOfStory carries out a button of the full page that changes lists, and shows the page again.
func (c *Pages) changeListsOfStory(q *web.Call) (any, error) {
	in := readReview(q)
	if in.Do != settings.Allow && in.Do != settings.Block {
		return c.letThrough(q)
	}
	o, err := c.rights.FindOutcome(q, q.PathValue("id"))
	if err != nil {
		return nil, err
	}
	in.IDs = []string{o.ID}
	done, err := c.review(q, in)
	if err != nil {
		return nil, err
	}
	s := c.tellStory(q, o)
	s.Saved = done.Note()
	return s, nil
}
