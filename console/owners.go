package console

import (
	"slices"
	"strings"

	"sluice/internal/mail/mailaddr"
	"sluice/policy"
)

// mailbox returns the mailbox of an address, in its canonical form.
func (c *rights) mailbox(text string) (string, error) {
	address, err := mailaddr.Normal(text)
	if err == nil && !c.isDetached(address) {
		address = c.setup.recordOwner(address)
	}
	if address == "" {
		return "", badInput("address", "This is not a mail address.")
	}
	return address, nil
}

// ownerOf returns the owner that a request is about.
func (c *rights) ownerOf(q *call) (string, error) {
	return c.ownerOrGroup(q.who, q.PathValue("owner"))
}

// owner parses an owner. If p may not see it, the error is the same as if it did not exist.
func (c *rights) owner(p *person, text string) (owner string, err error) {
	switch owner = text; {
	case strings.HasPrefix(text, policy.TenantOwner):
	case isMailbox(text):
		if owner, err = c.mailbox(text); err != nil {
			return "", errNotFound
		}
	default:
		domain, err := mailaddr.Normal("x@" + text)
		if err != nil {
			return "", errNotFound
		}
		owner = domain[2:]
	}
	if c.over(p, owner) == nobody {
		return "", errNotFound
	}
	return owner, nil
}

// A choice is an owner whose lists or settings a page offers to open.
type choice struct {
	Owner, Name string
	Here        bool // the page shows this one
}

// maxChoices limits the owners offered besides the one shown. Others can be opened by name.
const maxChoices = 8

// choices returns the owners that a page offers to p, his own mailbox first. here is the owner that
// the page shows; "": none yet.
func (c *rights) choices(p *person, here string) (all []choice) {
	add := func(owner, name string) {
		if len(all) < maxChoices || owner == here {
			all = append(all, choice{owner, name, owner == here})
		}
	}
	if p.mailbox != "" {
		add(p.mailbox, "Only me")
	}
	for t := range c.tenantsOf(p) {
		if len(all) >= maxChoices {
			break
		}
		if t.Name != "" { // before its domains, as only tenants have admins
			add(policy.TenantOwner+t.Name, titleOf(t))
		}
		for _, domain := range t.Domains {
			add(domain, domain)
		}
	}
	if c.over(p, policy.Everybody) != nobody {
		add(policy.Everybody, "Everybody")
	}
	if here != "" && !slices.ContainsFunc(all, func(o choice) bool { return o.Here }) {
		name := here
		if tenant, is := strings.CutPrefix(here, policy.TenantOwner); is {
			name = titleOf(c.setup.tenant(tenant))
		}
		add(here, name)
	}
	return all
}

// ownPage redirects to the lists or settings of the owner that the request names. If it names none,
// staff get the first owner other than their own mailbox.
func (c *rights) ownPage(q *call, page string) (any, error) {
	if named := strings.TrimSpace(q.URL.Query().Get("owner")); named != "" {
		owner, err := c.ownerOrGroup(q.who, named)
		return redirect(ownerPath(page, owner)), err
	}
	all := c.choices(q.who, "")
	if len(all) == 0 {
		return nil, errNotFound
	}
	if all[0].Owner == q.who.mailbox && len(all) > 1 {
		all = all[1:]
	}
	return redirect(ownerPath(page, all[0].Owner)), nil
}

// titleOf returns a tenant's name for people.
func titleOf(t Tenant) string {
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
func (o choice) Path(page string) string { return ownerPath(page, o.Owner) }
