package settings

import (
	"fmt"
	"testing"

	"sluice/config/tenant/provision"
)

func TestEveryKeyHasAForm(t *testing.T) {
	for _, key := range provision.Keys {
		if keyForms[key.Name].Title == "" {
			t.Errorf("%s has no form", key.Name)
		}
	}
}

func TestServersGetTheirPort(t *testing.T) {
	got := withPorts([]string{"mx.test", "mx.test:26", "192.0.2.1", "2001:db8::1", "[2001:db8::1]", "[::1]:26", "[mx.test]", "mx.test:"})
	if want := "[mx.test:25 mx.test:26 192.0.2.1:25 [2001:db8::1]:25 [2001:db8::1]:25 [::1]:26 mx.test:25 mx.test:]"; fmt.Sprint(got) != want {
		t.Errorf("servers: %q", got)
	}
}
