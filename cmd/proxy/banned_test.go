package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"sluice/config"
	"sluice/daemon/assemble"
	"sluice/daemon/scan"
	"sluice/mail/mailfile"
	"sluice/test/smtptest"
)

const ownPolicy = `hostname: mx.test
listeners: [{address: "127.0.0.1:2525"}]
auth: {enabled: false}
routes: [{domains: [school.test], tenant: school, servers: [{address: "127.0.0.1:26"}], tls: none}]
`

func loadOwnPolicy(settings string) (*assemble.Loaded, config.Problems) {
	return assemble.Load(config.Source{File: "-", Stdin: strings.NewReader(ownPolicy + settings)})
}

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
		if _, found := loadOwnPolicy("tenants: [{name: school, " + settings + "}]\n"); !regexp.MustCompile(want).MatchString(fmt.Sprint(found)) {
			t.Errorf("%s: %v, want %s", settings, found, want)
		}
	}
}

func TestScanKnowsBansGroupsAndTLS(t *testing.T) {
	file := filepath.Join(files(t, map[string]string{"c": ownPolicy + `banned: {links: [evil.test]}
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
	loaded, found := loadOwnPolicy(export)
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

// BenchmarkBanned scans the real mail in the folder SLUICE_SPAMASSASSIN with all modules, without entries and with the most
// that a level can have. The two take turns and count CPU time, so that other work on the machine hits both alike.
func BenchmarkBanned(b *testing.B) {
	folder := os.Getenv("SLUICE_SPAMASSASSIN")
	if folder == "" {
		b.Skip("SLUICE_SPAMASSASSIN is not set")
	}
	var mail [][]byte
	r := mailfile.Reader{Limit: 100 << 20}
	if err := r.Read([]string{folder}, func(_ string, content []byte) { mail = append(mail, slices.Clone(content)) }); len(mail) == 0 {
		b.Fatal("no mail: ", err)
	}
	var words, links []string
	common := strings.Fields("the your new free click bank account gift money urgent order please now this we")
	for i := range 1000 { // many begin with a word that most mail has
		words = append(words, fmt.Sprintf("%s phrase%d", common[i%len(common)], i))
	}
	for i := range 10_000 {
		links = append(links, fmt.Sprintf("site%d.test", i))
	}
	var scanners [2]*scan.Scanner
	for i, settings := range []string{"", fmt.Sprintf("banned: {words: [%s], links: [%s]}\n", strings.Join(words, ", "), strings.Join(links, ", "))} {
		conf, found := loadOwnPolicy(settings)
		scanners[i] = &scan.Scanner{Ctx: context.Background(), Policy: conf.Policy}
		if _, err := buildScanner(scanners[i], conf, assemble.Shared{}); err != nil {
			b.Fatal(err, found)
		}
		defer scanners[i].Close()
	}
	var spent [2]time.Duration
	for b.Loop() {
		for at := range mail {
			for i, s := range scanners {
				before := readCPUTime(b)
				scanInPieces(s, mail[(at+i*len(mail)/2)%len(mail)], nil) // not the message that is in the caches
				spent[i] += readCPUTime(b) - before
			}
		}
	}
	b.ReportMetric(float64(spent[0].Microseconds())/float64(b.N*len(mail)), "µs/message")
	b.ReportMetric(100*float64(spent[1]-spent[0])/float64(spent[0]), "%-added")
}

func readCPUTime(b *testing.B) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
