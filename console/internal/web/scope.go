package web

import (
	"cmp"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"sluice/policy"
)

// Staff choose whose pages they see: the scope. It narrows lists, and gives or takes no right. It is in the URL alone,
// so each tab of a browser has its own.

const scopeField = "owner"

// ownersPage matches the pages whose path is their scope.
var ownersPage = regexp.MustCompile(`^/(lists|settings|rules)/`)

// readScope sets the Scope of a request. An unknown owner is an error, or a change would be for everybody.
func (c *Rights) readScope(e *Endpoint, q *Call) (err error) {
	if e.Least == Nobody || q.Who.Highest() < Helpdesk {
		return nil
	}
	if q.JSON {
		q.Scope, err = c.findListScope(e, q)
		return err
	}
	q.isSiteWide = e.Least == Operator
	var scope string
	if ownersPage.MatchString(e.Path) {
		scope, _ = c.OwnerOf(q) // the handler refuses it
	} else if scope, err = c.findScope(q); err != nil && !q.isSiteWide {
		return err
	}
	if scope != c.findWidest(q.Who) {
		q.Scope = scope
	}
	return nil
}

// findListScope returns the tenant to which a program narrows a list, or "". Other calls have no scope: their path or
// their body says what they are about.
func (c *Rights) findListScope(e *Endpoint, q *Call) (scope string, err error) {
	typed := strings.TrimSpace(q.URL.Query().Get("tenant"))
	if typed == "" || e.Method != http.MethodGet || strings.Contains(e.Path, "{") {
		return "", nil
	}
	return c.findTenantScope(q.Who, typed)
}

// findTenantScope returns the owner that the field tenant names. Staff of all tenants may name any, since a deleted
// one still has mail and counts. A name that no tenant has had is a scope without rows.
func (c *Rights) findTenantScope(p *Person, typed string) (scope string, err error) {
	name := strings.TrimPrefix(typed, policy.TenantOwner)
	if _, known := c.Setup.Resolver.Tenant(name); !p.SeesAll() && (!known || p.Tenants[name] < Helpdesk) {
		return "", ErrNoTenant
	}
	return policy.TenantOwner + name, nil
}

// findScope returns the owner that a request's query names. A page about something outside it moves the scope there.
func (c *Rights) findScope(q *Call) (scope string, err error) {
	fields := q.URL.Query()
	if name := strings.TrimSpace(fields.Get("tenant")); name != "" {
		scope, _ = c.Owner(q.Who, policy.TenantOwner+strings.TrimPrefix(name, policy.TenantOwner)) // a deleted one still has mail and counts
		return scope, nil
	}
	if named := strings.TrimSpace(fields.Get(scopeField)); named != "" {
		if scope, err = c.OwnerOrGroup(q.Who, named); err != nil {
			return "", err
		}
	}
	if about, err := c.Owner(q.Who, cmp.Or(q.PathValue("owner"), q.PathValue("domain"))); err == nil {
		tenant, _ := c.Setup.TenantOf(about)
		if chosen, _ := c.Setup.TenantOf(cmp.Or(scope, policy.Everybody)); chosen != tenant {
			scope, _ = c.Owner(q.Who, policy.TenantOwner+tenant)
		}
	}
	if rcpt, err := c.Owner(q.Who, strings.TrimSpace(fields.Get("rcpt"))); err == nil && scope != "" && !slices.Contains(c.Setup.Levels(rcpt), scope) {
		scope = rcpt
	}
	return scope, nil
}

// findWidest returns the one owner that stands for all that p looks after, or "" if that takes several.
func (c *Rights) findWidest(p *Person) string {
	switch {
	case p.Highest() < Helpdesk:
		return p.Mailbox
	case c.Over(p, policy.Everybody) != Nobody:
		return policy.Everybody
	case !p.SeesAll() && len(p.Tenants) == 1:
		for t := range c.TenantsOf(p) {
			if owners := c.Setup.ownersIn(t); len(owners) == 1 {
				return owners[0]
			}
		}
	}
	return ""
}

// OwnPage redirects to a page of the owner that the request names, or else of the widest. If there are several, it
// lets the visitor choose.
func (c *Rights) OwnPage(q *Call, page string) (any, error) {
	named := cmp.Or(strings.TrimSpace(q.URL.Query().Get(scopeField)), c.findWidest(q.Who))
	if named == "" {
		return AskOwner(page), nil
	}
	owner, err := c.OwnerOrGroup(q.Who, named)
	return Redirect(OwnerPath(page, owner)), err
}

// OwnersIn is OwnersOf within a scope. Mail is not filed by group, so a group stands for its tenant.
func (c *Rights) OwnersIn(p *Person, scope string) []string {
	switch tenant, _ := c.Setup.TenantOf(scope); {
	case scope == "":
		return c.OwnersOf(p)
	case scope == p.Mailbox:
		return p.Addresses
	case IsMailbox(scope):
		return slices.DeleteFunc(c.PersonAt(scope).Addresses, func(a string) bool { return c.Over(p, a) == Nobody })
	case strings.HasPrefix(scope, policy.TenantOwner), policy.IsGroupOwner(scope):
		return c.Setup.ownersIn(c.Setup.Tenant(tenant))
	}
	return []string{scope}
}

// TenantInScope returns the tenant for a page that knows nothing smaller. ok is false if the page is not narrowed.
func (c *Rights) TenantInScope(q *Call) (tenant string, ok bool) {
	tenant, _ = c.Setup.TenantOf(q.Scope)
	if named, _ := c.conf.Site.CountTenants(); q.Scope == "" || named == 0 && tenant == "" {
		return "", false
	}
	return tenant, q.Who.in(tenant) >= Helpdesk
}

// withScope adds the scope to a URL of the console, unless that has its own.
func (q *Call) withScope(to string) string {
	u, err := url.Parse(to)
	if err != nil || q.Scope == "" || u.Host != "" || strings.IndexAny(to, "/?") != 0 ||
		ownersPage.MatchString(cmp.Or(u.Path, q.URL.Path)) || u.Query().Has(scopeField) || u.Query().Has("tenant") {
		return to
	}
	u.RawQuery = strings.TrimPrefix(u.RawQuery+"&"+scopeField+"="+url.QueryEscape(q.Scope), "&")
	return u.String()
}

// These match only the templates' own markup, as html/template escapes brackets and quotes in all else. Quoted
// values are skipped whole, since one may end in ` href=`.
var (
	linkTarget = regexp.MustCompile(`(<(?:a|form|button|main)\b(?:[^>"]|"[^"]*")* (?:href|action|formaction|data-here)=")([^"]*)`)
	formTag    = regexp.MustCompile(`<form\b[^>]*>`)
)

// keepScope makes all links and forms of a page stay in the scope, so that no template can forget it.
func (q *Call) keepScope(page []byte) []byte {
	if q.Scope == "" || q.isSiteWide {
		return page
	}
	text := linkTarget.ReplaceAllStringFunc(string(page), func(link string) string {
		at := strings.LastIndexByte(link, '"') + 1
		return link[:at] + html.EscapeString(q.withScope(html.UnescapeString(link[at:])))
	})
	return []byte(formTag.ReplaceAllStringFunc(text, func(tag string) string {
		if strings.Contains(tag, `method="post"`) {
			return tag
		}
		return tag + `<input type="hidden" name="` + scopeField + `" value="` + html.EscapeString(q.Scope) + `">` // its fields replace the query
	}))
}
