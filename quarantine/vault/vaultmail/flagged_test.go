package vaultmail

import (
	"context"
	"errors"
	"testing"

	"sluice/filter"
	"sluice/policy"
	"sluice/quarantine/vault"
	"sluice/quarantine/vault/vaultaccess"
)

// An alarmist finds a virus in all mail, and asks for an action.
type alarmist struct{ action policy.Action }

func (alarmist) Name() string { return "antivirus" }

func (a alarmist) CheckSender(_ context.Context, _ *filter.Session, _ *filter.Envelope, ch *filter.Channel) {
	ch.Publish(policy.Finding{Rule: "antivirus.infected", Force: a.action})
}

func TestReleaseIsFlaggedOnlyWhereVirusesAreQuarantined(t *testing.T) {
	t.Parallel()
	r := startRig(t, options{})
	r.send("250 ", letter("offer", 0), "ann@y.test")
	e := r.await(vault.Held, "ann@y.test")[0]
	for _, action := range []policy.Action{policy.Reject, policy.Quarantine} {
		r.Engines = func() *filter.Chain { return chainOf(t, filter.Entry{Module: alarmist{action}}) }
		reply, err := r.Release(t.Context(), e)
		if _, is := errors.AsType[*vaultaccess.FlaggedError](err); reply.Class() != 5 || is != (action == policy.Quarantine) {
			t.Errorf("%v: %+v, %v", action, reply, err)
		}
	}
	e.Card.Findings = []vault.Finding{{Rule: "antivirus.infected"}}
	r.release(250, e)
}
