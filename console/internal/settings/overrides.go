package settings

import (
	"iter"
	"slices"

	"sluice/config/settings"
	"sluice/config/tenant/ruleset"
	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/policy/routing"
)

// mostOverriding is how many lower levels are sought: 6, one more than web.NameFirst names.
const mostOverriding = 6

// warnOfOwnValues tells the visitor of a form which lower levels do not get what he has saved for an owner.
func (c *Pages) warnOfOwnValues(q *web.Call, owner string, changes []settings.Change) {
	changes = slices.DeleteFunc(slices.Clone(changes), func(change settings.Change) bool { return !isOverridable(change) })
	if q.JSON || len(changes) == 0 || web.IsMailbox(owner) {
		return
	}
	var names []string
	for lower := range c.backend.Adviser().OwnersBelow(q.Context(), owner, c.listChoosers(changes)) {
		overrides := func(change settings.Change) bool { return c.hasOwnValue(lower, change) }
		if lower == owner || !slices.ContainsFunc(changes, overrides) || c.rights.Over(q.Who, lower) < web.Admin {
			continue
		}
		if web.IsMailbox(lower) && c.setup.RecordOwner(lower) != lower { // it leads to a mailbox, whose values count
			continue
		}
		if name := c.setup.NameOwner(lower); !slices.Contains(names, name) {
			names = append(names, name)
		}
		if len(names) == mostOverriding {
			break
		}
	}
	if len(names) > 0 {
		q.Once.Warnings = append(q.Once.Warnings, "These have a value of their own, which comes first: "+web.NameFirst(names)+".")
	}
}

// listChoosers yields the owners who have chosen a digest, a language or a sensitivity, if some changes set that. The
// policy lists a mailbox for any other value of its own, but not for these.
func (c *Pages) listChoosers(changes []settings.Change) iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, change := range changes {
			kind := change.Kind
			if kind == settings.Key && change.Name == "sensitivity" {
				kind = settings.Sensitivity
			} else if kind != settings.Digest && kind != settings.Language {
				continue
			}
			for r := range c.Book.All(kind) {
				if !yield(r.Owner) {
					return
				}
			}
		}
	}
}

// isOverridable reports whether a lower level's value would replace that of a change. Others add up, or are not inherited.
func isOverridable(change settings.Change) bool {
	switch change.Kind {
	case settings.Threshold, settings.SubjectMark, settings.Digest, settings.Language, settings.Brand, ruleset.Rule:
		return true
	case settings.Servers, routing.TLS:
		return change.Owner != policy.Everybody // those are only for the domains without a tenant
	}
	return change.Kind == settings.Key && !slices.Contains([]string{"protected_names", "user_rules", "shadow", "soft"}, change.Name)
}

// hasOwnValue reports whether people or the file have given an owner what a change sets at another level.
func (c *Pages) hasOwnValue(owner string, change settings.Change) bool {
	change.Owner = owner
	if c.setup.FindValue(change) != "" {
		return true
	}
	own := c.backend.OwnLevel(owner)
	switch rule, part, _ := ruleset.ParseRuleKey(change.Name); {
	case change.Kind == settings.Threshold:
		return *own.Thresholds.Named(change.Name) != nil
	case change.Kind == settings.SubjectMark:
		return own.SubjectMark != nil
	case change.Kind == settings.Digest:
		return own.Digest != nil
	case change.Kind == settings.Language:
		return c.backend.File(owner).Language != ""
	case change.Kind != settings.Key:
		return false
	case change.Name == ruleset.FileTypesKey:
		return own.Attachments != nil
	case change.Name == "sensitivity":
		return own.Sensitivity != "" || len(c.Book.Of(owner, settings.Sensitivity)) > 0
	case part == "score":
		return own.Rules[rule].Score != nil
	case part == "action":
		return own.Rules[rule].Action != nil || own.Rules[rule].Off != nil
	}
	return layer{file: own}.formatKey(change.Name) != ""
}
