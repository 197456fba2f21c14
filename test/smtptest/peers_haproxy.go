//go:build integration

package smtptest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// haproxyConfig forwards TCP connections between two loopback addresses. Its time-outs
// are longer than any test.
const haproxyConfig = `
defaults
	mode tcp
	timeout connect 10s
	timeout client 5m
	timeout server 5m
frontend senders
	bind %s
	default_backend sluice
backend sluice
	server sluice %s %s
`

// StartHAProxy runs a real HAProxy in TCP mode in front of server until the
// test ends, and returns the address it listens on. header is "send-proxy" or
// "send-proxy-v2" for a PROXY header of version 1 or 2 with the client's address,
// or "" for none.
func StartHAProxy(t testing.TB, server, header string) string {
	t.Helper()
	program := NeedPeer(t, "haproxy")
	addr := FreeAddr(t)
	config := filepath.Join(t.TempDir(), "haproxy.cfg")
	if err := os.WriteFile(config, fmt.Appendf(nil, haproxyConfig, addr, server, header), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, addr, exec.Command(program, "-db", "-q", "-f", config))
	return addr
}
