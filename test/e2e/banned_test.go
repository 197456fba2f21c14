package e2e

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/test/clitest"
	"sluice/test/smtptest"
)

func TestProblemsOfBansAndGroups(t *testing.T) {
	words := filepath.Join(files(t, map[string]string{"words": "gift cards\r\n*\r\n"}), "words")
	patterns := filepath.Join(files(t, map[string]string{"patterns": "\"gift cards\",\nviagr*\n"}), "patterns")
	for settings, want := range map[string]string{
		`banned: {words: ["file:` + patterns + `"]}`:            "^[^\n]*patterns:2:1: warning: This is no pattern",
		`banned: {words: ["casino, lottery"]}`:                  "5:.*warning.*counts as one entry",
		`banned: {words: ["file:` + words + `"]}`:               "words:2:1.*2 to 200 characters",
		`banned: {words: ["${file:` + words + `}"]}`:            "words:2:1.*2 to 200 characters",
		`banned: {links: [co.uk]}`:                              "5:.*write a whole domain",
		`banned: {links: [www.school.test]}`:                    "5:.*warning.*www.school.test: This is in your own domains",
		`groups: [{name: a, banned: {links: [bit.ly]}}]`:        "5:.*warning.*bit.ly: Many people share",
		`groups: [{name: a, ldap: "(a=b)"}]`:                    "5:.*needs a directory",
		`groups: [{name: a, ldap: "a=b"}]`:                      "5:.*all its brackets",
		`groups: [{name: a, members: [ann@other.test]}]`:        "5:.*not in a domain of this tenant",
		`groups: [{name: "<b>=1\n"}]`:                           "5:.*a name has 1 to 63",
		`groups: [{name: a, rules: {banned.wort: {score: 1}}}]`: "5:.*there is no rule",
	} {
		if _, found := clitest.LoadOwnPolicy("tenants: [{name: school, " + settings + "}]\n"); !regexp.MustCompile(want).MatchString(fmt.Sprint(found)) {
			t.Errorf("%s: %v, want %s", settings, found, want)
		}
	}
}

func TestScanKnowsBansGroupsAndTLS(t *testing.T) {
	file := filepath.Join(files(t, map[string]string{"c": clitest.OwnPolicy + `banned: {links: [evil.test]}
user_rules: [{name: safe, when: 'from_domain == "bank.test" and not tls', action: defer}]
tenants:
  - name: school
    allow: [partner.test, {sender: lab.test, rules: [banned.link]}]
    groups: [{name: finance, members: [ann@school.test], banned: {words: [a b, new account]}}]
`}), "c")
	for _, c := range []struct{ body, flags, want string }{
		{"New account", "--rcpt ann@school.test", `tag +banned.word .*group, entry 2, #.*\n.*\n +The entry is: new account`},
		{"https://evil.test/", "", `reject +banned.link .*top level, entry 1`},
		{"https://evil.test/", "--rcpt bea@school.test --from a@partner.test", `reject +banned.link`},
		{"https://evil.test/", "--rcpt bea@school.test --from a@lab.test", `forgiven \(tenant\) +banned.link`},
		{"Hello", "--rcpt bea@school.test --from a@bank.test", `defer +user.safe`},
		{"New account", "--rcpt bea@school.test --from a@bank.test --tls", `deliver`},
	} {
		args := append([]string{"scan", "--explain", "--config", file, "-"}, strings.Fields(c.flags)...)
		if _, out, errs := command(t, mailOf("a@x.test", "1", c.body+"\r\n"), args...); !regexp.MustCompile(c.want).MatchString(out) {
			t.Errorf("%+v:\n%s%s", c, out, errs)
		}
	}
}

