package config

import (
	"fmt"
	"slices"
	"strings"

	"sluice/config/ineffective"
	"sluice/policy"
)

// Review returns what lists the settings that are not in force under a policy: l.Policy, or one with people's changes.
func (l *File) Review(inForce *policy.Snapshot) *ineffective.Review {
	r := ineffective.NewReview(inForce, reviewedFile{l})
	r.Relays, r.MayLackChanges = l.Relays(), len(l.Stores) > 0
	return r
}

// noteIneffective adds a plain note on a setting, and returns its entry.
func (d *decoder) noteIneffective(path, format string, args ...any) *ineffective.Setting {
	d.ineffective = append(d.ineffective, ineffective.Setting{Owner: policy.Everybody, Key: path, Path: path, Reason: fmt.Sprintf(format, args...)})
	return &d.ineffective[len(d.ineffective)-1]
}

// warnIneffective is noteIneffective with a warning.
func (l *File) warnIneffective(path, format string, args ...any) {
	l.noteIneffective(path, format, args...).IsWarning = true
	l.Warnf(path, format, args...)
}

// checkLevels reports those settings of levels that are not in force and get a warning. It needs the policy.
func (l *File) checkLevels() {
	for _, s := range l.Review(l.Policy).ListLevels() {
		if s.IsWarning {
			l.Warnf(s.Path, "%s", s.Reason)
		}
	}
}

// A reviewedFile implements ineffective.File.
type reviewedFile struct{ *File }

func (l reviewedFile) IsSet(prefix, key string) bool {
	return l.isSet(strings.TrimSuffix(prefix+key, "."))
}

func (l reviewedFile) FindLevel(owner string) (level *policy.Level, prefix string) {
	level, source := l.Policy.Own(owner)
	if level == nil {
		return nil, ""
	}
	tenant, isTenant := strings.CutPrefix(owner, policy.TenantOwner)
	if !isTenant {
		tenant = source.Tenant
	}
	groups := l.Groups
	if i, ok := l.index().tenants[tenant]; ok {
		prefix, groups = itemPath("tenants", i)+".", l.Tenants[i].Groups
	}
	switch {
	case isTenant:
		return level, prefix
	case policy.IsGroupOwner(owner):
		return level, prefix + itemPath("groups", slices.IndexFunc(groups, func(g groupSection) bool { return g.Name == source.Key })) + "."
	case strings.Contains(owner, "@"):
		return level, prefix + "mailboxes[" + source.Key + "]."
	case policy.IsPattern(source.Key) && !isSamePattern(owner, source.Key):
		return nil, "" // the level is the pattern's
	}
	return level, prefix + "domain_settings[" + source.Key + "]."
}

// isSamePattern reports whether a name is the pattern that matches it, in whatever spelling.
func isSamePattern(name, pattern string) bool {
	return policy.IsPattern(name) && strings.Count(name, ".") == strings.Count(strings.TrimSuffix(pattern, "."), ".")
}

func (l reviewedFile) ListOthers(inForce *policy.Snapshot) []ineffective.Setting {
	found := decoder{ineffective: slices.Clone(l.ineffective)}
	for i := range l.Routes {
		r := &l.Routes[i]
		for _, owner := range [...]string{policy.Everybody, policy.TenantOwner + r.Tenant} {
			above, _ := inForce.Own(owner)
			if above == nil {
				continue
			}
			if above.Shadow && !r.Shadow && l.isSet(itemPath("routes", i)+".shadow") {
				found.noteIneffective(itemPath("routes", i)+".shadow", ineffective.ModeStaysOn).IsIdle = true
			}
			if above.Soft && !r.Soft && l.isSet(itemPath("routes", i)+".soft") {
				found.noteIneffective(itemPath("routes", i)+".soft", ineffective.ModeStaysOn).IsIdle = true
			}
		}
	}
	for i, k := range l.Relay.Encrypt {
		if k.Tenant == "" && !inForce.Sends("") {
			found.noteIneffective(itemPath("relay.encrypt", i), "it is for clients without a tenant, and there is none; name the tenant whose mail is to be encrypted")
		}
	}
	return found.ineffective
}
