package config

import (
	"strings"
	"testing"
	"time"

	"sluice/policy"
)

// spoolFile returns a file whose first route has these further keys.
func spoolFile(keys string) string {
	return `hostname: mx.test
listeners: [{address: ":25"}]
vault: {key: key}
routes:
  - {domains: [y.test], servers: [{address: "127.0.0.1:9"}]` + keys + `}
  - {name: out, mx: true}
  - {name: box, recipient: box@y.test, servers: [{address: "127.0.0.1:9"}]}
`
}

func TestSpoolIsOnEvenIfEmpty(t *testing.T) {
	none, empty, flagged := loadText(t, spoolFile("")), loadText(t, spoolFile(", spool: {}")), loadText(t, spoolFile(""), "routes.0.spool.after=5m")
	if none.Policy.Route("y.test").Spool != nil || strings.Contains(none.Dump(true), "spool") {
		t.Error("a route has a spool without the key")
	}
	for _, l := range []*File{empty, flagged, loadText(t, empty.Dump(false)), loadText(t, flagged.Dump(false))} {
		if got := l.Policy.Route("y.test").Spool; got == nil || *got != (policy.Spool{After: 5 * time.Minute, Keep: 14 * 24 * time.Hour}) {
			t.Errorf("spool %+v of\n%s", got, l.Dump(false))
		}
		if l.Hash == none.Hash || l.Hash != empty.Hash {
			t.Errorf("hash %s; with an empty spool %s, without one %s", l.Hash, empty.Hash, none.Hash)
		}
	}
}

func TestSpoolProblems(t *testing.T) {
	good := spoolFile(", spool: {after: 0s, keep: 1s, bounce: out}")
	for _, c := range []struct {
		text, problem string
		warning       bool
	}{
		{good, "", false},
		{spoolFile(", spool: {}"), "no sender is told", true},
		{spoolFile(", spool: {}") + `relay: {routes: [{domains: ["*"], mx: true}]}`, "", false},
		{spoolFile(", spool: {bounce: y.test}"), "the route itself", true},
		{spoolFile(", spool: {bounce: ou}"), "no route has this name", false},
		{spoolFile(", spool: {bounce: vault}"), "no route has this name", false},
		{spoolFile(", spool: {bounce: box}"), "to one recipient", false},
		{spoolFile(", spool: {keep: 0s}"), "less than 1s", false},
		{spoolFile(", spool: true"), "want a map", false},
		{strings.Replace(good, "vault: {key: key}\n", "", 1), "needs a vault", false},
		{strings.Replace(good, "domains: [y.test]", "name: other", 1), "only a route with domains", false},
	} {
		_, found := Load(Source{File: "-", Stdin: strings.NewReader(c.text)}, noModules)
		if c.problem == "" && len(found) == 0 {
			continue
		}
		if len(found) != 1 || c.problem == "" || !strings.Contains(found[0].String(), c.problem) || found[0].Warning != c.warning {
			t.Errorf("%v, want %q for\n%s", found, c.problem, c.text)
		}
	}
}
