package config

import (
	"strings"
	"testing"
)

func TestRulesOfModulesAreCheckedLater(t *testing.T) {
	text := baseConfig + `modules: [{name: own, command: x}]
rules: {own.one: {score: 1}, own.twoo: {score: 1}}
allow: [{sender: 192.0.2.1, rules: [own.two, own.none]}]
`
	l, found := Load(Source{File: "-", Stdin: strings.NewReader(text)}, noModules)
	if len(found) > 0 {
		t.Fatal(found)
	}
	errs, warnings := l.CheckModuleRules([]string{"own.one", "own.two"}).Split()
	if len(errs) != 1 || !strings.Contains(errs[0].Text, `"own.none"`) || len(warnings) != 1 || !strings.Contains(warnings[0].Text, `nearest "own.two"`) {
		t.Errorf("errors: %v\nwarnings: %v", errs, warnings)
	}
}
