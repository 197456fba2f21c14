package main

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	oracle "github.com/emersion/go-msgauth/dkim"

	"sluice/config"
	"sluice/dns"
	"sluice/internal/testkit/smtptest"
	"sluice/policy"
)

// A smartHost is a running program whose client sends for x.test from this host. All mail, also that
// for x.test and y.test, goes to one server.
type smartHost struct {
	output *logBuffer
	*program
	t      *testing.T
	dns    *smtptest.DNS
	remote *smtptest.Server
}

// smartHostConfig needs the addresses of the name server and the mail server, and more keys of relay.
const smartHostConfig = `
hostname: mx.test
listeners: [{name: in, address: "127.0.0.1:0"}, {name: out, address: "127.0.0.2:0", relay: true}]
admin: {address: "127.0.0.3:0"}
dns: {servers: [%q]}
greylist: off
shutdown: {delay: 0s}
tenants: [{name: x}, {name: y}]
routes:
  - {tenant: x, domains: [x.test], servers: [{address: %[2]q}], tls: none}
  - {tenant: y, domains: [y.test], servers: [{address: %[2]q}], tls: none}
relay:
  clients: [{name: x-mail, tenant: x, networks: [127.0.0.0/8]}]
  routes: [{domains: ["*"], servers: [{address: %[2]q}], tls: none}]
  %s
`

func startSmartHost(t *testing.T, relay string) *smartHost {
	t.Helper()
	return startHostWith(t, func(dns, remote string) string { return fmt.Sprintf(smartHostConfig, dns, remote, relay) })
}

// startHostWith starts a program whose configuration is made of the addresses of a name server and a mail server.
func startHostWith(t *testing.T, configuration func(dns, remote string) string) *smartHost {
	t.Helper()
	h := &smartHost{t: t, dns: smtptest.StartDNS(t), remote: &smtptest.Server{Extensions: []string{"PIPELINING", "8BITMIME"}}}
	if err := h.remote.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(h.remote.Close)
	src, log := config.Source{File: filepath.Join(t.TempDir(), "sluice.yaml")}, &logBuffer{}
	writeFile(t, src.File, configuration(h.dns.Addr, h.remote.Addr()))
	h.output = log
	var err error
	if h.program, err = newProgram(&app{ctx: t.Context(), stdout: log, stderr: log}, src, mustLoad(t, src)); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- h.serve(ctx) }()
	t.Cleanup(func() {
		stop()
		<-ended
		h.lines.Close(flushWait)
	})
	smtptest.Await(t, time.Minute, "readiness", func() bool { return h.unready.Load() == nil })
	return h
}

// send sends a message by BDAT to the listener "in" or "out", and returns the reply.
func (h *smartHost) send(listener, from, message string, to ...string) string {
	h.t.Helper()
	for _, s := range h.sockets {
		if s.Name == listener {
			c := smtptest.Dial(h.t, s.Addr().String())
			defer c.Close()
			c.Hello()
			c.Envelope(from, to...)
			if listener == "in" {
				return c.Data(message)
			}
			c.Write(fmt.Sprintf("BDAT %d LAST\r\n%s", len(message), message))
			return c.Reply()
		}
	}
	return ""
}

// last returns the message that the server has got last.
func (h *smartHost) last() []byte {
	all := h.remote.Messages()
	return all[len(all)-1].Content
}

// signers returns the domains of the signatures that go-msgauth accepts, and its errors for the others.
func (h *smartHost) signers(message []byte) (all string) {
	resolver := dns.New(dns.Settings{Servers: []string{h.dns.Addr}})
	defer resolver.Close()
	found, err := oracle.VerifyWithOptions(bytes.NewReader(message), &oracle.VerifyOptions{
		LookupTXT: func(name string) ([]string, error) { return resolver.LookupTXT(h.t.Context(), name) },
	})
	if err != nil {
		return err.Error()
	}
	for _, v := range found {
		if all += v.Domain + " "; v.Err != nil {
			all += v.Err.Error()
		}
	}
	return strings.TrimSpace(all)
}

// publishKeys puts what "dkim records" prints into the DNS.
func (h *smartHost) publishKeys() {
	_, zone, _ := command(h.t, "", "dkim", "records", "--config", h.source.File)
	h.dns.Set(h.t, strings.Split(strings.TrimSpace(zone), "\n")...)
}

func (h *smartHost) hasProblem(words string) bool {
	return strings.Contains(fmt.Sprint(h.report(h.t.Context()).Problems), words)
}

