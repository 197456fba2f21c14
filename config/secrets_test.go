package config

import (
	"reflect"
	"strings"
	"testing"

	"sluice/policy"
)

// cmd/proxy/cli tries every setting of the file. These come by the API, whose answers end in the logs of its callers.
func TestGivenQuotesNoSecret(t *testing.T) {
	const core = "k3J9x2Qm7Lp0Zr5Tb8Wd1Yc6"
	l := &File{modules: &Modules{Attachments: func(*Attachments) (*policy.Opaque, error) { return nil, nil }}}
	refused := 0
	for _, key := range append(keysOf(reflect.TypeFor[Level]()), "may", "seal_to", "spool", "client") {
		for _, secret := range []string{core, `-----BEGIN PRIVATE KEY-----\n` + core + `\n-----END PRIVATE KEY-----\n`} {
			for _, form := range []string{`"?"`, `["?"]`, `{"?": 1}`, `{"name": "n", "networks": ["?"]}`, `[{"name": "n", "when": "?"}]`} {
				_, found := l.ReadGiven(key, []byte(strings.Replace(form, "?", secret, 1)))
				if refused += len(found); strings.Contains(found.Error(), core[:8]) {
					t.Errorf("%s: %s: %v", key, form, found)
				}
			}
		}
	}
	if refused == 0 {
		t.Error("no value was refused")
	}
}
