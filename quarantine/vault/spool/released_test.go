package spool

import (
	"bytes"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/mail/wire"
	"sluice/test/released"
)

func TestReleasedRegistersOpen(t *testing.T) {
	all := released.Second.Registers(t, numbering.SpoolRegister)
	if waits := all[[16]byte{}]; !bytes.Equal(waits, []byte{registerFormat}) {
		t.Errorf("the mark that mail waits is %x", waits)
	}
	if got := parseOutage(all[target{route: "school.test"}.key()]).UTC().Format(time.DateOnly); got != "2026-12-27" {
		t.Errorf("the route is down since %s", got)
	}
}

func TestReleasedRecipientsAreKnown(t *testing.T) {
	released.Second.Bubble(t, func(t *testing.T, _ released.Tokens) {
		pod := cluster.New(cluster.Config{Secrets: released.Second.Secrets(t)})
		if err := pod.Attach(released.Second.OldProcess(t)); err != nil {
			t.Fatal(err)
		}
		for address, want := range map[string]byte{"sue@shop.test": confirmed, "new@shop.test": 0} {
			to, err := wire.ParsePath(address)
			if got, _ := pod.Labels(subjectOf("shop", to)); err != nil || got[0] != want {
				t.Errorf("%s has the label %d, want %d: %v", address, got[0], want, err)
			}
		}
	})
}
