package console

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"sluice/internal/tenant/factor"
	"sluice/internal/tenant/provision"
	"sluice/internal/tenant/routing"
	"sluice/internal/tenant/ruleset"
	"sluice/policy"
	"sluice/settings"
)

func (c *setup) levels(owner string) []string {
	tenant, _ := c.tenantOf(owner)
	levels := policy.Levels(owner, tenant)
	if withGroup := c.site.LevelsOf(owner); len(withGroup) > len(levels) {
		return withGroup
	}
	return levels
}

// Changed returns what people have set at an owner's own level, without allow and block lists.
func (c *setup) Changed(owner string) (v Values) {
	one := func(kind string) *string {
		for _, r := range c.conf.Book.Of(owner, kind) {
			return &r.Value
		}
		return nil
	}
	for _, r := range c.conf.Book.Of(owner, settings.Threshold) {
		if points, err := strconv.ParseFloat(r.Value, 64); err == nil {
			if t := v.Thresholds.Named(r.Name); t != nil {
				*t = &points
			}
		}
	}
	if mark := one(settings.SubjectMark); mark != nil {
		trimmed := strings.TrimSpace(*mark) // " " means no mark
		v.SubjectMark = &trimmed
	}
	if word := one(settings.Sensitivity); word != nil {
		v.Sensitivity = *word
	}
	if digest := one(settings.Digest); digest != nil {
		_ = json.Unmarshal([]byte(*digest), &v.Digest) // checked when it was saved
	}
	if servers := one(settings.Servers); servers != nil {
		v.Servers = strings.Fields(*servers)
	}
	if word := one(factor.Setting); word != nil {
		v.SecondFactor = *word
	}
	if mode := one(routing.TLS); mode != nil {
		v.TLS = *mode
	}
	for _, r := range c.conf.Book.Of(owner, settings.Alias) {
		if v.Aliases == nil {
			v.Aliases = map[string]string{}
		}
		v.Aliases[r.Name] = r.Value
	}
	v.Language, v.Brand = changedLook(c.conf.Book, owner)
	v.Admins, v.Helpdesk = c.names(owner, settings.Admin), c.names(owner, settings.Helpdesk)
	if name, is := strings.CutPrefix(owner, policy.TenantOwner); is {
		v.Domains = c.site.DomainsOf(name)
	}
	return v
}

func (c *setup) names(owner, kind string) []string {
	var all []string
	for _, r := range c.conf.Book.Of(owner, kind) {
		all = append(all, r.Name)
	}
	return all
}

// under returns v with those settings replaced that w, a more specific level, sets. It ignores the
// people and aliases of w.
func (v Values) under(w Values) Values {
	v.Thresholds = overlay(v.Thresholds, w.Thresholds)
	v.SubjectMark = cmp.Or(w.SubjectMark, v.SubjectMark)
	v.Sensitivity = cmp.Or(w.Sensitivity, v.Sensitivity)
	v.Digest = cmp.Or(w.Digest, v.Digest)
	v.Language, v.Brand = cmp.Or(w.Language, v.Language), w.Brand.Over(v.Brand)
	if len(w.Servers) > 0 {
		v.Servers = w.Servers
	}
	return v
}

// overlay returns t, with each threshold that is set in u replaced by that of u.
func overlay(t, u policy.Thresholds) policy.Thresholds {
	return policy.Thresholds{
		Tag: cmp.Or(u.Tag, t.Tag), Quarantine: cmp.Or(u.Quarantine, t.Quarantine),
		Reject: cmp.Or(u.Reject, t.Reject), Greylist: cmp.Or(u.Greylist, t.Greylist),
	}
}

// inForce returns the settings in force for an owner. Admins, helpdesk and aliases are those of
// its own level.
func (c *setup) inForce(owner string) (v Values) {
	v = c.resolver.InForce(owner)
	own := c.At(owner)
	v.Admins, v.Helpdesk, v.Aliases = own.Admins, own.Helpdesk, own.Aliases
	if strings.HasPrefix(owner, policy.TenantOwner) {
		v.Servers = own.Servers // each of its domains may have others
	}
	return v
}

// At returns the settings made at an owner's own level, in the file or by people, without those of
// the levels above. Allow and block lists are not included.
func (c *setup) At(owner string) Values {
	file, changed := c.conf.Site.File(owner), c.Changed(owner)
	v := Values{}.under(file).under(changed)
	v.Admins, v.Helpdesk = union(file.Admins, changed.Admins), union(file.Helpdesk, changed.Helpdesk)
	if len(file.Aliases)+len(changed.Aliases) > 0 {
		v.Aliases = map[string]string{}
		maps.Copy(v.Aliases, file.Aliases)
		maps.Copy(v.Aliases, changed.Aliases)
	}
	return v
}

func union(a, b []string) []string {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.Compact(all)
}

// findValue returns the value that a change would replace.
func (c *setup) findValue(change settings.Change) string {
	for _, r := range c.conf.Book.Of(change.Owner, change.Kind) {
		if r.Name == change.Name {
			return r.Value
		}
	}
	return ""
}

// findTLS returns the TLS mode that people have set for an owner's servers, at its level or above, or "".
func (c *setup) findTLS(owner string) (mode string) {
	tenant, _ := c.tenantOf(owner)
	for _, level := range policy.Levels(owner, tenant) {
		if level == policy.Everybody && tenant != "" { // it stands for the routes without a tenant
			continue
		}
		for _, r := range c.conf.Book.Of(level, routing.TLS) {
			mode = r.Value
		}
	}
	return mode
}

// hasRule reports whether one of some levels has a user rule of this name in force.
func (c *setup) hasRule(name string, levels []string) bool {
	return slices.ContainsFunc(levels, func(level string) bool {
		return slices.ContainsFunc(c.site.OwnLevel(level).UserRules, func(r policy.UserRule) bool { return r.Name == name })
	})
}

// storeFor is backend.Provisioned.Provided for some settings. File types need no provision.route.
func (c *setup) storeFor(names ...string) (_ provision.Store, ok bool) {
	store, ok := c.site.Provided()
	return store, ok || store.Book != nil && areFileTypes(names)
}

func areFileTypes(names []string) bool { return slices.Equal(names, []string{ruleset.FileTypesKey}) }
