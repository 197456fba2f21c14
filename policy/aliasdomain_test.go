package policy

import (
	"slices"
	"strings"
	"testing"
)

// withAliasDomains returns settings in which the tenant shop has shop.test, store.test and trade.test.
func withAliasDomains(levels map[string]Level) Settings {
	route := func(tenant string, domains ...string) Route {
		return Route{Name: tenant, Tenant: tenant, Domains: domains, Servers: []Server{{Address: "127.0.0.1:9"}}}
	}
	return Settings{
		Routes:       []Route{route("shop", "shop.test", "store.test", "trade.test"), route("firm", "firm.test")},
		DomainLevels: levels,
	}
}

func TestAliasDomainJoinsAddresses(t *testing.T) {
	settings := withAliasDomains(map[string]Level{"Store.test": {AliasOf: "SHOP.test"}})
	settings.Staff = []string{"Boss@store.test", "root@firm.test"}
	settings.Mailboxes = map[string]Level{"kim@shop.test": {Sensitivity: "strict"}, "own@store.test": {}, "a+b@shop.test": {}}
	settings.Aliases = map[string]string{
		"info@shop.test": "kim@shop.test", "sales@store.test": "lee@shop.test", "desk@trade.test": "kim@store.test",
		"away@shop.test": "bob@firm.test", "back@shop.test": "back@store.test", "root@firm.test": "tom+x@store.test",
	}
	s, err := New(settings)
	if err != nil {
		t.Fatal(err)
	}
	parse := func(address string) Mailbox { m, _ := ParseMailbox(address); return m }
	for address, want := range map[string]string{
		"Kim@STORE.test": "kim@shop.test", "kim+news@store.test": "kim@shop.test", "info@store.test": "kim@shop.test",
		"desk@trade.test": "kim@shop.test", "a+b@store.test": "a+b@shop.test", "kim@trade.test": "kim@trade.test",
		// Explicit entries win.
		"sales@store.test": "lee@shop.test", "own@store.test": "own@store.test",
		// A role stays where it is, also one that comes by an alias.
		"boss@store.test": "boss@store.test", "boss+x@store.test": "boss@store.test", "tom@store.test": "tom@store.test",
		// The main address leads out of the tenant, or back.
		"away@store.test": "away@store.test", "back@store.test": "back@store.test",
	} {
		m := parse(address)
		if got := string(s.Person(m).AppendAddress(nil)); got != want || s.Scope(m) != s.Scope(parse(want)) {
			t.Errorf("%s is %s, want %s and its Scope", address, got, want)
		}
	}
	if _, is := s.Alias(parse("kim@store.test")); is {
		t.Error("a joined address is rewritten")
	}
	if !s.Scope(parse("postmaster@store.test")).Postmaster() {
		t.Error("the postmaster of an alias domain is none")
	}
	var got []string
	for _, m := range s.AliasesThrough(parse("kim@shop.test")) {
		got = append(got, string(m.AppendAddress(nil)))
	}
	if slices.Sort(got); strings.Join(got, " ") != "desk@trade.test info@shop.test info@store.test kim@store.test" {
		t.Errorf("Kim's addresses are %q", got)
	}
}

func TestWrongAliasDomains(t *testing.T) {
	for want, levels := range map[string]map[string]Level{
		"domain_settings[store.test].alias_of: a domain cannot be an alias of itself": {"store.test": {AliasOf: "store.test"}},
		"firm.test does not belong to the same organisation":                          {"store.test": {AliasOf: "firm.test"}},
		"none.test does not belong to the same organisation":                          {"other.test": {AliasOf: "none.test"}},
		"not a pattern":       {".store.test": {AliasOf: "shop.test"}},
		"not a single domain": {"store.test": {AliasOf: ".shop.test"}},
		"circle: shop.test → store.test → shop.test": {"store.test": {AliasOf: "shop.test"}, "shop.test": {AliasOf: "store.test"}},
		"chain: trade.test → store.test → shop.test": {"store.test": {AliasOf: "shop.test"}, "trade.test": {AliasOf: "store.test"}},
	} {
		if _, err := New(withAliasDomains(levels)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	settings := withAliasDomains(nil)
	settings.AliasOf = "shop.test"
	if _, err := New(settings); err == nil || !strings.Contains(err.Error(), "alias_of: only a domain") {
		t.Errorf("at the top level: %v", err)
	}
}
