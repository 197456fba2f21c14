package vaultaccess

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"sluice/policy"
	"sluice/policy/tenure"
	"sluice/quarantine/vault"
)

// A Selection is the stored mail that is exported or erased.
type Selection struct {
	Shelves *vault.Vault
	Scope   vault.Scope
	// Sure has those entries of Scope that are selected without a look at their cards.
	Sure vault.Scope
	// Judge reports whether another entry of Scope is selected. If not, why says what it is, unless nobody would miss it.
	// The entry has no card if that does not open.
	Judge func(vault.Entry) (isSelected bool, why string)
	// LeftOut counts the entries that were not selected, by their reason.
	LeftOut map[string]int
}

// SelectTenant returns the mail of a tenant that has had a name.
func SelectTenant(v *vault.Vault, n tenure.Names, name string, h tenure.Holder) *Selection {
	var own, brought []string
	for _, s := range h.Spans {
		own = append(own, s.Name)
	}
	if h.IsLast {
		brought = n.TenureOf(policy.TenantOwner + name).Names // its domains may have come with their mail
	}
	judge := func(e vault.Entry) (bool, string) {
		i := slices.IndexFunc(own, func(name string) bool { return v.Covers(vault.OfTenants(name), e.ID) })
		filing, isOwnName := e.Card.Filing(), i >= 0
		if isOwnName && e.Card.Mailbox == "" { // without its card, the end of its second has to tell
			filing = tenure.Filing{Tenant: own[i], Time: e.Time.Add(time.Second - time.Microsecond)}
		}
		if is := isTenants(n, name, h, e.Card.Mailbox, filing); is || !isOwnName {
			return is, ""
		}
		return false, "stored under this name, but another tenant's or the main organisation's"
	}
	return &Selection{Shelves: v, Scope: vault.OfTenants(slices.Concat(own, brought)...), Judge: judge}
}

// CheckName returns an error for a name that is probably mistyped: neither a record nor stored mail has it. mail may be nil.
func CheckName(ctx context.Context, name string, h tenure.Holder, mail *Selection) error {
	if !h.IsUnknown {
		return nil
	}
	if mail != nil {
		for _, shelf := range []vault.Shelf{vault.Copy, vault.Held, vault.Waiting} {
			for _, err := range mail.Walk(ctx, shelf) {
				return err // nil: there is some
			}
		}
	}
	return fmt.Errorf("%w %q", ErrNoTenant, name)
}

// ErrNoTenant is an error of CheckName.
var ErrNoTenant = errors.New("no tenant has had the name")

// isTenants reports whether mail is a tenant's. Mail that a present tenant sees is that tenant's, whoever it was stored
// for. But the main organisation sees that of a deleted tenant merely because a route is left. address is empty if it is not known.
func isTenants(n tenure.Names, name string, h tenure.Holder, address string, f tenure.Filing) bool {
	if address != "" {
		mailbox, standing := tenure.Place(n, address, f)
		tenant, _ := n.TenantOf(policy.DomainOf(mailbox))
		if isLeftOver := tenant == "" && h.Name == ""; standing != tenure.Stray && !isLeftOver {
			return h.IsLast && tenant == name
		}
	}
	return h.Has(f)
}

// wants reports whether an entry is selected, and counts it if it is left out.
func (s *Selection) wants(e vault.Entry) bool {
	is, why := s.Judge(e)
	if !is && why != "" {
		if s.LeftOut == nil {
			s.LeftOut = map[string]int{}
		}
		s.LeftOut[why]++
	}
	return is
}

// Walk is vault.Vault.Walk for the selected entries of a shelf.
func (s *Selection) Walk(ctx context.Context, shelf vault.Shelf) iter.Seq2[vault.Entry, error] {
	return s.Shelves.WalkSome(ctx, vault.Query{Shelf: shelf, Scope: s.Scope}, vault.Choice{Sure: s.Sure, Wants: s.wants})
}

// Count returns the number of selected entries on a shelf.
func (s *Selection) Count(ctx context.Context, shelf vault.Shelf) (n int, _ error) {
	for _, err := range s.Walk(ctx, shelf) {
		if err != nil {
			return 0, err
		}
		n++
	}
	return n, nil
}

// Erase removes the selected entries, as vault.Vault.Erase does.
func (s *Selection) Erase(ctx context.Context) (vault.Erased, error) {
	return s.Shelves.EraseSome(ctx, s.Scope, vault.Choice{Sure: s.Sure, Wants: s.wants})
}
