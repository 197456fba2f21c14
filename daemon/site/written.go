package site

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"

	"sluice/config"
	"sluice/policy"
)

// WrittenKeys implements backend.OwnPolicy.
func (s *Site) WrittenKeys(owner string) map[string]any {
	if keys, ok := s.findGivenGroup(owner); ok {
		return keys
	}
	_, at := s.written(owner)
	index := s.tenantIndex()
	switch {
	case policy.IsGroupOwner(owner):
		return findGroup(index.dumpTenant(at.Tenant)["groups"], at.Key)
	case !strings.HasPrefix(owner, policy.TenantOwner):
		return index.dumpEntry(owner, at)
	}
	keys := index.dumpTenant(at.Tenant)
	if t := s.section(at.Tenant); t != nil { // with the rights that it inherits
		keys["may"] = section{"users": t.May.Users, "admins": t.May.Admins}
	}
	if rt := provisionRoute(s.conf()); rt != nil && rt.Spool != nil {
		keys["spool"] = section{"after": config.FormatDuration(rt.Spool.After), "keep": config.FormatDuration(rt.Spool.Keep), "bounce": rt.Spool.Bounce}
	}
	return keys
}

// find returns the index of a tenant in the file, or -1 for "", the top level.
func (x *tenantIndex) find(tenant string) (index int, ok bool) {
	if tenant == "" {
		return -1, true
	}
	index, ok = x.byName[tenant]
	return index, ok
}

// dumpTenant returns the keys that the file has for a tenant, without its aliases, mailboxes and domain_settings.
func (x *tenantIndex) dumpTenant(tenant string) section {
	if index, ok := x.find(tenant); ok {
		return parseDump(x.conf.DumpTenant(index))
	}
	return section{}
}

// dumpEntry returns the keys of a mailbox or a domain, which the file has at some place.
func (x *tenantIndex) dumpEntry(owner string, at policy.Source) section {
	if index, ok := x.find(at.Tenant); ok {
		return parseDump(x.conf.DumpEntry(index, mapKeyOf(owner), at.Key))
	}
	return section{}
}

// dumpAliases returns the aliases that the file has for a tenant.
func (x *tenantIndex) dumpAliases(tenant string) map[string]any {
	all := map[string]any{}
	if index, ok := x.find(tenant); ok {
		for alias, mailbox := range x.conf.DumpAliases(index) {
			all[alias] = mailbox
		}
	}
	return all
}

// mapKeyOf returns the key of the map in which the file has the settings of a mailbox or a domain.
func mapKeyOf(owner string) string {
	if strings.Contains(owner, "@") {
		return "mailboxes"
	}
	return "domain_settings"
}

func parseDump(text string) section {
	keys := section{}
	_ = yaml.Unmarshal([]byte(cmp.Or(text, "{}")), &keys) // a dump is YAML
	return keys
}

// findGivenGroup returns the keys of a group, if people have replaced the groups of its tenant.
func (s *Site) findGivenGroup(owner string) (keys section, ok bool) {
	var groups any
	tenant, name, ok := policy.ParseGroupOwner(owner)
	ok = ok && json.Unmarshal([]byte(s.store().Value(policy.TenantOwner+tenant, "groups")), &groups) == nil
	return findGroup(groups, name), ok
}

// findGroup returns an item in a value of the key groups, or nil.
func findGroup(groups any, name string) section {
	all, _ := groups.([]any)
	for _, item := range all {
		if keys, _ := item.(map[string]any); fmt.Sprint(keys["name"]) == name {
			return keys
		}
	}
	return nil
}

// WrittenRoutes implements backend.OwnPolicy.
func (s *Site) WrittenRoutes(owner string) (all []*policy.Route) {
	state := s.State()
	for _, domain := range s.routedDomains(state, owner) {
		if rt := s.fileRoute(state, domain); rt != nil && !slices.Contains(all, rt) {
			all = append(all, rt)
		}
	}
	return all
}
