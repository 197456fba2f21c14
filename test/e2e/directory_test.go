//go:build integration

package e2e

import (
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"sluice/policy/problem"
	"sluice/test/smtptest"
)

// startDirectory starts a directory with two people at a domain.
func startDirectory(t *testing.T, domain string) smtptest.Slapd {
	return smtptest.StartSlapd(t, smtptest.SlapdPerson("ann", "mail: listed@"+domain, "proxyAddresses: smtp:further@"+domain, "proxyAddresses: smtp:ops@"+domain)+
		smtptest.SlapdPerson("it", "mail: it@"+domain, "title: postmaster"), "")
}

// followDirectory is a row of TestPodsTogetherWithPeers.
func (g *together) followDirectory() {
	server := startDirectory(g.t, "y.test")
	set := func(password string) {
		g.api(0, "PATCH /settings/tenant:", fmt.Sprintf(`{"recipients": "listed", "ldap": {"url": %q, "ca": %q, "bind": %q, "password": %q, "base": %q, "every": "1s"}}`,
			server.LDAP, smtptest.TheCA().PEM(), smtptest.SlapdBind, password, smtptest.SlapdBase), nil)
	}
	g.takeTrail()
	set(smtptest.SlapdPassword)
	for pod := range g.pods {
		g.awaitReply("550 5.1.1", pod, "a@directory.test", "unlisted@y.test", "unknown")
	}
	g.wantReply("451 ", 1, "a@directory.test", "further@y.test", "our offer")
	g.awaitHeld(2, "listed@y.test", 1)
	if got := g.takeTrail(); !slices.Equal(got, []string{"change command ldap true", "change command recipients true", "change ldap mailboxes true"}) {
		g.t.Errorf("the pods have written %q", got)
	}

	// Whichever pod reads, another goes on after it is killed, and puts back what was removed by hand.
	hasAnn := func(pod int) bool {
		var list struct{ Mailboxes []struct{ Address string } }
		g.api(pod, "GET /mailboxes/tenant:?q=further", "", &list)
		return len(list.Mailboxes) == 1
	}
	reader := slices.IndexFunc(g.members, func(m member) bool {
		answer, err := http.Get("http://" + m.admin + "/metrics")
		if err != nil {
			g.t.Fatal(err)
		}
		defer answer.Body.Close()
		page, _ := io.ReadAll(answer.Body)
		return !strings.Contains(string(page), `sluice_directory_readings_total{result="ok"} 0`)
	})
	other := (reader + 1) % len(g.pods)
	g.stop(reader, syscall.SIGKILL)
	g.api(other, "POST /mailboxes/tenant:", `{"remove": ["listed@y.test"]}`, nil)
	g.await("a reading by another pod", func() bool { return hasAnn(other) })
	g.start(reader)
	g.awaitAll()

	set("wrong")
	for pod := range g.pods {
		g.awaitProblem(pod, "check bind and password")
		g.awaitReply("250 ", pod, "a@directory.test", "unlisted@y.test", fmt.Sprint("new colleague ", pod))
	}
	g.api(0, "PATCH /settings/tenant:", `{"recipients": null, "ldap": null}`, nil)
	g.api(0, "PUT /mailboxes/tenant:", `{"mailboxes": []}`, nil)
	g.await("a page without the directory", func() bool {
		return !slices.ContainsFunc(g.status(0).Problems, func(p problem.Problem) bool { return strings.Contains(p.What, "directory") })
	})
}

func TestDirectoryCommands(t *testing.T) {
	t.Parallel()
	server, folder := startDirectory(t, "school.test"), t.TempDir()
	file, ca := filepath.Join(folder, "sluice.yaml"), filepath.Join(folder, "ca.pem")
	writeFile(t, ca, string(smtptest.TheCA().PEM()))
	writeFile(t, file, fmt.Sprintf(`hostname: mx.test
listeners: [{address: "127.0.0.1:2525"}]
routes: [{domains: [school.test], servers: [{address: %q}]}]
dns: {servers: [%q], timeout: 1m}
console: {operators: [ops@school.test]}
tenants:
  - name: school
    domains: [school.test]
    ldap: {url: %q, ca: %q, bind: %q, password: %q, base: %q, admins: "(title=postmaster)"}
`, smtptest.FreeAddr(t), smtptest.StartDNS(t).Addr, server.LDAPS, ca, smtptest.SlapdBind, smtptest.SlapdPassword, smtptest.SlapdBase))
	read := []string{"directory", "--config", file, "--tenant", "school"}
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{read, 0, `{"mailboxes": [
{"address":"it@school.test","addresses":[],"role":"admin"},
{"address":"listed@school.test","addresses":["further@school.test"],"role":""},
{"address":"ops@school.test","addresses":[],"role":""}
]}`},
		{read[:3], 1, "try --tenant school"},
		{append(read[:5:5], "--set", "tenants.0.ldap.filter=(mial=*)"), 1, "the filter finds no entry"},
		{[]string{"check-config", file, "--set", "tenants.0.ldap.admins=title=x"}, 1, `"admins": write an LDAP filter`},
		{[]string{"check-config", file, "--set", "tenants.0.ldap.ca=" + file}, 1, "no certificate"},
		{[]string{"check-config", file, "--connect"}, 1, "directory of school: read; entries: 2"}, // the mail server is down
		{[]string{"check-config", file, "--connect", "--set", "tenants.0.ldap.bind=cn=x"}, 1, "directory of school: bind: "},
	} {
		if code, out, errs := command(t, "", c.args...); code != c.code || !strings.Contains(out+errs, c.want) {
			t.Errorf("%q: exit %d\n%s%s", c.args, code, out, errs)
		}
	}
}
