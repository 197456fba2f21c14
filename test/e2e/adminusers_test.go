package e2e

import (
	"bufio"
	"io"
	"net"
	"strings"
	"testing"

	"sluice/cmd/proxy/cli"
)

const leastConfig = "hostname: mx.y.test\nlisteners: [{address: \":25\"}]\nroutes: [{domains: [y.test], tenant: firm, mx: true}]\n"

func TestCheckConfigSaysWhoOperates(t *testing.T) {
	const token = "console: {tokens: [{name: portal, token: 0123456789abcdef0123456789abcdef, role: operator, tenant: firm}]}"
	for _, c := range []struct {
		settings string
		code     int
		want     string // in the first line
	}{
		{"", cli.ExitDone, "good"},
		{"admin: {users: []}", cli.ExitDone, "good"},
		{`admin: {users: [root, "@sluice-keys", "@root", "54321"]}`, cli.ExitDone, "good"},
		{"admin: {users: [root, rooot]}", cli.ExitDone, `4:23: note: "rooot" admits nobody`},
		{"admin: {users: [root, @sluice-keys]}", cli.ExitFailed, "quotes"},
		{"admin:\n  users:\n    - @sluice-keys", cli.ExitFailed, "quotes"},
		{token, cli.ExitWarnings, `warning: the token "portal" has a tenant, so it is only an admin of "firm"`},
	} {
		code, out, _ := command(t, leastConfig+c.settings+"\n", "check-config", "--strict", "-")
		if first, _, _ := strings.Cut(out, "\n"); code != c.code || !strings.Contains(first, c.want) {
			t.Errorf("%s: exit %d\n%s", c.settings, code, out)
		}
	}
}

// An empty list admits only the service, so a dump must neither invent nor drop one.
func TestDumpKeepsAdminUsers(t *testing.T) {
	for _, users := range []string{"", "  users: []\n", "  users: [root, \"@sluice-keys\", \"0\", \"1001\"]\n"} {
		section := "admin:\n  address: \"127.0.0.1:8025\"\n" + users
		if _, out, errs := command(t, leastConfig+section, "config", "dump", "--effective", "--config", "-"); !strings.Contains(out, section+"routes:") {
			t.Errorf("%q is not in:\n%.400s%s", section, out, errs)
		}
	}
}

// BenchmarkCommandBesideSessions measures the search for a command's socket, with 9,000 sessions open. Both their ends
// are on this host, so it needs 19,000 open files.
func BenchmarkCommandBesideSessions(b *testing.B) {
	h := startHost(b, goodConfig(b, ""), "--set", "admin.users=root")
	for range 9000 {
		conn, err := net.Dial("tcp", h.Mail)
		if err != nil {
			b.Fatal(err)
		}
		defer conn.Close()
		if greeting, err := bufio.NewReader(conn).ReadString('\n'); !strings.HasPrefix(greeting, "220") {
			b.Fatal(greeting, err)
		}
	}
	for b.Loop() {
		if code := program.Run(b.Context(), []string{"list", "show", "--admin", h.Admin}, nil, io.Discard, io.Discard); code != cli.ExitDone {
			b.Fatal("exit ", code)
		}
	}
}
