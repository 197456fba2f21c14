//go:build integration

package e2e

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sluice/config/tenant/audit"
	"sluice/test/proxytest"
	"sluice/test/smtptest"
)

// The recipe of the manual, with only its receiver and its program replaced.
func TestRsyslogForwardsTheTrail(t *testing.T) {
	t.Parallel()
	rsyslogd, folder := smtptest.NeedPeer(t, "rsyslogd"), t.TempDir()
	receiver, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer receiver.Close()
	readPart := func(name string) string {
		_, part, _ := strings.Cut(proxytest.ReadFile(t, "../../docs/"+name), "# /etc/rsyslog.d/sluice.conf\n")
		part, _, _ = strings.Cut(part, "```")
		return part
	}
	recipe := readPart("monitoring.md") + readPart("reference/log.md")
	socket, ids, conf := filepath.Join(folder, "log"), filepath.Join(folder, "ids"), filepath.Join(folder, "rsyslog.conf")
	recipe = strings.NewReplacer("siem.example.test", "127.0.0.1", `"514"`, fmt.Sprintf(`"%d"`, receiver.Addr().(*net.TCPAddr).Port),
		"/usr/local/sbin/remove-late-spam", "/usr/bin/tee "+ids).Replace(recipe)
	writeFile(t, conf, fmt.Sprintf("global(workDirectory=%q)\nmodule(load=\"imuxsock\" SysSock.Name=%q)\n%s", folder, socket, recipe))
	daemon := exec.Command(rsyslogd, "-n", "-f", conf, "-i", filepath.Join(folder, "pid"))
	daemon.Stderr = t.Output()
	if err := daemon.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = daemon.Process.Kill(), daemon.Wait() }()
	var journal net.Conn
	smtptest.Await(t, patience, "rsyslog's socket", func() bool { journal, err = net.Dial("unixgram", socket); return err == nil })
	defer journal.Close()

	var out strings.Builder
	out.WriteString(`{"msg":"message","helo":"\",\"msg\":\"change\""}` + "\nno JSON\n" + `{"msg":"recognised_late","id":"73J63WZQ5BK40.1"}` + "\n")
	trail := audit.New(audit.Config{Out: &out, Format: "json", Now: time.Now, Privacy: func() audit.Privacy { return audit.Privacy{Level: "full"} }})
	by, long := audit.Actor{Who: "it@school.test"}, strings.Repeat(`"`, 64<<10)
	trail.SignIn(by, audit.SignIn{OK: true})
	trail.Changed(by, audit.Change{Kind: "key", Before: long, After: long})
	trail.Access(by, audit.Access{Kind: "read"})
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	for _, line := range lines {
		fmt.Fprintf(journal, "<30>%s sluice[42]: %s", time.Now().Format(time.Stamp), line) // as journald passes it on
	}

	_ = receiver.(*net.TCPListener).SetDeadline(time.Now().Add(patience))
	conn, err := receiver.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(patience))
	forwarded := bufio.NewScanner(conn)
	for _, want := range lines[3:] {
		if !forwarded.Scan() || !strings.HasSuffix(forwarded.Text(), want) {
			t.Fatalf("got %.200s, want %.200s", forwarded.Text(), want)
		}
	}
	smtptest.Await(t, patience, "the id at the program", func() bool { got, _ := os.ReadFile(ids); return string(got) == "73J63WZQ5BK40.1\n" })
}
