package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"sluice/cmd/proxy/cli"
	"sluice/daemon/assemble"
	"sluice/test/smtptest"
)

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
	file := configFor(t, address, admin, fmt.Sprintf("dns: {servers: [%q], timeout: 1m}\nauth: {enabled: false}\nblock: [blocked.test]\ndns_lists:\n"+
		"  - {name: zen, zone: zen.test, codes: {\"127.0.0.10\": 4}}\n  - {name: dbl, zone: dbl.test, ask: [from, links], score: 5}\n", names.Addr))
	pods := startPods(t, []string{file})
	client := smtptest.Dial(t, address)
	client.Hello()
	client.Do("MAIL FROM:<a@blocked.test>")
	id := regexp.MustCompile(`\w{13}\.1`).FindString(client.Do("RCPT TO:<b@y.test>"))
	client.Quit()
	smtptest.Await(t, patience, "the entry that has stopped "+id, func() bool {
		_, out, _ := command(t, "", "explain", id, "--admin", admin)
		return strings.Contains(out, "It is blocked for b@y.test by the entry blocked.test (global).")
	})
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
		{[]string{"explain", "4F4HGT0NQ0Y68.1"}, "no message with this id"},
		{[]string{"explain", "spam"}, "want an IP address or a domain"},
		{[]string{"forget", "spam.test"}, "forgotten: spam.test"},
	} {
		if _, out, errs := command(t, "", append(c.args, "--admin", admin)...); !strings.Contains(out+errs, c.want) {
			t.Errorf("%q:\n%s%s\nwant\n%s", c.args, out, errs, c.want)
		}
	}
	stopPods(pods)
}

// The command says what is wrong where an operator sees it, and only there: with
// --quiet a service manager would write it down.
func TestReloadCommand(t *testing.T) {
	src := goodConfig(t, "")
	h := startHost(t, src)
	address, hash := h.Admin, regexp.MustCompile(`sluice_config_info{hash="(.+?)"`).FindStringSubmatch(h.Ask("GET /metrics"))[1]
	for _, c := range []struct {
		name, extra, flag string
		code              int
		stdout, stderr    string // what they contain; empty: nothing at all
	}{
		{"good", "", "--quiet=false", cli.ExitDone, hash, ""},
		{"good, quiet", "", "--quiet", cli.ExitDone, "", ""},
		{"doubtful", "rules: {office.marco: {score: 1}}\n", "--quiet=false", cli.ExitDone, `nearest "office.macro"`, ""},
		{"bad", "canary@y.test: 1\n", "--quiet=false", cli.ExitFailed, "", "canary@y.test"},
		{"bad, quiet", "canary@y.test: 1\n", "--quiet", cli.ExitFailed, "", ""},
	} {
		writeFile(t, src.File, baseConfig+c.extra)
		code, stdout, stderr := command(t, "", "reload", "--admin", address, c.flag)
		if code != c.code || !strings.Contains(stdout, c.stdout) || !strings.Contains(stderr, c.stderr) ||
			c.stdout == "" && stdout != "" || c.stderr == "" && stderr != "" {
			t.Errorf("%s: exit %d\n%s%s", c.name, code, stdout, stderr)
		}
	}
	h.Stop()
	if code, _, stderr := command(t, "", "reload", "--admin", address, "--quiet"); code != cli.ExitFailed || !strings.Contains(stderr, "another admin.address") {
		t.Errorf("nobody there: exit %d, %s", code, stderr)
	}
}

func TestExplainSaysWhatFailed(t *testing.T) {
	t.Parallel()
	server := smtptest.StartDNS(t, "broken.test. SERVFAIL", "in-addr.arpa. SERVFAIL")
	admin := smtptest.FreeAddr(t)
	s := &typedSite{admin: admin}
	s.child = start(t, nil, "run", "--config", configFor(t, smtptest.FreeAddr(t), admin, fmt.Sprintf(`dns: {servers: [%q], timeout: 1m}
dns_lists: [{name: broken, zone: broken.test, score: 5}, {name: good, zone: good.test, score: 5}]
console: {tokens: [{name: root, token: operator-0123456789, role: operator}]}
`, server.Addr)))
	s.await("ready")
	s.awaitPage("/api/v1/status", "The DNS list broken does not work", true)
	code, out, _ := command(t, "", "explain", "192.0.2.1", "--admin", admin)
	if code != 0 || strings.Contains(out, "none has it") || !strings.Contains(out, "host name, DNS list broken\n") {
		t.Errorf("exit %d:\n%s", code, out)
	}
}

func TestManyRecipientsAreWarnedOf(t *testing.T) {
	for n, want := range map[int]bool{1000: false, 1001: true} {
		if _, found := assemble.Load(goodConfig(t, fmt.Sprintf("limits: {recipients: %d}\n", n))); strings.Contains(found.Error(), "is obeyed") != want {
			t.Errorf("%d: %v", n, found)
		}
	}
}
