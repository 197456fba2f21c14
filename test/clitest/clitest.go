// Package clitest has fixtures that the tests of cmd/proxy/cli and test/e2e share. They import most of the program, so
// they cannot be in proxytest, which the tests of lower packages import.
package clitest

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"sluice/config"
	"sluice/daemon/assemble"
	"sluice/stream"
	"sluice/tracking/maillog"
)

// MustLoad loads a configuration that must have no errors.
func MustLoad(t *testing.T, s config.Source) *assemble.Loaded {
	t.Helper()
	l, found := assemble.Load(s)
	if errs, _ := found.Split(); len(errs) > 0 {
		t.Fatal(errs)
	}
	return l
}

// OwnPolicy is a configuration with the tenant school.
const OwnPolicy = `hostname: mx.test
listeners: [{address: "127.0.0.1:2525"}]
auth: {enabled: false}
routes: [{domains: [school.test], tenant: school, servers: [{address: "127.0.0.1:26"}], tls: none}]
`

// LoadOwnPolicy loads OwnPolicy with more settings.
func LoadOwnPolicy(settings string) (*assemble.Loaded, config.Problems) {
	return assemble.Load(config.Source{File: "-", Stdin: strings.NewReader(OwnPolicy + settings)})
}

// LineOf returns the JSON line for rec.
func LineOf(t testing.TB, c config.Privacy, rec *stream.Record) string {
	t.Helper()
	var out bytes.Buffer
	ring := maillog.NewRing(&out)
	r := maillog.New(ring, config.Log{Format: "json"}, nil)
	r.SetPrivacy(c)
	r.Record(rec)
	ring.Close(time.Minute)
	return out.String()
}
