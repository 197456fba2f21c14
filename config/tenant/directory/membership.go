package directory

import (
	"errors"
	"fmt"

	"github.com/go-ldap/ldap/v3"
	"github.com/zeebo/xxh3"
)

// A GroupFilter finds the members of one of a tenant's groups of settings (policy.Group).
type GroupFilter struct{ Name, Filter string }

var errFilter = errors.New(`write an LDAP filter with all its brackets, such as "(memberOf=cn=finance,dc=example,dc=test)"`)

// Check returns an error if g's filter is not valid.
func (g GroupFilter) Check() error {
	if _, err := ldap.CompileFilter(g.Filter); err != nil {
		return errFilter
	}
	return nil
}

// sumOf returns a hash of filters, or 0 if there are none.
func sumOf(filters []GroupFilter) uint64 {
	if len(filters) == 0 {
		return 0
	}
	return xxh3.HashString(fmt.Sprintf("%q", filters))
}

// noAttributes asks for the names of entries alone (RFC 4511 section 4.5.1.8).
var noAttributes = []string{"1.1"}

// readMemberships gives each entry the first group whose filter finds it. A group gives no rights, so shared
// mailboxes and disabled accounts can be in one.
func (c *session) readMemberships(entries []*entry, filter string, groups []GroupFilter) error {
	first := map[string]string{}
	for _, g := range groups {
		if err := g.Check(); err != nil {
			return fmt.Errorf("the group %s: %w", g.Name, err)
		}
		err := c.search("the group "+g.Name, "(&"+filter+g.Filter+")", noAttributes, func(found *ldap.Entry) error {
			if first[found.DN] == "" {
				first[found.DN] = g.Name
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	for _, e := range entries {
		e.memberOf = first[e.dn]
	}
	return nil
}
