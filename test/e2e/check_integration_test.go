//go:build integration

package e2e

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"testing"

	"sluice/cmd/proxy/cli"
	"sluice/filter/literal"
	"sluice/test/smtptest"
)

// check-config --connect tries every engine, and fails if one does not answer.
func TestCheckConnectsEngines(t *testing.T) {
	server := &smtptest.Server{}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	clamd, gone := smtptest.StartClamd(t, literal.EICAR(), ""), smtptest.FreeAddr(t)
	conf := fmt.Sprintf(`hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
routes: [{domains: [y.test], servers: [{address: %q}], tls: none}]
dns: {servers: [%q]}
antivirus: {engines: [{name: av, address: %q, in_memory: true}`, server.Addr(), smtptest.StartDNS(t).Addr, clamd.Addr)
	code, out, errs := command(t, conf+"]}\n", "check-config", "--connect", "-")
	if line := "engine av: " + clamd.Addr + ": ClamAV_"; code != cli.ExitDone || !strings.Contains(out, line) {
		t.Errorf("exit %d, no %q in\n%s%s", code, line, out, errs)
	}
	code, out, _ = command(t, conf+fmt.Sprintf(", {name: second, address: %q, in_memory: true}]}\n", gone), "check-config", "--connect", "--json", "-")
	want := fmt.Sprintf(`{"engine":"second","address":%q,"works":false,"problem":"dial tcp %s: connect: connection refused; start it, or correct its address"}`, gone, gone)
	if code != cli.ExitFailed || !strings.Contains(out, want) {
		t.Errorf("exit %d, no %s in\n%s", code, want, out)
	}
}

// check-config --connect also tries Redis, and does not print its password.
func TestCheckConnectsRedis(t *testing.T) {
	server := &smtptest.Server{}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	redis, gone := smtptest.StartRedis(t).Addr, smtptest.FreeAddr(t)
	operator, err := net.Dial("tcp", redis)
	if err != nil {
		t.Fatal(err)
	}
	defer operator.Close()
	if _, err := fmt.Fprint(operator, "CONFIG SET requirepass hunter2\r\n"); err != nil {
		t.Fatal(err)
	}
	if answer, err := bufio.NewReader(operator).ReadString('\n'); answer != "+OK\r\n" {
		t.Fatal(answer, err)
	}
	conf := fmt.Sprintf(`hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
routes: [{domains: [y.test], servers: [{address: %q}], tls: none}]
dns: {servers: [%q]}
cluster: {secret: %s, redis: "redis://`, server.Addr(), smtptest.StartDNS(t).Addr, strings.Repeat("s", 32))
	for _, c := range []struct {
		address, want string
		exit          int
	}{
		{":hunter2@" + redis, "\nRedis " + redis + ": Redis ", cli.ExitDone},
		{":hunter3@" + redis, "\nRedis " + redis + ": WRONGPASS ", cli.ExitFailed},
		{redis, "\nRedis " + redis + ": NOAUTH ", cli.ExitFailed},
		{":hunter2@" + gone, "\nRedis " + gone + ": dial tcp " + gone + ": connect: connection refused; start it, or correct its address\n", cli.ExitFailed},
	} {
		code, out, errs := command(t, conf+c.address+"\"}\n", "check-config", "--connect", "-")
		if code != c.exit || !strings.Contains(out, c.want) || strings.Contains(out, "hunter2") {
			t.Errorf("exit %d, want %d and %q in\n%s%s", code, c.exit, c.want, out, errs)
		}
	}
}
