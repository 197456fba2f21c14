package status

import (
	"net/http"
	"slices"

	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/console/internal/web"
	"sluice/policy"
)

// A suspensionPage has the suspensions that a visitor may end.
type suspensionPage struct {
	Suspensions []backend.Suspension `json:"suspensions"`

	Saved   *web.Note `json:"-"`
	Tenants bool      `json:"-"` // the visitor has several
}

const suspensionsPath = "/suspensions"

var (
	errNotSuspended      = &web.Failure{Status: http.StatusNotFound, Text: "This sender is not suspended."}
	errSuspensionsUnread = &web.Failure{
		Status: http.StatusServiceUnavailable,
		Text:   "Suspensions cannot be read right now, as Redis or the stores do not answer. Those that are known stay in force. Try again in a minute.",
	}
	errNotResumed = &web.Failure{
		Status: http.StatusServiceUnavailable,
		Text:   "The sender may still be suspended, as Redis or the stores do not answer. Try again in a minute.",
	}
)

// suspensionsOf returns the suspensions of the tenants whose admin p is.
func (c *Pages) suspensionsOf(p *web.Person) []backend.Suspension {
	all := []backend.Suspension{}
	if c.suspensions() != nil && p.Highest() >= web.Admin {
		all = append(all, c.suspensions().List()...)
	}
	return slices.DeleteFunc(all, func(s backend.Suspension) bool { return !c.rights.MayResume(p, c.ownerOfSuspension(s)) })
}

// ownerOfSuspension returns the tenant as an owner. That of a tenant who is gone is for operators.
func (c *Pages) ownerOfSuspension(s backend.Suspension) string {
	if _, known := c.setup.Resolver.Tenant(s.Tenant); !known {
		return policy.Everybody
	}
	return policy.TenantOwner + s.Tenant
}

// showsSuspensions reports whether the navigation has their page.
func (v *view) showsSuspensions() bool {
	return v.Call.URL.Path == suspensionsPath || len(v.pages.suspensionsOf(v.Call.Who)) > 0
}

func (c *Pages) listSuspensions(q *web.Call) (any, error) {
	if c.suspensions() != nil && c.suspensions().Renew(q.Context()) != nil {
		return nil, errSuspensionsUnread
	}
	return c.newSuspensionPage(q), nil
}

func (c *Pages) newSuspensionPage(q *web.Call) *suspensionPage {
	tenant, narrowed := c.rights.TenantInScope(q)
	all := slices.DeleteFunc(c.suspensionsOf(q.Who), func(s backend.Suspension) bool { return narrowed && s.Tenant != tenant })
	return &suspensionPage{Suspensions: all, Tenants: q.Who.SeesAll() || len(q.Who.Tenants) > 1}
}

// resumeSender ends a suspension, once that is recorded. Another tenant's is answered like none.
func (c *Pages) resumeSender(q *web.Call) (any, error) {
	address := q.PathValue("address")
	if !q.JSON {
		address = q.Form("address")
	}
	m, err := policy.ParseMailbox(address)
	switch {
	case err != nil:
		return nil, web.BadInput("address", "This is not a mail address.")
	case c.suspensions() == nil:
		return nil, errNotSuspended
	case c.suspensions().Renew(q.Context()) != nil:
		return nil, errSuspensionsUnread
	}
	sender, all := c.suspensions().SenderOf(m), c.suspensionsOf(q.Who)
	i := slices.IndexFunc(all, func(s backend.Suspension) bool { return s.Address == sender })
	if i < 0 {
		return nil, errNotSuspended
	}
	s := all[i]
	record := settings.Change{Owner: c.ownerOfSuspension(s), Kind: settings.Resume, Name: s.Address, Value: "yes"}
	if err := c.gate.Save(q, []settings.Change{record}); err != nil {
		return nil, err
	}
	if c.suspensions().Resume(q.Context(), s) != nil {
		return nil, errNotResumed
	}
	if q.JSON {
		return s, nil
	}
	page := c.newSuspensionPage(q)
	page.Saved = &web.Note{Head: s.Address + " may send again", Text: "Mail that waits in your mail server’s queue leaves at its next attempt."}
	return page, nil
}
