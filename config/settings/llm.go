package settings

import (
	"maps"

	"sluice/policy"
	"sluice/policy/catalog"
)

// llmKind, with the value "off", turns the language model off for a tenant. Package backend exports the name.
// Its number is above that of Key, so it is laid over the key rules, whichever was saved first.
const llmKind = "llm"

func checkLLM(_, name, value string) (string, string, error) {
	if value != "" && value != "off" {
		return "", "", invalid("value", "must be off")
	}
	return "", value, checkNoName(name)
}

// turnLLMOff applies a record of the kind llm.
func turnLLMOff(level *policy.Level) {
	rules := map[string]policy.RuleSetting{}
	maps.Copy(rules, level.Rules) // the file's must not change
	for _, name := range catalog.AdverseAnswers {
		r := rules[name]
		r.Off = new(true)
		rules[name] = r
	}
	level.Rules = rules
}
