package config

import (
	"strings"
	"testing"
)

func loadTopLevel(text string) (*File, Problems) {
	return Load(Source{File: "-", Stdin: strings.NewReader(text)}, nil)
}

func TestTopLevelIsReadBesideLongKeys(t *testing.T) {
	const admin = "admin:\n  address: 127.0.0.1:9\n"
	for name, text := range map[string]string{
		"after a list":            "tenants:\n- name: a\n  domains: [a.test]\n# admin:\n" + admin,
		"before a map":            admin + "aliases:\n  a@a.test: b@a.test\n",
		"a tenant's own key":      "tenants:\n  - name: a\n    admin:\n      address: 127.0.0.1:1\n" + admin,
		"after brackets":          "routes: [\n{domains: [a.test]},\n]\n" + admin,
		"a bracket in column 0":   "routes:\n  - domains: [\n      a.test\n]\n" + admin,
		"a list in brackets":      "routes:\n  [\n  {domains: [a.test]}\n]\n" + admin,
		"a file in braces":        "{\nroutes:\n  [{domains: [a.test]}],\nadmin: {address: \"127.0.0.1:9\"}\n}\n",
		"an anchor within":        "routes:\n  - servers: [{address: &a \"127.0.0.1:9\"}]\nadmin: {address: *a}\n",
		"an indented file":        "  tenants:\n    - name: a\n  admin:\n    address: 127.0.0.1:9\n",
		"a mistake in a long key": "tenants:\n  - name: [a\n" + admin,
	} {
		if l, found := loadTopLevel(text); l.Admin.Address != "127.0.0.1:9" {
			t.Errorf("%s: the address is %q: %v", name, l.Admin.Address, found)
		}
	}
	for _, wrong := range []string{"admin: {adress: x}", " admin: {address: x}", "  admin: {address: x}"} {
		if _, found := loadTopLevel("tenants:\n  - name: a\n  - name: b\n" + wrong + "\n"); len(found) == 0 || found[0].At.Line != 4 {
			t.Errorf("%q: got %v, want a problem in line 4", wrong, found)
		}
	}
}

func TestLongKeysAreNotParsed(t *testing.T) {
	const text = "tenants:\n  - name: a\n    domains:\n      - a.test\n\n  # b\n  - {name: b}\nlog:\n  level: warn\naliases:\n  a@a.test: b@a.test\n"
	if got, want := blankValues(text, longKeys), "tenants:\n\n\n\n\n\n\nlog:\n  level: warn\naliases:\n\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
