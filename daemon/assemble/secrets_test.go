package assemble_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"sluice/daemon/assemble"
)

func TestPodSecrets(t *testing.T) {
	of := func(settings string) *assemble.Loaded { return mustLoad(t, goodConfig(t, settings)) }
	a, b := strings.Repeat("a", 32), strings.Repeat("b", 32)
	one, two := of("console: {secret: "+a+"}\n"), of("console: {secret: "+b+"}\n")
	generated := [][]byte{bytes.Repeat([]byte("g"), 32)}
	for _, c := range []struct {
		name      string
		got, want [][]byte
	}{
		{"no secret", of("").PodSecrets(generated), generated},
		{"after a generated one", one.PodSecrets(generated), slices.Concat(generated, one.TableSecrets())},
		{"after one that was removed", two.PodSecrets(one.PodSecrets(generated)), slices.Concat(generated, two.TableSecrets())},
		{"cluster.secret", of("console: {secret: " + a + "}\ncluster: {secret: " + b + "}\n").PodSecrets(generated), [][]byte{[]byte(b)}},
	} {
		if !slices.EqualFunc(c.got, c.want, bytes.Equal) {
			t.Errorf("%s: %q, want %q", c.name, c.got, c.want)
		}
	}
	if s := one.TableSecrets(); len(s) != 1 || bytes.Contains(s[0], []byte(a)) || bytes.Equal(s[0], two.TableSecrets()[0]) {
		t.Errorf("derived: %q", s)
	}
}
