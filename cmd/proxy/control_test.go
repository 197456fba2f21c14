package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"sluice/internal/testkit/smtptest"
	"sluice/policy"
)

// TestControlIsForThisHost: whoever can reach the admin address from elsewhere, or by a page
// in the operator's browser, changes nothing and reads no names.
func TestControlIsForThisHost(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, ""))
	for _, c := range []struct {
		method, path, from, origin string
		want                       int
	}{
		{"GET", "/-/api/v1/mail", "127.0.0.1:9", "", http.StatusOK},
		{"GET", "http://spam.test:8025/-/api/v1/mail", "127.0.0.1:9", "", http.StatusForbidden}, // a name that leads here
		{"POST", "http://spam.test:8025/-/console?as=operator", "127.0.0.1:9", "http://spam.test:8025", http.StatusForbidden},
		{"POST", "http://spam.test:8025/-/reports", "127.0.0.1:9", "http://spam.test:8025", http.StatusUnauthorized},
		{"GET", "http://LocalHost/-/lists", "127.0.0.1:9", "", http.StatusOK},
		{"GET", "http://[::1]/-/lists", "[::1]:9", "", http.StatusOK},
		{"GET", "/-/lists", "127.0.0.1:9", "", http.StatusOK},
		{"GET", "/-/lists", "[::1]:9", "", http.StatusOK},
		{"GET", "/-/lists", "192.0.2.1:9", "", http.StatusForbidden},
		{"GET", "/-/explain?subject=y.test", "192.0.2.1:9", "", http.StatusForbidden},
		{"POST", "/-/lists?list=block&entry=spam.test", "192.0.2.1:9", "", http.StatusForbidden},
		{"POST", "/-/lists?list=block&entry=spam.test", "127.0.0.1:9", "http://spam.test", http.StatusForbidden},
		{"POST", "/-/forget?subject=y.test", "127.0.0.1:9", "http://spam.test", http.StatusForbidden},
		{"DELETE", "/-/lists?entry=spam.test", "127.0.0.1:9", "", http.StatusNotFound},
	} {
		if !strings.HasPrefix(c.path, "http:") {
			c.path = "http://127.0.0.1:8025" + c.path
		}
		r := httptest.NewRequest(c.method, c.path, nil)
		r.RemoteAddr = c.from
		if c.origin != "" {
			r.Header.Set("Origin", c.origin)
		}
		w := httptest.NewRecorder()
		p.adminHandler().ServeHTTP(w, r)
		if w.Code != c.want {
			t.Errorf("%s %s from %s: %d %s", c.method, c.path, c.from, w.Code, w.Body)
		}
	}
}

// TestListsByCommand adds entries and checks their effect on mail.
func TestListsByCommand(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, "block: [always.test]\n"))
	listed := func(sender string) policy.Listing {
		m, err := policy.ParseMailbox(sender)
		if err != nil {
			t.Fatal(err)
		}
		snapshot := p.state.Load().setup.Policy
		return snapshot.Scope(policy.Mailbox{Local: "b", Domain: "y.test"}).Listed(m, netip.MustParseAddr("127.0.0.1"))
	}
	add := func(list, entry string, life time.Duration) error {
		_, err := p.addToList(list, entry, life)
		return err
	}
	for _, c := range []struct {
		list, entry string
		life        time.Duration
		problem     string // "": none
	}{
		{"block", "spam.test", time.Hour, ""},
		{"block", "Spam.TEST", 2 * time.Hour, ""}, // the same
		{"allow", "a@always.test 127.0.0.0/8", time.Hour, ""},
		{"deny", "spam.test", time.Hour, "want"},
		{"block", "*@spam.test", time.Hour, `write "spam.test"`},
		{"block", "192.0.2.*", time.Hour, "not an entry"},
		{"block", "sp*m@spam.test", time.Hour, "stands for itself"},
		{"block", "file:/etc/passwd", time.Hour, "not an entry"},
		{"block", "a@spam.test" + strings.Repeat(" 192.0.2.1", 50), time.Hour, "longer"},
		{"block", "spam.test", 0, "lasts"},
		{"block", "spam.test", 1000 * time.Hour, "lasts"},
	} {
		err := add(c.list, c.entry, c.life)
		if c.problem == "" && err != nil || c.problem != "" && (err == nil || !strings.Contains(err.Error(), c.problem)) {
			t.Errorf("%s %s for %s: %v, want %q", c.list, c.entry, c.life, err, c.problem)
		}
	}
	if all := p.listEntries(); len(all) != 2 || all[1].Entry != "Spam.TEST" || time.Until(all[1].Until) < time.Hour {
		t.Errorf("%+v", all)
	}
	for sender, want := range map[string]policy.Listing{
		"a@spam.test": policy.Blocked, "a@always.test": policy.Allowed, "b@always.test": policy.Blocked, "a@x.test": policy.Unlisted,
	} {
		if got := listed(sender); got != want {
			t.Errorf("%s: %d, want %d", sender, got, want)
		}
	}
	if _, err := p.reload(); err != nil {
		t.Fatal(err)
	}
	if listed("a@spam.test") != policy.Blocked {
		t.Error("a reload forgets the lists")
	}
	if err := p.removeFromList("spam.test"); err != nil || listed("a@spam.test") != policy.Unlisted {
		t.Errorf("removed: %v, %d", err, listed("a@spam.test"))
	}
	if _, err := p.addTyped("block", "A <a@x.test>; @spam.test", time.Hour); err != nil || listed("a@x.test") != policy.Blocked || listed("a@spam.test") != policy.Blocked {
		t.Errorf("two entries at once: %v", err)
	}
	if err := p.removeTyped("A <a@x.test>; @spam.test"); err != nil || listed("a@x.test") != policy.Unlisted || listed("a@spam.test") != policy.Unlisted {
		t.Errorf("removed as they were added: %v", err)
	}
	if warning, _ := p.addToList("allow", "y.test", time.Hour); warning == "" {
		t.Error("no warning that everybody can write in the name of y.test")
	}
}

