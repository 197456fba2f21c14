package settings

import (
	"sluice/config/tenant/ruleset"
	"sluice/policy"
)

// checkRuleset returns kind.check for a kind of package ruleset.
func checkRuleset(kind string) func(_, name, value string) (string, string, error) {
	return func(_, name, value string) (string, string, error) {
		name, err := ruleset.Check(kind, name, value)
		if err != nil {
			return "", "", invalid("name", err.Error())
		}
		return name, value, nil
	}
}

func addRuleset(level *policy.Level, kind string, records []record) {
	for _, r := range records {
		ruleset.Apply(level, kind, string(r.name), string(r.value))
	}
}
