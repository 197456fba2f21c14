package settings

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"sluice/policy"
)

// Kinds of changes that the console's checklist makes, for the whole installation. Package backend exports the names.
const (
	protectionKind = "protection" // Value: the keys of the file that it turns off, shadow and outgoing.shadow, with a space between
	checklistKind  = "checklist"  // Name: a step, or "all"; Value: a word for what became of it
	forwardingKind = "forwarding" // Value: "yes" turns the top level's rule outgoing.sender off
)

func checkProtection(owner, name, value string) (string, string, error) {
	switch {
	case owner != policy.Everybody:
		return "", "", invalid("owner", "this is for the whole installation only")
	case !slices.Contains([]string{"", "shadow", "outgoing.shadow", "shadow outgoing.shadow"}, value):
		return "", "", invalid("value", "must be shadow, outgoing.shadow, or both")
	}
	return "", value, checkNoName(name)
}

func checkForwarding(owner, name, value string) (string, string, error) {
	switch {
	case owner != policy.Everybody:
		return "", "", invalid("owner", "this is for the whole installation only")
	case value != "" && value != "yes":
		return "", "", invalid("value", "must be yes")
	}
	return "", value, checkNoName(name)
}

func checkStep(owner, name, value string) (string, string, error) {
	switch {
	case owner != policy.Everybody:
		return "", "", invalid("owner", "this is for the whole installation only")
	case !plainName.MatchString(name) || value != "" && !plainName.MatchString(value):
		return "", "", invalid("name", "a step and its state are one word each")
	}
	return name, value, nil
}

// endShadow applies a record of the kind protection to the top level.
func endShadow(level *policy.Level, r record) {
	keys := strings.Fields(string(r.value))
	if slices.Contains(keys, "shadow") {
		level.Shadow = false
	}
	if slices.Contains(keys, "outgoing.shadow") && level.Outgoing != nil {
		level.Outgoing = new(*level.Outgoing) // the file's must not change
		level.Outgoing.Shadow = false
	}
}

// allowForwarding applies a record of the kind forwarding to the top level.
func allowForwarding(level *policy.Level) {
	level.Outgoing = new(*cmp.Or(level.Outgoing, &policy.OutgoingLevel{})) // the file's must not change
	rules := map[string]policy.RuleSetting{}
	maps.Copy(rules, level.Outgoing.Rules)
	rules[policy.RuleOutgoingSender], level.Outgoing.Rules = policy.RuleSetting{Off: new(true)}, rules
}
