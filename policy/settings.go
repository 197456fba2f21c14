package policy

import (
	"strconv"
	"strings"
)

// Settings are all that an operator can set. Do not change them after New: it keeps some parts.
type Settings struct {
	// Routes are in configuration order, which does not matter: for each domain the route with
	// the most exact pattern counts.
	Routes []Route
	// Provision names the route that package settings copies for provisioned domains. New ignores it.
	Provision string
	// Relay is for outgoing mail.
	Relay RelaySettings
	// Level is for all mail.
	Level
	Tenants []Tenant
	// DomainLevels has settings by domain pattern, as in Route.Domains. For a recipient only the
	// most exact one counts. Tenants can have their own.
	DomainLevels map[string]Level
	// Mailboxes has settings by address, "local@domain". Tenants can have their own.
	Mailboxes map[string]Level
	// Aliases has the mailbox for which each address stands: recipients are rewritten before
	// routing. That mailbox may be an alias itself.
	Aliases map[string]string
	// Staff are the addresses that have a role. No Level.AliasOf joins them to another.
	Staff []string
	// Edits change the Level of some owners, whose names are the keys. New calls each with a copy
	// of the Level that Snapshot.Own would return without it, or with an empty one. An edit may set
	// the fields, but not change what they point to. Those of unknown tenants are ignored.
	Edits map[string]func(*Level)
	// Live has lists that can change later; nil: none.
	Live *LiveLists
	// People has the decisions of single mailboxes; nil: there are none.
	People People
	// ReleaseWord returns the word that marks mail released by a person, for the mail servers
	// of a tenant ("": of no tenant). It must be impossible to guess. Nil, or an empty word:
	// such mail is not marked.
	ReleaseWord func(tenant string) string
	// Vault is set if there is a vault, which Level.Quarantine and rules can then name (InVault).
	Vault bool
	// Incomplete is set while people's changes may be missing from these settings.
	Incomplete bool
}

// An Error is one setting that cannot be used.
type Error struct {
	// Path names the setting by the keys of the configuration, with indexes from zero:
	// "routes[2].domains[0]", "tenants[0].rules[literal.gtube].route",
	// "domain_settings[y.test].shadow".
	Path    string
	Problem string
}

func (e *Error) Error() string { return e.Path + ": " + e.Problem }

// Errors are all settings that cannot be used, in a fixed order.
type Errors []*Error

func (e Errors) Error() string {
	var b strings.Builder
	for i, one := range e {
		if i > 0 {
			b.WriteString("; ")
		}
		b.WriteString(one.Error())
	}
	return b.String()
}

// Unwrap lets errors.As find an *Error.
func (e Errors) Unwrap() []error {
	all := make([]error, len(e))
	for i, one := range e {
		all[i] = one
	}
	return all
}

// index returns the path of element i of a list.
func index(path string, i int) string { return path + "[" + strconv.Itoa(i) + "]" }
