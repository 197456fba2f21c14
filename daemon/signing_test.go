package daemon

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	oracle "github.com/emersion/go-msgauth/dkim"

	"sluice/config"
	"sluice/mail/dkim/signing"
	"sluice/mail/dns"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/test/smtptest"
)

// A smartHost is a running program whose client sends for x.test from this host. All mail, also that
// for x.test and y.test, goes to one server.
type smartHost struct {
	output *logBuffer
	*Proxy
	t      *testing.T
	dns    *smtptest.DNS
	remote *smtptest.Server
}

func startSmartHost(t *testing.T, relay string) *smartHost {
	t.Helper()
	return startHostWith(t, func(dns, remote string) string { return fmt.Sprintf(smartHostConfig, dns, remote, relay) })
}

// startHostWith starts a program whose configuration is made of the addresses of a name server and a mail server.
func startHostWith(t *testing.T, configuration func(dns, remote string) string, edits ...func(*Proxy)) *smartHost {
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
	if h.Proxy, err = New(t.Context(), mustLoad(t, src), Options{Source: src, Log: log}); err != nil {
		t.Fatal(err)
	}
	for _, edit := range edits {
		edit(h.Proxy)
	}
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- h.Serve(ctx) }()
	t.Cleanup(func() {
		stop()
		<-ended
		h.Close()
	})
	smtptest.Await(t, smtptest.Patience, "readiness", func() bool { return h.unready.Load() == nil })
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

// publishKeys puts the records of the keys into the DNS.
func (h *smartHost) publishKeys() {
	var zone []string
	for _, k := range h.site.Config().Keyring.Keys() {
		zone = append(zone, k.ZoneLine())
	}
	h.dns.Set(h.t, zone...)
}

var sharedRSAKey = sync.OnceValues(func() ([]byte, error) { return signing.MakeKey(signing.RSA) })

// makeSigningKey returns the file of a key. For RSA it is always the same key, as one takes long to make.
func makeSigningKey(t *testing.T, algorithm string) string {
	key, err := sharedRSAKey()
	if algorithm != signing.RSA {
		key, err = signing.MakeKey(algorithm)
	}
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "key")
	writeFile(t, file, string(key))
	return file
}

func (h *smartHost) hasProblem(words string) bool {
	return strings.Contains(fmt.Sprint(h.status.report(h.t.Context()).Problems), words)
}

func TestKeyWithoutRecordIsAdviceUntilMailDependsOnIt(t *testing.T) {
	t.Parallel()
	more := fmt.Sprintf("dkim: [{domain: x.test, selector: r, key: %q}]", makeSigningKey(t, signing.RSA))
	h := startSmartHost(t, more)
	smtptest.Await(t, smtptest.Patience, "the status line", func() bool { return h.hasProblem("does not confirm") })
	want := func(when string, code problem.Code) {
		t.Helper()
		if all := h.status.report(t.Context()).Problems; all[0].Code != code && (code != problem.DKIMPending || all[0].Severity != problem.Advice) {
			t.Errorf("%s: %v", when, all)
		}
	}
	want("at the start", problem.DKIMPending)
	own := []byte("From: sluice@x.test\r\nSubject: Sign in\r\n\r\nlink\r\n")
	if h.server.Deliver(t.Context(), policy.Mailbox{}, policy.Mailbox{Local: "b", Domain: "x.test"}, own); !bytes.Contains(h.last(), []byte("DKIM-Signature")) {
		t.Error("our own mail is not signed")
	}
	want("after our own mail to our own server", problem.DKIMPending)
	h.send("out", "a@x.test", "From: a@x.test\r\n\r\ntext\r\n", "b@z.test")
	want("after outgoing mail", problem.DKIMUnconfirmed)
	if _, err := h.reload(); err != nil {
		t.Fatal(err)
	}
	want("after a reload", problem.DKIMUnconfirmed)

	// Another process has the same key, and only the registers in common.
	keys, other := mustLoad(t, h.options.Source).Keyring, &usedKeys{pod: h.pod}
	go keys.Watch(t.Context(), h.log)
	smtptest.Await(t, smtptest.Patience, "the other process's knowledge", func() bool {
		other.share(t.Context(), keys)
		return other.has(keys.Keys()[0])
	})
}

func TestSigning(t *testing.T) {
	r, e := makeSigningKey(t, signing.RSA), makeSigningKey(t, signing.Ed25519)
	h := startSmartHost(t, fmt.Sprintf("dkim: [{domain: X.test, selector: r, key: %q}, {domain: x.test, selector: e, key: %q}, {domain: y.test, selector: r, key: %[1]q}]", r, e))
	const unconfirmed = "does not confirm r._domainkey.x.test (no key)"
	smtptest.Await(t, smtptest.Patience, "the status line", func() bool { return h.hasProblem(unconfirmed) })
	var page strings.Builder
	if h.writeMetrics(&page); !strings.Contains(page.String(), "\nsluice_dkim_keys_unconfirmed 3\n") {
		t.Error("the gauge is not 3")
	}
	h.publishKeys()
	if _, err := h.reload(); err != nil {
		t.Fatal(err)
	}
	smtptest.Await(t, smtptest.Patience, "the end of the status line", func() bool { return !h.hasProblem("does not confirm") })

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
}
