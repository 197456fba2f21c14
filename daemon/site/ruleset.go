package site

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"sluice/config"
	"sluice/config/settings"
	"sluice/config/tenant/ruleset"
	"sluice/policy"
)

// OwnLevel implements backend.OwnPolicy.
func (s *Site) OwnLevel(owner string) *policy.Level {
	if own, _ := s.Policy().Own(owner); own != nil {
		return own
	}
	return &policy.Level{}
}

// Greylists reports whether people have turned greylisting on somewhere, or the file has and they have not turned it off
// for everybody.
func (s *Site) Greylists() bool {
	on := []policy.GreylistMode{policy.GreylistDoubt, policy.GreylistAll}
	for _, owner := range append(slices.Collect(s.book.Find("greylist")), policy.Everybody) {
		if slices.Contains(on, s.OwnLevel(owner).Greylist.Mode) {
			return true
		}
	}
	return s.conf().Greylists() && !slices.Contains(on, s.conf().Greylist.Mode)
}

// WrittenRules implements backend.OwnPolicy.
func (s *Site) WrittenRules(owner string) (w ruleset.Written) {
	given, isGiven := s.findGivenGroup(owner)
	if types := given[ruleset.FileTypesKey]; types != nil {
		text, _ := json.Marshal(types) // it was JSON
		w.FileTypes = &ruleset.FileTypes{Default: true}
		_ = json.Unmarshal(text, w.FileTypes) // checked when it was saved
	}
	c, _ := s.written(owner)
	if c == nil {
		return w
	}
	if own, _ := s.FilePolicy().Own(owner); own != nil {
		w.Level, w.HasDefaultThresholds = *own, owner == policy.Everybody && cmp.Or(c.Thresholds.Tag, c.Thresholds.Quarantine, c.Thresholds.Reject) == nil
	}
	if w.Level.Attachments != nil && !isGiven {
		a := c.Attachments
		w.FileTypes = &ruleset.FileTypes{Default: a.Default, Ban: ruleset.FileChoice(a.Ban), Allow: ruleset.FileChoice(a.Allow)}
	}
	w.Exceptions = map[string][]string{}
	for _, a := range c.Allow {
		if len(a.Rules) > 0 {
			w.Exceptions[a.Sender] = append(w.Exceptions[a.Sender], a.Rules...)
		}
	}
	return w
}

// addRuleset exports the entries of one kind after those of the file.
func (e *exporter) addRuleset(l *exportedLevel, records []settings.Record) {
	for _, r := range records {
		entry, ok := ruleset.Parse(r.Value)
		name := config.Literal(r.Name)
		switch {
		case !ok:
		case r.Kind == ruleset.Exception:
			l.changed["allow"] = append(l.list("allow"), map[string]any{"sender": name, "rules": literals(entry.Rules)})
		case r.Kind == ruleset.ProtectedName:
			l.changed["protected_names"] = append(l.list("protected_names"), map[string]any{"name": name, "addresses": literals(entry.Addresses)})
		default:
			isReplaced := func(item any) bool { old, _ := item.(map[string]any); return fmt.Sprint(old["name"]) == name }
			l.changed["user_rules"] = append(slices.DeleteFunc(l.list("user_rules"), isReplaced), exportRule(name, entry))
		}
	}
}

func exportRule(name string, entry ruleset.Entry) map[string]any {
	rule := map[string]any{"name": name}
	for key, text := range map[string]string{"when": entry.When, "route": entry.Route, "text": entry.Text} {
		if text != "" {
			rule[key] = config.Literal(text)
		}
	}
	if entry.Action != nil {
		rule["action"] = entry.Action.String()
	}
	if entry.Score != nil {
		rule["score"] = withWholeNumbers(*entry.Score)
	}
	return rule
}

func literals(texts []string) []any {
	all := []any{}
	for _, text := range texts {
		all = append(all, config.Literal(text))
	}
	return all
}
