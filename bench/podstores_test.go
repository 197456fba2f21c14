package main

import (
	"slices"
	"testing"

	"sluice/internal/testkit/smtptest"
)

// TestKillsWithStores is a short form of "pods --checks folder".
func TestKillsWithStores(t *testing.T) {
	smtptest.Slow(t)
	checkKills(t, "folder")
}

// checkKills runs one check of "pods" with four kills.
func checkKills(t *testing.T, check string) {
	e, err := newEnv(t.TempDir(), "", false)
	if err != nil {
		t.Fatal(err)
	}
	defer e.close()
	checks, r := podChecks(), new(result)
	c := checks[slices.IndexFunc(checks, func(c podCheck) bool { return c.name == check })]
	broken, err := e.runPodCheck(t.Context(), podFlags{kills: 4, seed: 1}, c, r)
	if err != nil || broken > 0 || len(r.Targets) != len(activities) {
		t.Errorf("%v: %+v", err, r.Targets)
	}
}
