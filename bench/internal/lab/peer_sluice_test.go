package lab

import (
	"strings"
	"testing"
)

func TestSluiceConfig(t *testing.T) {
	c := SluiceConfig{Listen: "127.0.0.1:1", Admin: "127.0.0.1:2", Server: "127.0.0.1:3", MaxConnections: 50, RouteTLS: "none"}
	want := `hostname: mx.test
listeners:
  - address: 127.0.0.1:1
admin: {address: 127.0.0.1:2}
routes:
  - domains: ["y.test"]
    servers: [{address: "127.0.0.1:3", max_connections: 50}]
    tls: none
`
	if got := c.yaml(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	c.Cert, c.Key, c.Implicit, c.CA, c.TLSName, c.Sessions, c.Delay = "c", "k", true, "a", "n", 9, "1s"
	for _, part := range []string{"tls: {cert: c, key: k, implicit: true}", "tls_name: n\n    ca: a", "limits:\n  sessions: 9", "shutdown: {delay: 1s}"} {
		if !strings.Contains(c.yaml(), part) {
			t.Errorf("%q is not in\n%s", part, c.yaml())
		}
	}
}
