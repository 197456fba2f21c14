package site

import (
	"bytes"
	"index/suffixarray"
	"slices"
	"strings"
	"sync"
	"weak"

	"sluice/policy"
)

// A tenantSearch finds tenants by any part of their names and domains, without reading them all.
type tenantSearch struct {
	mu     sync.Mutex // guards the rest
	policy weak.Pointer[policy.Snapshot]
	lines  *suffixarray.Index // one for each name and each domain
	starts []int              // of each tenant's lines
}

// FindTenants implements backend.Site.
func (s *Site) FindTenants(part string, most int) (names []string) {
	in, x := s.Policy(), &s.index.search
	all := in.Tenants()
	if part == "" {
		return all[:min(len(all), most)]
	}
	if strings.Contains(part, "\n") {
		return nil
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.follow(in)
	found := map[int]bool{}
	for asked, more := min(most, len(all)), true; more && asked > 0 && len(found) < most; asked *= 4 { // a tenant can match many times
		places := x.lines.Lookup([]byte(part), asked)
		for _, at := range places {
			if next, _ := slices.BinarySearch(x.starts, at+1); !found[next] {
				found[next], names = true, append(names, all[next-1])
			}
		}
		more = len(places) == asked
	}
	slices.Sort(names)
	return names[:min(len(names), most)]
}

// follow brings x up to a policy. Most changes leave the names alone, and need no new index.
func (x *tenantSearch) follow(in *policy.Snapshot) {
	if x.policy == weak.Make(in) {
		return
	}
	var text []byte
	x.policy, x.starts = weak.Make(in), x.starts[:0]
	for _, name := range in.Tenants() {
		x.starts = append(x.starts, len(text))
		text = append(append(text, strings.ToLower(name)...), '\n')
		for _, domain := range in.DomainsOf(name) {
			text = append(append(text, domain...), '\n')
		}
	}
	if x.lines == nil || !bytes.Equal(text, x.lines.Bytes()) {
		x.lines = suffixarray.New(text)
	}
}
