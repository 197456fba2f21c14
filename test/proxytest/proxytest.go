// Package proxytest has the configurations, files and ways to run the program that the tests of the commands, of the
// whole program and of its packages share.
package proxytest

import (
	"bytes"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"sluice/config"
)

// BaseConfig is a good configuration whose server does not answer.
const BaseConfig = `hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
admin: {address: "127.0.0.1:0"}
routes:
  - domains: [y.test]
    servers: [{address: "127.0.0.1:9"}]
    auth: {username: u, password: hunter2}
    tls_name: server.test
`

// GoodConfig returns a source whose file is good and has extra at its end.
func GoodConfig(t testing.TB, extra string) config.Source {
	t.Helper()
	file := filepath.Join(t.TempDir(), "sluice.yaml")
	WriteFile(t, file, BaseConfig+extra)
	return config.Source{File: file}
}

// WriteFile writes a file that only its owner can read.
func WriteFile(t testing.TB, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// ReadFile returns the text of a file.
func ReadFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// StoreSecret is the setting that stores need.
const StoreSecret = "console: {secret: 0123456789abcdef0123456789abcdef}\n"

// TwoTenants continues BaseConfig, whose y.test has no tenant.
const TwoTenants = `  - {domains: [school.test, bücher.test, .sub.test], servers: [{address: "127.0.0.1:9"}]}
  - {domains: [firm.test], servers: [{address: "127.0.0.1:9"}]}
  - {domains: [routed.test], tenant: routed, servers: [{address: "127.0.0.1:9"}]}
tenants:
  - {name: school, domains: [school.test, bücher.test, .sub.test], admins: [Head@Bücher.test], helpdesk: [help@school.test]}
  - {name: firm, domains: [firm.test], admins: [boss@firm.test], may: {users: [lists]}}
`

// A LogBuffer collects log lines.
type LogBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *LogBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *LogBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// SmartHostConfig needs the addresses of the name server and the mail server, and more keys of relay.
const SmartHostConfig = `
hostname: mx.test
listeners: [{name: in, address: "127.0.0.1:0"}, {name: out, address: "127.0.0.2:0", relay: true}]
admin: {address: "127.0.0.3:0"}
dns: {servers: [%q], timeout: 1m}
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