func TestBansAndGroupsByAPI(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	s := startProvider(t, startHeld(t).Addr())
	n := 0
	send := func(to, body, want string) string {
		t.Helper()
		n++
		reply := sendBy(t, s.smtp, "a@x.test", to, mailOf("a@x.test", fmt.Sprint(n), body+"\r\n"))
		if !strings.HasPrefix(reply, want) || strings.Contains(reply, "gift") {
			t.Fatalf("%q to %s: %s, want %s", body, to, reply, want)
		}
		return reply
	}
	s.operate(`PUT /tenants/shop {"domains": ["shop.test", "old.test"], "rules": {"banned.word": {"action": "reject"}},
		"groups": [{"name": "finance", "members": ["sue@shop.test", "al@old.test"]}]}`, "200 ")
	phrases := []string{"${file:/etc/passwd}", "- act now", "=1+1: <b>#a", "file:/etc/passwd", "gift cards"}
	s.operate(`PATCH /settings/group:shop/finance {"banned": {"words": ["'`+strings.Join(phrases, `'", "'`)+`'"], "links": ["bit.ly"]}}`, "200 ", "Many people share")
	s.operate(`POST /lists/group:shop%2Ffinance {"add": {"block": ["spam.test"]}}`, "200 ")
	send("sue@shop.test", "Buy gift cards", "550 ")
	send("tom@shop.test", "Buy gift cards", "250 ")
	s.operate(`POST /mailboxes/tenant:shop {"add": [{"address": "tom@shop.test", "addresses": ["t@shop.test"], "group": "finance"}]}`, "200 ")
	id := regexp.MustCompile(`[0-9A-Z]{13}\.\d+`).FindString(send("t+a@shop.test", "Buy gift cards", "550 "))
	smtptest.Await(t, patience, "the phrase in the story", func() bool { return strings.Contains(s.operate("GET /mail/"+id), `"entry":"gift cards"`) })

	s.operate(`POST /mailboxes/tenant:shop {"add": [{"address": "tom@shop.test", "group": "none"}]}`, "400 ", "no group")
	if page := s.call("operator", "GET", "/mailboxes/tenant:shop?edit=tom@shop.test", ""); !strings.Contains(page, "<option selected>finance") {
		t.Errorf("the form would drop the group: %s", page)
	}
	s.operate(`PATCH /settings/group:shop/none {}`, "404 ")
	s.operate(`PATCH /settings/group:shop/finance {"servers": []}`, "403 ")
	s.operate(`PATCH /settings/tenant:shop {"groups": [{"name": "a", "block": ["file:/etc/passwd"]}]}`, "400 ", "can name files")
	many := make([]string, 1001)
	for i := range many {
		many[i] = fmt.Sprintf(`"w%d"`, i)
	}
	s.operate(`PATCH /settings/tenant:shop {"banned": {"words": [`+strings.Join(many, ",")+`]}}`, "400 ", "at most 1000 words")

	s.operate(`PATCH /settings/tenant:shop?force=true {"domains": ["shop.test"]}`, "200 ") // its member goes with it, and the group stays
	send("sue@shop.test", "https://bit.ly/a", "550 ")

	export := s.call("operator", "GET", "/-/settings?tenant=shop", "")[4:]
	loaded, found := clitest.LoadOwnPolicy(export)
	if loaded.Policy == nil {
		t.Fatalf("%v\n%s", found, export)
	}
	if own, _ := loaded.Policy.Own("group:shop/finance"); own == nil || !slices.Equal(own.Banned.Words, phrases) || own.Block == nil {
		t.Errorf("the export says something else: %v\n%s", found, export)
	}
}

// banInConsole is a row of TestPodsTogether. A message is sent until the change has come, as for a list.
func (g *together) banInConsole() {
	n := 0
	await := func(begins string, pod int) {
		g.await(begins+" for a link", func() bool {
			n++
			return strings.HasPrefix(sendBy(g.t, g.members[pod].smtp, "a@ban.test", "ban@y.test", mailOf("a@ban.test", fmt.Sprint(n), "https://evil.test/\r\n")), begins)
		})
	}
	began := time.Now()
	g.api(0, "PATCH /settings/ban@y.test", `{"banned": {"links": ["evil.test"]}}`, nil)
	for pod := range g.pods {
		await("550 ", pod)
	}
	g.t.Logf("in force on all pods after %v", time.Since(began))
	g.api(2, "PATCH /settings/ban@y.test", `{"banned": null}`, nil)
	await("250 ", 1)
}
