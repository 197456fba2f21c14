package main

import (
	"testing"

	"sluice/internal/testkit/smtptest"
)

// TestKillsWithStores is a short form of "pods --checks folder,bucket".
func TestKillsWithStores(t *testing.T) {
	smtptest.Long(t)
	e, err := newEnv(t.TempDir(), "", false)
	if err != nil {
		t.Fatal(err)
	}
	defer e.close()
	for _, c := range podChecks() {
		if c.name != "folder" && c.name != "bucket" {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			if c.name == "bucket" {
				smtptest.NeedPeer(t, "versitygw")
			}
			r := new(result)
			broken, err := e.runPodCheck(t.Context(), podFlags{kills: 4, seed: 1}, c, r)
			if err != nil || broken > 0 || len(r.Targets) != len(activities) {
				t.Errorf("%v: %+v", err, r.Targets)
			}
		})
	}
}
