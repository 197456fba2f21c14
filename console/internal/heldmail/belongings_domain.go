package heldmail

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/quarantine/vault"
)

// FindBelongingsAt is FindBelongings for all addresses of a domain that have records or mail, even if their Belongings
// are empty. unchecked says why there may be more, or is "".
func (c *Pages) FindBelongingsAt(ctx context.Context, domain string) (_ map[string]web.Belongings, unchecked string) {
	found := map[string]bool{}
	for owner := range c.backend.Adviser().People.OwnersNear(domain) {
		found[owner] = true
	}
	atSenders, areAllCounted := c.countAtSenders(ctx, []string{domain})
	for mailbox := range atSenders {
		found[mailbox] = true
	}
	isWhole := !c.setup.HasVault() || c.findFiled(ctx, domain, found)
	addresses := slices.DeleteFunc(slices.Sorted(maps.Keys(found)), func(owner string) bool {
		return !web.IsMailbox(owner) || policy.DomainOf(owner) != domain
	})
	if len(addresses) > mostChecked {
		addresses, unchecked = addresses[:mostChecked], fmt.Sprintf("Only the first %d addresses were checked for stored mail and lists.", mostChecked)
	}
	all, err := c.FindBelongings(ctx, addresses)
	for _, address := range addresses {
		if _, has := all[address]; !has {
			all[address] = web.Belongings{}
		}
	}
	if err != nil || !isWhole || !areAllCounted {
		unchecked = "Some mail could not be counted: there is too much, a store is slow, or it is sealed to another key. Its addresses may be missing here."
	}
	return all, unchecked
}

// findFiled adds the addresses under which the tenant of a domain has stored mail, and reports whether these are all.
// Only cards have addresses, so it opens one of each box.
func (c *Pages) findFiled(ctx context.Context, domain string, addresses map[string]bool) (isWhole bool) {
	ctx, cancel := context.WithTimeout(ctx, countTime)
	defer cancel()
	shelves, isOpened := c.MailFor(nil).access().Shelves, map[string]bool{}
	scope := vault.OfTenants(c.backend.TenureOf(domain).Names...)
	for _, shelf := range []vault.Shelf{vault.Waiting, vault.Held, vault.Copy} {
		tried := map[string]bool{}
		for e, err := range shelves.Walk(ctx, vault.Query{Shelf: shelf, Scope: scope}) {
			if err != nil {
				return false
			}
			if isOpened[e.Box] || tried[e.Box] {
				continue
			}
			switch loaded, err := shelves.Load(ctx, e); {
			case err == nil:
				addresses[loaded.Card.Mailbox], isOpened[e.Box] = true, true
			case !errors.Is(err, vault.ErrNone):
				tried[e.Box], isOpened[e.Box] = true, false
			}
		}
	}
	return !slices.Contains(slices.Collect(maps.Values(isOpened)), false)
}
