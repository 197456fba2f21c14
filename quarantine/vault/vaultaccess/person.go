package vaultaccess

import (
	"context"
	"errors"
	"slices"

	"sluice/policy"
	"sluice/policy/tenure"
	"sluice/quarantine/vault"
)

// ScopeOf returns the names under which a mailbox's entries may be.
func ScopeOf(n tenure.Names, mailbox string) vault.Scope {
	if _, ours := n.TenantOf(policy.DomainOf(mailbox)); !ours {
		return vault.Scope{}
	}
	return vault.OfMailboxes(n.TenureOf(mailbox).Names, tenure.ListFiledUnder(n, mailbox))
}

// A Person is somebody whose stored mail is erased or passed on.
type Person struct {
	Names tenure.Names
	// Address is that under which the mail is filed. Addresses are those that lead to it, if it is a mailbox.
	Address   string
	Addresses []string
	// Present means who has the address, or had it last; Former those before her. Strays adds the mail that other
	// tenants had under it.
	Present, Former, Strays bool
	// Start, if not nil, is where the mail of the present holder began before a change that may have ended her time.
	Start *tenure.Start
}

func (p *Person) scope() vault.Scope {
	if p.Strays {
		return vault.OfAddresses(append(slices.Clone(p.Addresses), p.Address)...)
	}
	return ScopeOf(p.Names, p.Address)
}

func (p *Person) has(address string, f tenure.Filing) bool {
	mailbox, standing := tenure.Place(p.Names, address, f)
	switch recipient := tenure.FindRecipient(p.Names, address, f); {
	case recipient != "" && recipient != address && standing != tenure.Stray: // she has another address now
		return p.Present && (recipient == p.Address || standing == tenure.Owned && mailbox == p.Address)
	case address != p.Address && mailbox != p.Address:
		return false
	case standing == tenure.Stray:
		return p.Strays
	case standing == tenure.Former:
		return p.Former || address == p.Address && p.Start != nil && p.Start.Precedes(f)
	}
	return p.Present
}

// Erase removes a person's entries, as vault.Vault.Erase does.
func (a *Access) Erase(ctx context.Context, p Person) (vault.Erased, error) {
	t := p.Names.TenureOf(p.Address)
	if t.IsWhole() && p.Present && !p.Strays && len(p.Addresses) <= 1 { // the names say all
		return a.Shelves.Erase(ctx, p.scope())
	}
	return a.Shelves.EraseSome(ctx, p.scope(), vault.Choice{Wants: func(e vault.Entry) bool {
		if e.Card.Mailbox != "" {
			return p.has(e.Card.Mailbox, e.Card.Filing())
		}
		for _, tenant := range t.Names { // without its card, its time has to tell
			if a.Shelves.Covers(vault.OfTenants(tenant), e.ID) {
				address := p.Address
				for old := range tenure.ListGivenUp(p.Names, append(slices.Clone(p.Addresses), p.Address)) {
					if a.Shelves.Covers(vault.OfAddresses(old), e.ID) {
						address = old
					}
				}
				return p.has(address, tenure.Filing{Tenant: tenant, Time: e.Time})
			}
		}
		return p.Strays
	}})
}

// Passed counts the entries that Pass has given to another mailbox, and those that stay as they do not open or are
// being delivered.
type Passed struct {
	Held    int `json:"held"`
	Copies  int `json:"copies"`
	Waiting int `json:"waiting"`
	Left    int `json:"left"`
}

// Pass files a person's entries under a mailbox, as if they had just come for it. Held mail that was released stays.
// After an error it can be called again.
func (a *Access) Pass(ctx context.Context, p Person, to string) (done Passed, _ error) {
	tenant, _ := p.Names.TenantOf(policy.DomainOf(to))
	counts := map[vault.Shelf]*int{vault.Waiting: &done.Waiting, vault.Held: &done.Held, vault.Copy: &done.Copies}
	for _, shelf := range []vault.Shelf{vault.Waiting, vault.Held, vault.Copy} {
		for e, err := range a.Shelves.Walk(ctx, vault.Query{Shelf: shelf, Scope: p.scope()}) {
			if err == nil {
				e, err = a.Shelves.Load(ctx, e)
			}
			if err == nil {
				mailbox, standing := tenure.Place(p.Names, e.Card.Mailbox, e.Card.Filing())
				if !e.Sent.IsZero() || !p.has(e.Card.Mailbox, e.Card.Filing()) || standing == tenure.Owned && mailbox == to {
					continue
				}
				err = a.Shelves.Refile(ctx, e, tenant, to)
			}
			switch {
			case err == nil:
				*counts[shelf]++
			case vault.IsUnreadable(err), errors.Is(err, vault.ErrClaimed):
				done.Left++
			case !errors.Is(err, vault.ErrNone) && !errors.Is(err, vault.ErrSent):
				return done, err
			}
		}
	}
	return done, nil
}
