package web

import (
	"net/http"
	"regexp"
	"strings"

	"sluice/console/backend"
	"sluice/policy"
	"sluice/policy/mailaddr"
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

// TitleOf returns a tenant's name for people.
func TitleOf(t backend.Tenant) string {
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

// OwnerOrGroup is Owner for lists and settings, which a group can have too.
func (c *Rights) OwnerOrGroup(p *Person, text string) (string, error) {
	if !policy.IsGroupOwner(text) {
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
