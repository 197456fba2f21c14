package problem

import (
	"net/url"
	"strings"

	"sluice/policy"
)

// A Page is a page of the console.
type Page struct{ Name, Path string }

// Page returns the page that the remedy names, else that of the tenants concerned, else nil.
// It goes by the text, so that a remedy cannot name one of these pages without a link.
func (p Problem) Page() *Page {
	owner, settings := "/"+url.PathEscape(policy.TenantOwner+p.Tenant), "/settings"
	if p.Tenant != "" {
		settings += owner
	}
	for _, page := range []Page{
		{"Who is who", "/mailboxes" + owner + "/questions"}, {"Mailboxes", "/mailboxes" + owner}, {"Mail", "/mail"},
		{"Suspended", "/suspensions"}, {"Quarantine", "/quarantine"}, {"Spam reports", "/reports/" + url.PathEscape(p.Subject)},
		{"Settings", settings}, {"Changes", "/changes"}, {"Checklist", "/checklist"},
	} {
		if strings.Contains(p.Remedy, "under "+page.Name) || p.Code == DirectoryFailing && page.Name == "Mailboxes" {
			return &page
		}
	}
	switch {
	case p.Tenant != "":
		return &Page{p.Tenant, settings}
	case p.Reach != nil && p.Reach.Tenants > 1:
		return &Page{"Tenants", "/tenants?sort=trouble"}
	}
	return nil
}
