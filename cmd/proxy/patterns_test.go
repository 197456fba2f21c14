package main

import (
	"fmt"
	"strings"
	"testing"
)

func TestBackspaceInAPatternGetsANote(t *testing.T) {
	const base = `hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
routes: [{domains: [y.test], servers: [{address: "127.0.0.1:9"}], tls: none}]
`
	check := func(level, when string) (code, notes int) {
		code, out, _ := command(t, base+fmt.Sprintf(level, "user_rules: [{name: a, score: 1, when: "+when+"}]"), "check-config", "--strict", "-")
		return code, strings.Count(out, "note: a pattern has a backspace")
	}
	for _, level := range []string{
		"%s", "outgoing: {%s}", "domain_settings: {y.test: {%s}}", "mailboxes: {a@y.test: {%s}}",
		"tenants: [{name: t, domains: [y.test], %s}]", "groups: [{name: g, members: [a@y.test], %s}]",
	} {
		usual, _ := check(level, "'tls'")
		for when, want := range map[string]int{
			`'helo matches "\bx"'`:                      1,
			`'any(headers("to"), # not matches "x\b")'`: 1,
			"\"helo matches `\\bx`\"":                   1, // YAML makes this one
			"'helo matches `\\bx`'":                     0,
			`'helo matches "\\bx" or helo == "\b"'`:     0,
		} {
			if code, notes := check(level, when); code != usual || notes != want {
				t.Errorf("%s in %s: exit %d with %d notes, want %d with %d", when, level, code, notes, usual, want)
			}
		}
	}
}
