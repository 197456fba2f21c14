package console

import (
	"net/url"

	"sluice/console/internal/web"
	"sluice/internal/ui/backend"
	"sluice/policy"
	"sluice/settings"
)

// switchSummary turns the weekly summary for a tenant's admins on or off.
func (c *overviewPages) switchSummary(q *web.Call) (any, error) {
	var in struct {
		On *bool `json:"on"`
	}
	if on := q.Form("on"); on == "true" || on == "false" {
		in.On = new(on == "true")
	}
	if err := q.Input(&in); err != nil {
		return nil, err
	}
	if in.On == nil {
		return nil, web.BadInput("on", "This must be true or false.")
	}
	change := settings.Change{Owner: q.PathValue("owner"), Kind: backend.SummaryKind}
	if *in.On {
		change.Value = "yes"
	}
	if err := c.gate.Save(q, []settings.Change{change}); err != nil {
		return nil, err
	}
	if q.JSON {
		return in, nil
	}
	q.URL.RawQuery = "tenant=" + url.QueryEscape(change.Owner)
	page, err := c.showOverview(q)
	if err == nil {
		page.(*overview).Saved = c.gate.Saved(q, web.Note{Head: "Saved"})
	}
	return page, err
}

// A summarySwitch is the form that turns a tenant's summary on or off.
type summarySwitch struct {
	Path string
	IsOn bool
}

// SummarySwitch returns nil if the reader may not use it.
func (v *overviewView) SummarySwitch(tenant string) *summarySwitch {
	owner := policy.TenantOwner + tenant
	if v.pages.rights.Over(v.Call.Who, owner) < web.Admin {
		return nil
	}
	return &summarySwitch{"/summary/" + url.PathEscape(owner), len(v.pages.Book.Of(owner, backend.SummaryKind)) > 0}
}
