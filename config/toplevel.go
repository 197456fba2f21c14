package config

import (
	"reflect"
	"regexp"
	"slices"
)

// tenantVariable matches a variable of the environment that sets something in a tenant or a route.
var tenantVariable = regexp.MustCompile(`(?i)^SLUICE__?(TENANTS|ROUTES)__`)

// longKeys are the keys that may have very many entries.
var longKeys = []string{"tenants", "routes", "aliases", "mailboxes", "domain_settings"}

// decodeTopLevel decodes all but longKeys, which can take seconds and a gigabyte. Most checks need
// those, and would report false errors without them.
func (l *File) decodeTopLevel(tree *node, s Source, root reflect.Value) {
	tree.pairs = slices.DeleteFunc(tree.pairs, func(p pair) bool { return slices.Contains(longKeys, p.key) })
	s.Environ = slices.DeleteFunc(slices.Clone(s.Environ), tenantVariable.MatchString)
	l.decode(tree, s, root)
	l.checkListeners() // which names them for the next check
	l.checkSockets()
	l.setHashes()
}
