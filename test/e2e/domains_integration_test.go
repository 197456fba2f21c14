//go:build integration

package e2e

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sluice/cmd/proxy/setup"
	"sluice/mail/dns"
	"sluice/test/smtptest"
)

// startAsSetUp runs the program with the file that setup writes below root, and returns its address for mail.
func startAsSetUp(t *testing.T, root string) string {
	server, names := &smtptest.Server{Hook: noSuchUser}, smtptest.StartDNS(t)
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	host := setup.ThisHost()
	host.Root, host.DNS = root, dns.Settings{Servers: []string{names.Addr}}
	variables := []string{"SETUP_DOMAINS=y.test", "SETUP_SERVER=" + server.Addr(), "SETUP_DNS_LISTS=no", "SETUP_CLAMD=no"}
	if _, err := setup.PrepareContainer(t.Context(), host, variables, nil, io.Discard); err != nil {
		t.Fatal(err)
	}
	file, addr := root+setup.ConfigFile, smtptest.FreeAddr(t)
	text := regexp.MustCompile(`"[\d.]*:8\d\d\d"`).ReplaceAllStringFunc(page(t, file), func(string) string { return smtptest.FreeAddr(t) })
	writeFile(t, file, strings.Replace(text, `":2525"`, addr, 1)+"\ndns: {servers: ['"+names.Addr+"']}\n")
	start(t, nil, "run", "--config", file).await("ready")
	return addr
}

func TestDomainsGuide(t *testing.T) {
	smtptest.NeedPeer(t, "sqlite3")
	root := t.TempDir()
	addr, blocks := startAsSetUp(t, root), guideBlocks(t, "mail-servers/domains.md", "## Domains in SQL or LDAP")
	paths := strings.NewReplacer("/etc/sluice", root+"/etc/sluice", "/usr/local/sbin", root, "/var/lib/mail", root, "/run/", root+"/",
		"/usr/share/doc/sluice/examples", root+"/examples", "editor ", "test -x ")
	self, _ := os.Executable()
	writeFile(t, filepath.Join(root, "sluice"), "#!/bin/sh\necho $1 >> calls\ntest ! -e no-$1 && "+asProgram+"=1 exec "+self+` "$@"`)
	if err := os.Mkdir(root+"/examples", 0o755); err != nil {
		t.Fatal(err)
	}
	writeFile(t, root+"/examples/sluice-domains", paths.Replace(page(t, "../../deploy/cron/sluice-domains")))
	_, job, _ := strings.Cut(blocks[3], " root ")
	for _, c := range []struct {
		sql, commands string
		works         bool
		reloads       int
		domains       string
	}{
		{"CREATE TABLE domain (domain, active); INSERT INTO domain VALUES ('y.test', 1), ('a.test', 1), ('b.test', 0)", blocks[0] + blocks[2], true, 2, "a.test y.test"},
		{"SELECT 1", job, true, 0, "a.test y.test"},
		{"UPDATE domain SET active = 1", "touch no-reload; " + job, false, 1, "a.test y.test"},
		{"SELECT 1", "rm no-reload; " + job, true, 1, "a.test b.test y.test"},
		{"DELETE FROM domain WHERE domain = 'a.test'", job, true, 1, "b.test y.test"},
		{"INSERT INTO domain VALUES ('*' || char(13) || '*', 1), ('@alias.test', 1), (x'62fc2e74657374', 1), ('a.test', 1)", "(" + job + ") 2> said; grep -q 'Skipped.*@alias.test' said", true, 1, "a.test b.test y.test"},
		{"SELECT 1", job, true, 0, "a.test b.test y.test"},
		{"DELETE FROM domain WHERE domain NOT IN ('b.test', 'y.test')", "seq 10 >> /etc/sluice/domains.txt; " + job, false, 0, "a.test b.test y.test 1 2 3 4 5 6 7 8 9 10"},
		{"SELECT 1", "sed -i '6,$d' /etc/sluice/domains.txt; " + job, false, 0, "a.test b.test y.test 1 2"},
		{"SELECT 1", "./sluice-domains --force", true, 1, "b.test y.test"},
		{"DELETE FROM domain", job, false, 0, "b.test y.test"},
		{"DROP TABLE domain", job, false, 0, "b.test y.test"},
	} {
		shell := exec.Command("sh", "-ec", `chmod +x sluice; : > calls; sqlite3 mail.db "$0"; `+paths.Replace(c.commands), c.sql)
		shell.Dir, shell.Env = root, []string{"PATH=" + root + ":" + os.Getenv("PATH")}
		out, err := shell.CombinedOutput()
		domains := strings.Join(strings.Fields(page(t, root+"/etc/sluice/domains.txt")), " ")
		if reloads := strings.Count(page(t, root+"/calls"), "reload"); (err == nil) != c.works || reloads != c.reloads || domains != c.domains {
			t.Fatalf("%s: %v, %d reloads, %s\n%s", c.sql, err, reloads, domains, out)
		}
		client := smtptest.Dial(t, addr)
		client.Hello()
		client.Do("MAIL FROM:<bo@x.test>")
		for _, domain := range []string{"a.test", "b.test", "y.test"} {
			if reply := client.Do("RCPT TO:<ann@" + domain + ">"); (reply[0] == '2') != strings.Contains(c.domains, domain) {
				t.Errorf("%s: %s gets %s", c.sql, domain, reply)
			}
		}
		client.Close()
	}
}
