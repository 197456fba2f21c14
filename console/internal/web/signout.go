package web

import (
	"fmt"
	"maps"
	"net/http"
	"slices"

	"sluice/config/settings"
	"sluice/policy"
	"sluice/policy/tenure"
)

// PermitSignOut returns nil if p may end the sessions and links of a mailbox.
func (c *Rights) PermitSignOut(p *Person, mailbox string) error {
	other, isOwn := c.holderAt(mailbox), p.Mailbox == mailbox
	tenants := slices.Collect(maps.Keys(other.Tenants))
	if home, ours := c.Setup.TenantOf(mailbox); ours { // any tenant can appoint her, which must not give or take a say
		tenants = []string{home}
	}
	isAdmin := len(tenants) > 0 && !slices.ContainsFunc(tenants, func(tenant string) bool { return p.in(tenant) < Admin })
	switch {
	case p.All, isOwn && p.confinedTo == "": // a tenant's issuer can name an operator's address
		return nil
	case (isOwn || isAdmin) && !other.All && other.Everywhere <= p.Everywhere:
		return nil
	}
	refusal := &Failure{Status: http.StatusForbidden, Field: "for", Text: "You cannot sign this person out.", forRights: true}
	if c.Over(p, mailbox) == Nobody {
		refusal.Status = http.StatusNotFound
	}
	return refusal
}

// MaySignOut reports whether the reader gets a button that signs an owner out.
func (v *View) MaySignOut(owner string) bool {
	return IsMailbox(owner) && v.server.rights.PermitSignOut(v.Call.Who, owner) == nil
}

// SignOut ends the sessions and links of a mailbox, and records that. It follows no alias. The caller has checked the
// visitor's rights: permit cannot, as staff may be at foreign domains.
func (c *Gate) SignOut(q *Call, mailbox string) error {
	record := settings.Change{Owner: mailbox, Kind: tenure.SignedOut, Name: mailbox, Value: "yes"}
	if home, ours := c.setup.TenantOf(mailbox); !ours {
		record.Owner = policy.Everybody
		if tenants := slices.Sorted(maps.Keys(c.rights.holderAt(mailbox).Tenants)); len(tenants) > 0 {
			record.Owner = policy.TenantOwner + tenants[0]
		}
	} else if c.setup.RecordOwner(mailbox) != mailbox { // or the record would be the colleague's
		record.Owner = policy.TenantOwner + home
	}
	return c.savePermitted(q, []settings.Change{record}, nil)
}

// StampMailbox returns a text that changes whenever a mailbox is signed out. Until then it is the address, as in 0.8.0.
func (c *Sessions) StampMailbox(mailbox string) string {
	if last := c.conf.Site.LastSignOut(mailbox); last != 0 {
		return fmt.Sprint(mailbox, "\t", last)
	}
	return mailbox
}
