package policy

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"
)

// A ProtectedName is a name that only its owner may show in From. Policy only stores it.
type ProtectedName struct {
	Name string
	// Addresses are the owner's: "local@domain", or a domain for all addresses in it.
	Addresses []string
}

// longestName is the longest protected name, in octets: 200, more than mail programs show.
const longestName = 200

// ProtectedNames returns the protected names of all levels, with addresses in the form of
// Mailbox.AppendTo and domains in that of NormalDomain. The slice must not be changed.
func (sc *Scope) ProtectedNames() []ProtectedName {
	if sc == nil {
		return nil
	}
	return sc.protected
}

// TenantDomains returns the domains of the recipients' tenant, or those without a tenant, sorted.
// A pattern for subdomains counts as its domain. The slice must not be changed.
func (sc *Scope) TenantDomains() []string {
	if sc == nil || sc.domains == nil {
		return nil
	}
	return *sc.domains
}

// layProtected adds a level's protected names to those of the levels before.
func (b *builder) layProtected(sc *Scope, level *Level, path string) {
	sc.protected = slices.Clip(sc.protected) // other levels share it
	for i, p := range level.ProtectedNames {
		at := index(path+"protected_names", i)
		if !strings.ContainsFunc(p.Name, unicode.IsLetter) || len(p.Name) > longestName {
			b.fail(at+".name", "needs a letter, and at most 200 bytes")
		}
		normal := ProtectedName{Name: p.Name}
		for j, text := range p.Addresses {
			address, err := normalAddress(text)
			if err != nil {
				b.fail(index(at+".addresses", j), err.Error())
			}
			normal.Addresses = append(normal.Addresses, address)
		}
		sc.protected = append(sc.protected, normal)
	}
}

func normalAddress(text string) (string, error) {
	if !strings.Contains(text, "@") {
		return parseDomain(text)
	}
	m, err := ParseMailbox(text)
	return string(m.AppendTo(nil)), err
}

// digestProtected adds the protected names to a Scope's ID. Without any it adds nothing.
func (sc *Scope) digestProtected(h io.Writer) {
	for _, p := range sc.protected {
		fmt.Fprintf(h, " protected %q %q", p.Name, p.Addresses)
	}
}

// addTenantDomains fills in what TenantDomains returns. Call it after addOwners.
func (b *builder) addTenantDomains() {
	isNew := b.global.forPostmaster == nil // else the top level is that of an earlier Snapshot
	for _, pattern := range b.patterns {
		if pattern == anyDomain || pattern[0] == '[' {
			continue
		}
		domain := strings.TrimPrefix(pattern, ".")
		if o := b.owners.findPattern(pattern); o != nil {
			o.domains = append(o.domains, domain)
		} else if isNew {
			*b.top.domains = append(*b.top.domains, domain)
		}
	}
	tidy := func(domains *[]string) {
		slices.Sort(*domains)
		*domains = slices.Compact(*domains)
	}
	if isNew {
		tidy(b.top.domains)
	}
	for _, o := range b.newTenants {
		slices.Sort(o.patterns)
		tidy(&o.domains)
	}
}
