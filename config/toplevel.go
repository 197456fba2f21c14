package config

import (
	"reflect"
	"regexp"
	"slices"
)

// tenantVariable matches a variable of the environment that sets something in a tenant or a route.
var tenantVariable = regexp.MustCompile(`(?i)^SLUICE__?(TENANTS|ROUTES)__`)

// decodeTopLevel decodes all but the tenants and routes, which can take seconds and a gigabyte. Most checks need
// those, and would report false errors without them.
func (l *File) decodeTopLevel(tree *node, s Source, root reflect.Value) {
	tree.pairs = slices.DeleteFunc(tree.pairs, func(p pair) bool { return p.key == "tenants" || p.key == "routes" })
	s.Environ = slices.DeleteFunc(slices.Clone(s.Environ), tenantVariable.MatchString)
	l.decode(tree, s, root)
	l.checkListeners() // which names them for the next check
	l.checkSockets()
	l.setHashes()
}