// TestListsOfAllPods: an entry that is added or removed at one pod is so at all, and ends
// by itself.
func TestListsOfAllPods(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	members, files := clusterConfigs(t, 2, "127.0.0.1:9", "")
	pods := startPods(t, files)
	do := func(m member, args ...string) {
		t.Helper()
		if code, out, errs := command(t, "", append(args, "--admin", m.admin)...); code != 0 {
			t.Fatalf("%q: %s%s", args, out, errs)
		}
	}
	blocked := func(m member) bool {
		c := smtptest.Dial(t, m.smtp)
		defer c.Quit()
		c.Hello()
		c.Send("MAIL FROM:<a@spam.test>")
		c.Want("250 *")
		return strings.HasPrefix(c.Do("RCPT TO:<b@y.test>"), "550 5.7.1 [list.block]")
	}
	do(members[0], "list", "add", "block", "spam.test")
	smtptest.Await(t, patience, "the block at the other pod", func() bool { return blocked(members[1]) })
	do(members[1], "list", "remove", "spam.test")
	smtptest.Await(t, patience, "its end at the first", func() bool { return !blocked(members[0]) })
	do(members[0], "list", "add", "block", "spam.test", "--for", "1s")
	for _, m := range members {
		smtptest.Await(t, patience, "the end of an entry's life", func() bool { return !blocked(m) })
	}
	stopPods(pods)
}

// TestExplain prints what the DNS lists have and what pods remember.
func TestExplain(t *testing.T) {
	t.Parallel()
	names := smtptest.StartDNS(t,
		"2.0.0.127.zen.test. A 127.0.0.2", "7.2.0.192.zen.test. A 127.0.0.10", "spam.test.dbl.test. A 127.0.1.2",
		"7.2.0.192.in-addr.arpa. PTR mail.spam.test.", "mail.spam.test. A 192.0.2.7")
	address, admin := smtptest.FreeAddr(t), smtptest.FreeAddr(t)
	file := configFor(t, address, admin, fmt.Sprintf("dns: {servers: [%q]}\nauth: {enabled: false}\ndns_lists:\n"+
		"  - {name: zen, zone: zen.test, codes: {\"127.0.0.10\": 4}}\n  - {name: dbl, zone: dbl.test, ask: [from, links], score: 5}\n", names.Addr))
	pods := startPods(t, []string{file})
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"explain", "192.0.2.7", "--json"}, `{"subject":"192.0.2.7","ptr":"mail.spam.test","lists":[{"name":"zen","code":"127.0.0.10","score":4}],"reputation":{"good":0,"bad":0,"unknown":0,"score":0}}`},
		{[]string{"explain", "Spam.test.", "--json"}, `{"subject":"spam.test","ptr":"","lists":[{"name":"dbl","code":"127.0.1.2","score":5}],"reputation":{"good":0,"bad":0,"unknown":0,"score":0}}`},
		{[]string{"explain", "192.0.2.7"}, "DNS list zen:  127.0.0.10, score 4"},
		{[]string{"explain", "192.0.2.8"}, "nothing is known"},
		{[]string{"explain", "a@spam.test"}, "write spam.test"},
		{[]string{"explain", "Pest+1@gmail.com", "--json"}, `{"subject":"pest@gmail.com",`},
		{[]string{"explain", "spam"}, "want an IP address or a domain"},
		{[]string{"forget", "spam.test"}, "forgotten: spam.test"},
	} {
		if _, out, errs := command(t, "", append(c.args, "--admin", admin)...); !strings.Contains(out+errs, c.want) {
			t.Errorf("%q:\n%s%s\nwant\n%s", c.args, out, errs, c.want)
		}
	}
	stopPods(pods)
}

func TestTypedEntries(t *testing.T) {
	for text, want := range map[string]string{
		"Spam.TEST 192.0.2.1":                   "Spam.TEST 192.0.2.1",
		"Miller, Ann <ann@x.test>; *@spam.test": "ann@x.test|spam.test",
		"\u200bann@x.test":                      "ann@x.test",
		"ann@x.test OK":                         `"OK" is not what this list does`,
		"sp*m@x.test":                           "stands for itself",
		"file:block.txt":                        "not an entry",
		"# ann@x.test":                          "not an entry",
	} {
		entries, _, err := readEntries("block", text)
		if err == nil && strings.Join(entries, "|") != want || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %q, %v", text, entries, err)
		}
	}
}
