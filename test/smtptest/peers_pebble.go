//go:build integration

package smtptest

import (
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// A Pebble is Let's Encrypt's authority for tests. TheCA has signed the certificate of its directory.
type Pebble struct {
	Directory string         // URL
	Roots     *x509.CertPool // of the certificates that it issues
	RootPEM   []byte

	log string // the file's name
}

// StartPebble runs a Pebble until the test ends. It finds the names at 127.0.0.1, and asks for the answers to HTTP
// challenges at the port of the address challenges.
func StartPebble(t testing.TB, challenges string, names ...string) *Pebble {
	t.Helper()
	program, dir, addrs := NeedPeer(t, "pebble"), t.TempDir(), FreeAddrs(t, 2)
	var table []string
	for _, name := range names {
		table = append(table, name+". 60 IN A 127.0.0.1")
	}
	_, port, _ := net.SplitHostPort(challenges)
	settings := fmt.Sprintf(`{"pebble": {"listenAddress": %q, "managementListenAddress": %q, "certificate": %q, "privateKey": %[3]q, "httpPort": %s}}`,
		addrs[0], addrs[1], KeyPairFile(t, TheCA().Certificate("localhost")), port)
	if err := os.WriteFile(filepath.Join(dir, "pebble.json"), []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
	at := func(addr string) string { return "https://" + strings.Replace(addr, "127.0.0.1", "localhost", 1) }
	p := &Pebble{Directory: at(addrs[0]) + "/dir", Roots: x509.NewCertPool(), log: filepath.Join(dir, "log")}
	log, err := os.Create(p.log)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	command := exec.Command(program, "-config", filepath.Join(dir, "pebble.json"), "-dnsserver", StartDNS(t, table...).Addr)
	command.Env, command.Stdout, command.Stderr = []string{"PEBBLE_VA_NOSLEEP=1"}, log, log
	client := http.Client{Transport: &http.Transport{TLSClientConfig: TheCA().ClientConfig("localhost"), DisableKeepAlives: true}}
	get := func(url string) (body []byte) {
		if response, err := client.Get(url); err == nil {
			defer response.Body.Close()
			body, _ = io.ReadAll(response.Body)
		}
		return body
	}
	runUntil(t, command, func() bool {
		p.RootPEM = get(at(addrs[1]) + "/roots/0")
		return p.Roots.AppendCertsFromPEM(p.RootPEM) && len(get(p.Directory)) > 0
	})
	return p
}

// Orders returns the number of orders so far.
func (p *Pebble) Orders() int {
	text, _ := os.ReadFile(p.log)
	return strings.Count(string(text), "Added order")
}
