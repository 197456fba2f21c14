package settings

import (
	"reflect"
	"strings"
	"testing"

	lists "sluice/config/tenant/mailboxes"
	"sluice/config/tenant/ruleset"
	"sluice/policy"
	"sluice/policy/tenure"
)

func TestRenamedMailboxKeepsItsSettings(t *testing.T) {
	const old, bea = "b.old@school.test", "bea@school.test"
	for name, c := range map[string]struct {
		before []lists.Mailbox
		hasOwn bool // the new address has a setting
		want   string
	}{
		"to a further address":           {[]lists.Mailbox{mailbox(old, bea)}, false, "rival.test strict"},
		"whose old setting was not used": {[]lists.Mailbox{mailbox(old, bea)}, true, "rival.test strict"},
		"to a new address":               {[]lists.Mailbox{mailbox(old)}, false, "rival.test strict"},
		"joins somebody who is unlisted": {[]lists.Mailbox{mailbox(old)}, true, "own.test"},
		"joins another mailbox":          {[]lists.Mailbox{mailbox(old), mailbox(bea)}, false, ""},
		"takes another's address":        {[]lists.Mailbox{mailbox(old), mailbox("tom@school.test", bea)}, false, ""},
	} {
		b := Open(Config{})
		changes := []Change{{Owner: old, Kind: Block, Name: "rival.test", Value: yes}, {Owner: old, Kind: Sensitivity, Value: "strict"}}
		if c.hasOwn {
			changes = append(changes, Change{Owner: bea, Kind: Block, Name: "own.test", Value: yes})
		}
		if err := b.Put(t.Context(), Author{Name: "bea"}, changes...); err != nil {
			t.Fatal(err)
		}
		for _, reading := range [][]lists.Mailbox{c.before, {mailbox(bea, old)}} {
			plan, err := schoolList(b).Replace(reading)
			if err == nil {
				err = b.PutMailboxes(t.Context(), "it", plan)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		var got []string
		for _, r := range b.Of(bea, Block) {
			got = append(got, r.Name)
		}
		for _, r := range b.Of(bea, Sensitivity) {
			got = append(got, r.Value)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func replaceList(t *testing.T, b *Book, all ...lists.Mailbox) {
	t.Helper()
	plan, err := schoolList(b).Replace(all)
	if err == nil {
		err = b.PutMailboxes(t.Context(), "it", plan)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// ruleChanges returns a rule, a protected name and an exception for a mailbox.
func ruleChanges(owner string) []Change {
	return []Change{
		{Owner: owner, Kind: ruleset.Rule, Name: "clear", Value: ruleset.Entry{When: "not tls", Score: new(2.0)}.Encode()},
		{Owner: owner, Kind: ruleset.ProtectedName, Name: "Head Teacher", Value: ruleset.Entry{Addresses: []string{"school.test"}}.Encode()},
		{Owner: owner, Kind: ruleset.Exception, Name: "vendor.test", Value: ruleset.Entry{Rules: []string{"attachment.banned"}}.Encode()},
	}
}

func TestRenamedMailboxKeepsItsRules(t *testing.T) {
	const old, bea = "b.old@school.test", "bea@school.test"
	answer := func(t *testing.T, b *Book, given string) {
		t.Helper()
		q := tenure.Question{ID: b.deeds.of(old).Doubts[0].id(old), Mailbox: bea, Earlier: old}
		if err := b.PutMailboxes(t.Context(), "it", &lists.Plan{Tenant: "school", Answers: []lists.Answer{{Question: q, Given: given}}}); err != nil {
			t.Fatal(err)
		}
	}
	wantRules := func(t *testing.T, b *Book, owner string, want ...Change) {
		t.Helper()
		var got []Change
		for _, c := range ruleChanges(owner) {
			if r, has := b.Get(owner, c.Kind, c.Name); has {
				got = append(got, Change{Owner: r.Owner, Kind: r.Kind, Name: r.Name, Value: r.Value})
			}
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s has %v, want %v", owner, got, want)
		}
	}
	for name, goOn := range map[string]func(*testing.T, *Book){
		"the old address is dropped": func(t *testing.T, b *Book) {
			replaceList(t, b, mailbox(bea))
			wantRules(t, b, bea, ruleChanges(bea)...)
		},
		"it is another person, and then the same": func(t *testing.T, b *Book) {
			answer(t, b, tenure.Other)
			wantRules(t, b, bea)
			answer(t, b, tenure.Same)
			wantRules(t, b, bea, ruleChanges(bea)...)
		},
		"the addresses are swapped back": func(t *testing.T, b *Book) {
			replaceList(t, b, mailbox(old, bea))
			wantRules(t, b, old, ruleChanges(old)...)
		},
		"a removed rule does not come back with the old address": func(t *testing.T, b *Book) {
			saveAll(t, b, Change{Owner: bea, Kind: ruleset.Rule, Name: "clear"})
			replaceList(t, b, mailbox(old, bea))
			wantRules(t, b, old, ruleChanges(old)[1:]...)
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := Open(Config{})
			saveAll(t, b, ruleChanges(old)...)
			replaceList(t, b, mailbox(old))
			replaceList(t, b, mailbox(bea, old))
			wantRules(t, b, bea, ruleChanges(bea)...)
			goOn(t, b)
		})
	}
}

func TestRenameReplacesNoRuleOfTheNewDomain(t *testing.T) {
	const old = "bea@school.test"
	for to, isCarried := range map[string]bool{"bea@college.test": false, "b.new@school.test": true} {
		b := Open(Config{})
		route := policy.Route{Name: "r", Tenant: "school", Domains: []string{"school.test", "college.test"}, Servers: []policy.Server{{Address: "mx.test:25"}}}
		above := policy.Level{UserRules: []policy.UserRule{{Name: "clear", When: "not tls", Score: new(9.0)}}}
		school := policy.Tenant{Name: "school", DomainLevels: map[string]policy.Level{"school.test": above, "college.test": above}}
		if _, err := b.Policy(policy.Settings{Routes: []policy.Route{route}, Tenants: []policy.Tenant{school}}, nil); err != nil {
			t.Fatal(err)
		}
		saveAll(t, b, ruleChanges(old)...)
		replaceList(t, b, mailbox(old))
		replaceList(t, b, mailbox(to, old))
		if _, has := b.Get(to, ruleset.Rule, "clear"); has != isCarried || len(b.Of(to, ruleset.Exception)) != 1 {
			t.Errorf("%s has the rule: %t, and the exceptions %v", to, has, b.Of(to, ruleset.Exception))
		}
	}
}

func TestOldAddressCountsAsCarriedUnlessARuleWasLeftBehind(t *testing.T) {
	const old, bea, further = "b.old@school.test", "bea@school.test", "further@school.test"
	b := Open(Config{})
	route := policy.Route{Name: "r", Tenant: "school", Domains: []string{"school.test"}, Servers: []policy.Server{{Address: "mx.test:25"}}}
	if _, err := b.Policy(policy.Settings{Routes: []policy.Route{route}, Tenants: []policy.Tenant{{Name: "school"}}}, nil); err != nil {
		t.Fatal(err)
	}
	saveAll(t, b, ruleChanges(old)[1:]...)
	replaceList(t, b, mailbox(old, further))
	replaceList(t, b, mailbox(bea, old, further))
	want := func(when, address string, is bool) {
		t.Helper()
		if got := b.People().IsCarried(address); got != is {
			t.Errorf("%s: %s is carried: %t", when, address, got)
		}
	}
	want("never a mailbox", further, false)
	want("after the rename", old, true)
	saveAll(t, b, Change{Owner: bea, Kind: ruleset.Exception, Name: "vendor.test"})
	want("after a removal at the new address", old, true)

	rule := ruleChanges(old)[0] // as a rename by 0.10.0 leaves it
	b.take(encode([]checked{{Change: rule, kind: kindOf(rule.Kind)}}, "it", version{time: b.now().UnixMicro()}))
	want("with a rule left behind", old, false)
	saveAll(t, b, ruleChanges(bea)[0])
	want("after it was entered again", old, true)
}

func TestUndoneRenameKeepsWhatWasLeftBehind(t *testing.T) {
	const old, bea = "b.old@school.test", "bea@school.test"
	b := Open(Config{})
	replaceList(t, b, mailbox(old))
	replaceList(t, b, mailbox(bea, old))
	rule := ruleChanges(old)[0] // as a rename by 0.10.0 leaves it
	b.take(encode([]checked{{Change: rule, kind: kindOf(rule.Kind)}}, "it", version{time: b.now().UnixMicro()}))
	replaceList(t, b, mailbox(old, bea))
	if _, has := b.Get(old, rule.Kind, rule.Name); !has {
		t.Error("the rule is gone")
	}
}
