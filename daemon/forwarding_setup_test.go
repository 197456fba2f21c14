package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"

	"sluice/cmd/proxy/setup"
	"sluice/mail/dns"
	"sluice/test/proxytest"
)

// writeBySetup returns the file that setup writes with its default answers, for a Postfix at server that has no alias.
func writeBySetup(t *testing.T, resolver, server string) string {
	h := &setup.Host{Root: t.TempDir(), IsRoot: true, DNS: dns.Settings{Servers: []string{resolver}}, TryPort: func(string) error { return nil }}
	h.MakeTLSKey, h.MakeDKIMKey = sharedRSAKey, sharedRSAKey
	h.Run = func(_ context.Context, _ *syscall.Credential, program string, args ...string) (string, error) {
		return map[string]string{
			"postconf -x": "myhostname = mx.school.test\nmydestination = school.test\n", "postconf -M": server + " inet n - y - - smtpd\n",
			"getent group": fmt.Sprint("sluice-keys:x:", os.Getgid(), ":"), "/proc/self/exe check-config": `{"route":"school.test","works":true}`,
		}[program+" "+args[0]], nil
	}
	_, err := fmt.Sscanf(server, "127.0.0.1:%d", &h.PostfixPort)
	if err = errors.Join(err, os.MkdirAll(h.Root+"/run/systemd/system", 0o755), os.MkdirAll(h.Root+"/etc/systemd/system/sluice.service", 0o755)); err != nil {
		t.Fatal(err)
	}
	plan, err := setup.NewPlan(t.Context(), h, setup.Answers{Domains: []string{"school.test"}, Store: "nothing"}, true, strings.NewReader(""), io.Discard)
	if err == nil {
		plan.Force = true // the server also stands for all other domains, so it would relay
		err = plan.Apply(t.Context(), io.Discard)
	}
	if err != nil {
		t.Fatal(err)
	}
	return strings.NewReplacer(`":25"`, "\"127.0.0.1:0\"\n    name: in", fmt.Sprintf(`"127.0.0.1:%d"`, h.PostfixPort+1), `"127.0.0.2:0"`,
		`"127.0.0.1:8025"`, `"127.0.0.3:0"`, `":8443"`, `"127.0.0.4:0"`).Replace(proxytest.ReadFile(t, h.Root+setup.ConfigFile))
}

// Setup cannot see .forward files and Sieve rules, so its file must not depend on finding a forwarder.
func TestSetupsFileForwardsButSignsNoForgery(t *testing.T) {
	h := startHostWith(t, func(resolver, remote string) string {
		return strings.NewReplacer("shadow: true", "shadow: false", "greylist: doubt", "greylist: off",
			"tag: 6, quarantine: 10, reject: 15", "tag: 0.1, reject: 1000", // so that the forgery gets in
			"\nrelay:\n", fmt.Sprintf("\nrelay:\n  routes: [{domains: [\"*\"], servers: [{address: %q}], tls: none}]\n", remote),
		).Replace(writeBySetup(t, resolver, remote)) + fmt.Sprintf("dns: {servers: [%q], timeout: 1m}\nauth: {exempt: [127.0.2.9/32]}\n", resolver)
	})
	h.publishForwardingZone()
	h.wantForward("a friend's letter", "x@far.test", h.deliverFrom(farServer, "in", "x@far.test", "ann@school.test", letterOf("x@far.test")), "250")
	h.wantForward("the school's own", head, letterOf(head), "250 school.test")

	forgery := h.deliverFrom(farServer, "in", "x@far.test", "ann@school.test", letterOf(head))
	h.wantForward("a forgery by .forward or Sieve", "x@far.test", forgery, "250")
	h.wantForward("a forgery by SRS", srs, forgery, "550 5.7.1 [outgoing.forged]")
	h.wantForward("a forgery by procmail", "ann@school.test", forgery, "550 5.7.1 [outgoing.forged]")
	if !strings.Contains(forgery, "Subject: [SPAM] Fees") || h.hasProblem("Forwarded mail") || h.hasProblem("Tagged spam") {
		t.Error(forgery, h.status.report(t.Context()).Problems)
	}
}
