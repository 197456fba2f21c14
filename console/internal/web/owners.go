package web

import (
	"net/http"
	"regexp"
	"slices"
	"strings"

	"sluice/internal/mail/mailaddr"
	"sluice/internal/tenant/group"
	"sluice/policy"
)

// Mailbox returns the mailbox of an address, in its canonical form.
func (c *Rights) Mailbox(text string) (string, error) {
	address, err := mailaddr.Normal(text)
	if err == nil && !c.isDetached(address) {
		address = c.Setup.RecordOwner(address)
	}
	if address == "" {
		return "", BadInput("address", "This is not a mail address.")
	}
	return address, nil
}

// OwnerOf returns the owner that a request is about.
func (c *Rights) OwnerOf(q *Call) (string, error) {
	return c.OwnerOrGroup(q.Who, q.PathValue("owner"))
}

// Owner parses an owner. If p may not see it, the error is the same as if it did not exist.
func (c *Rights) Owner(p *Person, text string) (owner string, err error) {
	switch owner = text; {
	case strings.HasPrefix(text, policy.TenantOwner):
	case IsMailbox(text):
		if owner, err = c.Mailbox(text); err != nil {
			return "", ErrNotFound
		}
	default:
		domain, err := mailaddr.Normal("x@" + text)
		if err != nil {
			return "", ErrNotFound
		}
		owner = domain[2:]
	}
	if c.Over(p, owner) == Nobody {
		return "", ErrNotFound
	}
	return owner, nil
}

// A Choice is an owner whose lists or settings a page offers to open.
type Choice struct {
	Owner, Name string
	Here        bool // the page shows this one
}

// MaxChoices limits the owners offered besides the one shown. Others can be opened by name.
const MaxChoices = 8

// Choices returns the owners that a page offers to p, his own mailbox first. here is the owner that
// the page shows; "": none yet.
func (c *Rights) Choices(p *Person, here string) (all []Choice) {
	add := func(owner, name string) {
		if len(all) < MaxChoices || owner == here {
			all = append(all, Choice{owner, name, owner == here})
		}
	}
	if p.Mailbox != "" {
		add(p.Mailbox, "Only me")
	}
	for t := range c.TenantsOf(p) {
		if len(all) >= MaxChoices {
			break
		}
		if t.Name != "" { // before its domains, as only tenants have admins
			add(policy.TenantOwner+t.Name, TitleOf(t))
		}
		for _, domain := range t.Domains {
			add(domain, domain)
		}
	}
	if c.Over(p, policy.Everybody) != Nobody {
		add(policy.Everybody, "Everybody")
	}
	if here != "" && !slices.ContainsFunc(all, func(o Choice) bool { return o.Here }) {
		name := here
		if tenant, is := strings.CutPrefix(here, policy.TenantOwner); is {
			name = TitleOf(c.Setup.Tenant(tenant))
		}
		add(here, name)
	}
	return all
}

// TitleOf returns a tenant's name for people.
func TitleOf(t Tenant) string {
	switch {
	case t.Title != "":
		return t.Title
	case t.Name == "" && len(t.Domains) == 1:
		return t.Domains[0]
	case t.Name == "":
		return "Sluice"
	}
	return t.Name
}

// Path returns the path of an owner's lists or settings.
func (o Choice) Path(page string) string { return OwnerPath(page, o.Owner) }

// OwnerOrGroup is Owner for lists and settings, which a group can have too.
func (c *Rights) OwnerOrGroup(p *Person, text string) (string, error) {
	if !group.IsOwner(text) {
		return c.Owner(p, text)
	}
	if c.Over(p, text) == Nobody {
		return "", ErrNotFound
	}
	return text, nil
}

// groupPath matches a path in which the slash of a group's owner is not escaped.
var groupPath = regexp.MustCompile(`^((?:` + APIPath + `)?/(?:lists|settings|rules)/group(?::|%3[Aa])[^/]*)/([^/]+(?:/advanced)?)$`)

// withGroupPaths lets people write /settings/group:school/finance, as they read it everywhere else.
func withGroupPaths(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if m := groupPath.FindStringSubmatch(r.URL.EscapedPath()); m != nil && !strings.Contains(strings.ToUpper(m[1]), "%2F") {
			r.URL.RawPath = m[1] + "%2F" + m[2]
		}
		next.ServeHTTP(w, r)
	})
}

// ChoicesWithGroups is Choices with the first groups of the tenant whose lists or settings a page shows.
func (c *Rights) ChoicesWithGroups(p *Person, here string) []Choice {
	all := c.Choices(p, here)
	tenant, _ := c.Setup.TenantOf(here)
	all = slices.DeleteFunc(all, func(o Choice) bool { return group.IsOwner(o.Owner) })
	for i, name := range c.site.GroupNames(tenant) {
		if owner := group.Owner(tenant, name); (i < MaxChoices || owner == here) && c.Over(p, owner) != Nobody {
			all = append(all, Choice{owner, name, owner == here})
		}
	}
	return all
}
