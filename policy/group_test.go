package policy

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"sluice/policy/banlist"
)

// memberships are People with the groups that a directory has found, by local part.
type memberships struct {
	household
	found map[string]string
}

func (p memberships) GroupsOf(_ string, m Mailbox) (byHand, byDirectory string) {
	return "", p.found[m.Local]
}

func banning(words ...string) Level { return Level{Banned: banlist.Entries{Words: words}} }

func departments() Settings {
	school, finance := banning("t"), banning("f")
	finance.Sensitivity, finance.Digest = "strict", &Digest{At: []string{"07:00"}}
	school.Groups = []Group{
		{Name: "finance", Members: []string{"Ann@y.test", "al@z.test", "own@y.test", "postmaster@y.test"}, LDAP: "(a=b)", Level: finance},
		{Name: "staff", Members: []string{"ann@y.test", "bea@y.test", "moved@y.test"}, Level: banning("s")},
	}
	return Settings{
		Routes: []Route{relay("all", "y.test", "z.test")},
		Tenants: []Tenant{{
			Name: "school", Domains: []string{"y.test", "z.test"}, Level: school, DomainLevels: map[string]Level{"z.test": banning("d")},
			Mailboxes: map[string]Level{"own@y.test": banning("m"), "moved@y.test": banning("m"), "ann+own@y.test": banning("m")},
			Aliases:   map[string]string{"info@z.test": "ann@y.test"},
		}},
		People: memberships{found: map[string]string{"found": "finance", "moved": "finance", "stale": "staff"}},
	}
}

func bannedFor(t *testing.T, s *Snapshot, address string) (words string) {
	for _, l := range s.Scope(toMailbox(t, address)).Banned() {
		words += strings.Join(l.Entries, "")
	}
	return words
}

func TestGroupIsBetweenDomainAndMailbox(t *testing.T) {
	s := mustNew(t, departments())
	for address, want := range map[string]string{
		"ann@y.test": "ft", "bea@y.test": "st", "tom@y.test": "t", "al@z.test": "fdt", "own@y.test": "mft", "postmaster@y.test": "ft",
		"info@z.test": "ft", "ann+shop@y.test": "ft", "ann+own@y.test": "mft",
		"found@y.test": "ft", "moved@y.test": "mft", "stale@y.test": "t", "found@other.test": "",
	} {
		if got := bannedFor(t, s, address); got != want {
			t.Errorf("%s has the levels %q, want %q", address, got, want)
		}
	}
	if !s.Scope(toMailbox(t, "postmaster@y.test")).Postmaster() {
		t.Error("a group has ended the reach of a postmaster")
	}
	found := toMailbox(t, "found@y.test")
	if v := s.InForce("found@y.test"); v.Digest.At[0] != "07:00" || s.Personal(found, Origin{}).Sensitivity != 0.7 || s.InForce("tom@y.test").Sensitivity != "" {
		t.Errorf("a member has %+v", v)
	}
	if got := s.LevelsOf("found@y.test"); !slices.Equal(got[2:], []string{"y.test", "group:school/finance", "found@y.test"}) {
		t.Errorf("the levels are %q", got)
	}
}

func TestGroupIsEditedWithItsTenantAlone(t *testing.T) {
	own := departments()
	before := mustNew(t, own)
	own.Routes, own.Edits = nil, map[string]func(*Level){"group:school/staff": func(l *Level) { l.Banned.Words = []string{"e"} }}
	after, err := before.WithTenants([]string{"school"}, own)
	if err != nil {
		t.Fatal(err)
	}
	if got := bannedFor(t, before, "bea@y.test") + " " + bannedFor(t, after, "bea@y.test"); got != "st et" {
		t.Errorf("before and after: %q", got)
	}
}

func TestMembersShareOneScope(t *testing.T) {
	settings := departments()
	g := &settings.Tenants[0].Groups[0]
	for i := range 10_000 {
		g.Members = append(g.Members, fmt.Sprint(i, "@y.test"))
	}
	s, last := mustNew(t, settings), toMailbox(t, "9999@y.test")
	if s.Scope(last) != s.Scope(toMailbox(t, "found@y.test")) || s.Scope(last) == s.Scope(toMailbox(t, "tom@y.test")) {
		t.Error("members have different Scopes, or that of others")
	}
	if n := testing.AllocsPerRun(10, func() { s.Scope(last) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestWrongGroupsAndBans(t *testing.T) {
	for path, spoil := range map[string]func(*Level){
		"groups[0].name":              func(l *Level) { l.Groups[0].Name = "<b>=1\n" },
		"groups[1].name":              func(l *Level) { l.Groups[1].Name = "finance" },
		"groups[1].members[0]":        func(l *Level) { l.Groups[1].Members[0] = "ann@other.test" },
		"groups[0].thresholds.reject": func(l *Level) { l.Groups[0].Level.Thresholds = Thresholds{Tag: points(5), Reject: points(2)} },
		"groups":                      func(l *Level) { l.Groups = make([]Group, 101) },
		"banned.words":                func(l *Level) { l.Banned.Words = make([]string, 1001) },
		"banned.links":                func(l *Level) { l.Banned.Links = make([]string, 10_001) },
	} {
		settings := departments()
		spoil(&settings.Tenants[0].Level)
		_, err := New(settings)
		if all, _ := err.(Errors); len(all) != 1 || all[0].Path != "tenants[0]."+path {
			t.Errorf("%s: %v", path, err)
		}
	}
}
