package site

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"sluice/config/settings"
	"sluice/config/tenant/directory"
	"sluice/config/tenant/provision"
	"sluice/policy"
)

// groupsOf returns the groups of a tenant in a policy.
func groupsOf(in *policy.Snapshot, tenant string) []policy.Group {
	if own, _ := in.Own(policy.TenantOwner + tenant); own != nil {
		return own.Groups
	}
	return nil
}

// GroupNames implements backend.OwnPolicy.
func (s *Site) GroupNames(tenant string) []string {
	names := []string{}
	for _, g := range groupsOf(s.Policy(), tenant) {
		names = append(names, g.Name)
	}
	return names
}

// LevelsOf implements backend.OwnPolicy.
func (s *Site) LevelsOf(owner string) []string { return s.Policy().LevelsOf(owner) }

// GroupFilters returns those by which a tenant's directory finds members.
func GroupFilters(in *policy.Snapshot, tenant string) (all []directory.GroupFilter) {
	for _, g := range groupsOf(in, tenant) {
		if g.LDAP != "" {
			all = append(all, directory.GroupFilter{Name: g.Name, Filter: g.LDAP})
		}
	}
	return all
}

// checkGroupFilters returns an error if a value of the key groups has a wrong filter, which would stop all readings.
func checkGroupFilters(value []byte) error {
	var groups []struct{ LDAP string }
	_ = json.Unmarshal(value, &groups) // package config has checked its form
	for i, g := range groups {
		if err := (directory.GroupFilter{Filter: g.LDAP}).Check(); g.LDAP != "" && err != nil {
			return &provision.Wrong{Field: fmt.Sprintf("groups[%d].ldap", i), Text: err.Error()}
		}
	}
	return nil
}

// addGroup is addOwner for a group. The result has the tenant's whole list, as it replaces that of the file.
func (e *exporter) addGroup(l *exportedLevel, name string, records map[string][]settings.Record) {
	tenant := exportedLevel{file: e.fileOf(l.tenant), changed: e.out[l.tenant]}
	groups := tenant.list("groups")
	l.file = findGroup(groups, name)
	if l.file == nil {
		e.remarks = append(e.remarks, fmt.Sprintf("Left out: the settings of %q, as there is no such group any more.", l.owner))
		return
	}
	for _, kind := range slices.Sorted(maps.Keys(records)) {
		exports[kind](e, l, records[kind])
	}
	maps.Copy(l.file, l.changed)
	sectionOf(e.out, l.tenant)["groups"] = groups
}
