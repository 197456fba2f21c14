package site

import (
	"net/url"
	"strings"
	"testing"

	"sluice/policy"
	"sluice/quarantine/vault"
)

const (
	joinDomains     = `PATCH /settings/b.test {"alias_of": "a.test"}`
	separateDomains = `PATCH /settings/b.test {"alias_of": null}`
)

// wantBlocked checks which of some domains a mailbox's page lists as blocked, and whose mail to an address is.
func (l *life) wantBlocked(address, want string) {
	l.t.Helper()
	var lists struct{ Block []struct{ Entry string } }
	l.must(operatorToken, "GET /lists/"+address, &lists)
	var shown, blocked []string
	for _, domain := range []string{"late.test", "pest.test", "shop.test"} {
		for _, e := range lists.Block {
			if e.Entry == domain {
				shown = append(shown, domain)
			}
		}
		to, _ := policy.ParseMailbox(address)
		if l.anyPod().Policy().Personal(to, policy.Origin{Sender: policy.Mailbox{Local: "a", Domain: domain}}).Listing == policy.Blocked {
			blocked = append(blocked, domain)
		}
	}
	if strings.Join(shown, " ") != want || strings.Join(blocked, " ") != want {
		l.t.Errorf("%s is shown %q and blocks %q, want %q", address, shown, blocked, want)
	}
}

func TestAliasDomainJoinsAndGivesBack(t *testing.T) {
	for _, list := range []string{`[]`, `["kim@a.test"]`} {
		withTwoAddresses(t, func(l *life, it string) {
			l.must(it, "POST "+listOfX+` {"add": `+list+`}`, nil)
			earlier := l.anyPod().signIn(kim2)
			l.must(it, joinDomains, nil)
			l.want(401, earlier, "GET /quarantine") // or she would read that nothing is held
			l.give(vault.Held, kim2, "third")
			user := l.anyPod().signIn(kim)
			l.wantList(user, "/quarantine", "first second third")
			l.wantList(user, "/copies", "copy")
			l.wantBlocked(kim, "pest.test shop.test")
			l.must(user, `POST /lists/kim@a.test {"add": {"allow": ["shop.test"], "block": ["late.test"]}}`, nil)
			l.wantBlocked(kim2, "late.test pest.test")

			l.must(it, separateDomains, nil)
			l.wantList(user, "/quarantine", "first third")
			l.wantList(l.anyPod().signIn(kim2), "/quarantine", "second")
			l.wantBlocked(kim, "late.test")
			l.wantBlocked(kim2, "pest.test")

			l.must(it, joinDomains, nil)
			l.must(it, "DELETE /vault/"+kim, nil)
			if left := l.findEntries(); len(left) != 1 || left["beas"].ID == "" {
				t.Errorf("after Kim's erasure, %d messages are left, want only Bea's", len(left))
			}
			l.must(it, separateDomains, nil)
			l.want(401, earlier, "GET /quarantine")
		})
	}
}

func TestAliasDomainMovesNoRole(t *testing.T) {
	withTwoAddresses(t, func(l *life, it string) {
		l.must(it, joinDomains, nil)
		l.must(it, "POST "+listOfX+` {"add": ["kim@a.test"]}`, nil)
		l.must(operatorToken, `PATCH /settings/tenant:x {"helpdesk": ["kim@b.test"], "recipients": "listed"}`, nil)
		if l.isStaff(kim) || !l.isStaff(kim2) {
			t.Error("the role has left its address")
		}
		for local, lacks := range map[string]bool{"kim": false, "nobody": true} {
			if l.anyPod().Policy().LacksMailbox(policy.Mailbox{Local: local, Domain: "b.test"}) != lacks {
				t.Errorf("%s@b.test is unknown: %v", local, !lacks)
			}
		}
		l.wantList(l.anyPod().signIn(kim), "/quarantine", "first")
		l.must(operatorToken, `PATCH /settings/tenant:x {"helpdesk": []}`, nil)
		l.wantList(l.anyPod().signIn(kim), "/quarantine", "first second")

		l.pods[0].reload(l.load(strings.Replace(l.writeFile(), "console: {", "console: {operators: [Kim@b.test], ", 1)))
		if l.isStaff(kim) || !l.isStaff(kim2) {
			t.Error("the role from the file has left its address")
		}
	})
}

func TestAliasDomainGivesSuccessorsNothing(t *testing.T) {
	withTwoAddresses(t, func(l *life, it string) {
		l.must(it, joinDomains, nil)
		l.must(it, `PATCH /settings/tenant:x {"aliases": {"kim@a.test": "ann@a.test"}}`, nil)
		l.wantList(l.anyPod().signIn("ann@a.test"), "/quarantine", "")
		l.wantBlocked("ann@a.test", "")
	})
	withTwoAddresses(t, func(l *life, it string) {
		l.must(it, joinDomains, nil)
		for _, change := range []string{`{"add": ["kim@a.test"]}`, `{"remove": ["kim@a.test"]}`, `{"add": ["kim@a.test"]}`} {
			l.must(it, "POST "+listOfX+" "+change, nil)
		}
		l.wantList(l.anyPod().signIn(kim), "/quarantine", "")
		l.wantBlocked(kim, "")
	})
}