func makeSigningKey(t *testing.T, flags ...string) string {
	_, key, _ := command(t, "", append([]string{"dkim", "key"}, flags...)...)
	file := filepath.Join(t.TempDir(), "key")
	writeFile(t, file, key)
	return file
}

func TestSigning(t *testing.T) {
	r, e := makeSigningKey(t), makeSigningKey(t, "--ed25519")
	h := startSmartHost(t, fmt.Sprintf("dkim: [{domain: X.test, selector: r, key: %q}, {domain: x.test, selector: e, key: %q}, {domain: y.test, selector: r, key: %[1]q}]", r, e))
	const unconfirmed = "does not confirm r._domainkey.x.test (no key)"
	smtptest.Await(t, time.Minute, "the status line", func() bool { return h.hasProblem(unconfirmed) })
	var page strings.Builder
	if h.writeMetrics(&page); !strings.Contains(page.String(), "\nsluice_dkim_keys_unconfirmed 3\n") {
		t.Error("the gauge is not 3")
	}
	if code, out, _ := command(t, "", "check-config", "--connect", h.source.File); code != exitFailed || !strings.Contains(out, `publish: _dmarc.x.test. IN TXT`) ||
		!strings.Contains(out, `signatures fail; publish: e._domainkey.x.test. IN TXT "v=DKIM1; k=ed25519; p=`) {
		t.Errorf("check-config: exit %d, %s", code, out)
	}
	h.publishKeys()
	if _, err := h.reload(); err != nil {
		t.Fatal(err)
	}
	smtptest.Await(t, time.Minute, "the end of the status line", func() bool { return !h.hasProblem("does not confirm") })

	const both = "x.test x.test"
	for _, c := range []struct{ message, want string }{
		{"From: a@x.test\r\n\r\n.mixed\nline ends \r\nand no last one", both}, // Haraka#2856
		{"From: a@x.test\r\nSubject: no body", both},
		{" begins folded\r\nFrom: a@x.test\r\n\r\ntext\r\n", ""},
		{"From: a@y.test\r\n\r\nanother tenant\r\n", ""},
		{"From: a@z.test\r\n\r\nforwarded\r\n", ""},
		{"From: a@x.test\r\nFrom: a@y.test\r\n\r\ntwo\r\n", ""},
	} {
		if reply := h.send("out", "a@x.test", c.message, "b@z.test"); !strings.HasPrefix(reply, "250") {
			t.Fatalf("%q: %s", c.message, reply)
		}
		if got := h.signers(append(h.last(), "\r\n"...)); got != c.want {
			t.Errorf("%q is signed by %q, want %q", c.message, got, c.want)
		}
	}
	own := []byte("From: sluice@y.test\r\nSubject: Sign in\r\n\r\nlink\r\n")
	if reply := h.server.Deliver(t.Context(), policy.Mailbox{}, policy.Mailbox{Local: "b", Domain: "z.test"}, own); reply.Code != 250 || h.signers(h.last()) != "y.test" {
		t.Errorf("our own mail: %v, signed by %q", reply, h.signers(h.last()))
	}

	for keys, want := range map[string]string{
		fmt.Sprintf("{domain: x.test, selector: e, key: %q}, {domain: y.test, selector: r, key: %q}", e, r): "x.test needs an RSA key too",
		fmt.Sprintf("{domain: x.test, selector: r, key: %q}", h.source.File):                                "sluice.yaml: no private key",
	} {
		if code, out, _ := command(t, fmt.Sprintf(smartHostConfig, h.dns.Addr, h.remote.Addr(), "dkim: ["+keys+"]"), "check-config", "-"); code != exitFailed || !strings.Contains(out, want) {
			t.Errorf("exit %d, and %q is not in %s", code, want, out)
		}
	}
}

func TestSourcesOfATenant(t *testing.T) {
	text := strings.Replace(fmt.Sprintf(smartHostConfig, "127.0.0.1:53", "127.0.0.1:25", ""), `routes: [{domains: ["*"], `, `routes: [
    {domains: ["*"], mx: true}, {domains: ["*"], mx: true, tenant: x, ehlo_name: x.mx.test},
    {domains: [bank.test], mx: true, ehlo_name: bank.mx.test}, {domains: [z.test], `, 1)
	l := mustLoad(t, config.Source{File: "-", Stdin: strings.NewReader(text)})
	for tenant, want := range map[string]string{"x": "x.mx.test bank.mx.test ", "y": "mx.test bank.mx.test "} {
		got := ""
		for _, s := range l.FindSources(tenant) {
			got += s.Name + " "
		}
		if got != want {
			t.Errorf("%s sends as %q, want %q", tenant, got, want)
		}
	}
}