func TestAliasDomainGivesNamesakesNothing(t *testing.T) {
	withTwoAddresses(t, func(l *life, it string) {
		l.must(it, "POST "+listOfX+` {"add": ["kim@a.test", "kim@b.test"]}`, nil)
		l.must(it, joinDomains, nil)
		l.must(it, "POST "+listOfX+` {"remove": ["kim@b.test"]}`, nil)
		l.give(vault.Held, kim2, "third")
		l.wantList(l.anyPod().signIn(kim), "/quarantine", "first")
		l.wantBlocked(kim, "")
	})
	withTwoAddresses(t, func(l *life, it string) {
		l.must(operatorToken, `PATCH /settings/tenant:x {"helpdesk": ["kim@a.test"]}`, nil)
		l.must(it, joinDomains, nil)
		for _, address := range []string{kim2, "kim+shop@b.test"} {
			l.want(400, operatorToken, `POST /sign-in-links {"for": "`+address+`"}`)
		}
	})
}

func TestListsOfJoinedAddressesAreNotLostInSilence(t *testing.T) {
	withTwoAddresses(t, func(l *life, it string) {
		l.must(it, joinDomains, nil)
		export, err := l.anyPod().Export("", l.anyPod().console.At)
		if err != nil || strings.Contains(export, kim2) || !strings.Contains(export, "pest.test") {
			t.Errorf("the file would separate the addresses, or lack a block: %v\n%s", err, export)
		}
	})
	for alias, want := range map[string]string{
		`"kim@b.test": "kim@a.test"`: "block pest.test", `"kim@a.test": "ann@a.test"`: "stored mail (3 messages)",
	} {
		withTwoAddresses(t, func(l *life, it string) {
			l.must(it, joinDomains, nil)
			var answer struct{ Warnings []string }
			if l.must(it, `PATCH /settings/tenant:x {"aliases": {`+alias+`}}`, &answer); !strings.Contains(strings.Join(answer.Warnings, " "), want) {
				t.Errorf("%s: %q", alias, answer.Warnings)
			}
		})
	}
}

func TestPageSaysWhatAnAliasDomainJoins(t *testing.T) {
	const path = "/domains/b.test/alias"
	withTwoAddresses(t, func(l *life, it string) {
		l.must(operatorToken, `PATCH /settings/tenant:x {"helpdesk": ["bea@b.test"]}`, nil)
		l.must(it, `POST /lists/b.test {"add": {"block": ["wide.test"]}}`, nil)
		l.must(it, `POST /lists/lee@b.test {"add": {"block": ["pest.test"]}}`, nil)
		joined, apart, _ := strings.Cut(l.browse(it, path+"?of=a.test", nil), "Not joined")
		for _, want := range []string{"kim@b.test</bdi> to <b><bdi>kim@a.test", "Stored messages: 2. List entries: 2.", "lee@b.test", "lists of its own (wide.test)"} {
			if !strings.Contains(joined, want) {
				t.Errorf("the preview lacks %q:\n%s", want, joined)
			}
		}
		if !strings.Contains(apart, "bea@b.test") || l.anyPod().Mailbox(kim2) != kim2 {
			t.Errorf("Bea does not stay apart, or the preview has saved:\n%s", apart)
		}
		l.browse(it, path, url.Values{"of": {"a.test"}})
		if page := l.browse(it, "/domains/a.test/alias", url.Values{"of": {"b.test"}}); !strings.Contains(page, "would form a circle") {
			t.Errorf("a circle:\n%s", page)
		}
		if page := l.browse(it, path, nil); !strings.Contains(page, "stays with the address at a.test") || l.anyPod().Mailbox(kim2) != kim {
			t.Errorf("before taking it back:\n%s", page)
		}
		if l.browse(it, path, url.Values{}); l.anyPod().Mailbox(kim2) != kim2 {
			t.Error("it was not taken back")
		}
	})
}

func TestAliasDomainEndsWithItsMainDomain(t *testing.T) {
	inSchool(t, func(l *life, _ *customer) {
		l.must(operatorToken, `PUT /tenants/shop {"domains": ["shop.test", "store.test"]}`, nil)
		l.want(400, operatorToken, `PATCH /settings/store.test {"alias_of": "a.test"}`)
		l.must(operatorToken, `PATCH /settings/store.test {"alias_of": "shop.test"}`, nil)
		for _, domains := range []string{`["store.test"]`, `["shop.test", "store.test"]`} {
			l.must(operatorToken, `PUT /tenants/shop?force=true {"domains": `+domains+`}`, nil)
			if got := l.anyPod().Mailbox("kim@store.test"); got != "kim@store.test" {
				t.Errorf("with %s, the address leads to %s", domains, got)
			}
		}
	})
}
