package notice

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"sluice/cluster/numbering"
	"sluice/policy/problem"
	"sluice/test/released"
)

// Operators are not told again what the release has told them, but they learn of its end.
func TestReleasedProblemIsToldOnce(t *testing.T) {
	var tokens released.Tokens
	released.Fifth.ReadJSON(t, "tokens.json", &tokens)
	s := newSite(t)
	s.now, s.registers = tokens.Time, released.Fifth.Registers(t, numbering.ProblemRegister)
	for _, p := range s.pods {
		p.notifier.Keys = released.Keys()
	}
	down := problem.Problem{Code: problem.ServerDown, Subject: "firm.test 127.0.0.1:39183", Severity: problem.Waiting, What: "mx is down"}
	s.pass(time.Hour, down).want()
	s.pass(time.Hour).want("Resolved: mx is down")
}

func TestReleasedPodPassesOnWhatItHasTold(t *testing.T) {
	s := newSite(t).pass(2 * time.Minute)
	s.pods[0].notifier.Answer(t.Context(), []byte(released.Fifth.Read(t, "calls/57-call")))
	s.pass(time.Hour, clamd).want()
	s.pass(time.Hour).want("Resolved: clamd is down")
}

func TestReleasedWebhookIsToldOnce(t *testing.T) {
	var told payload
	released.Sixth.ReadJSON(t, "webhook.json", &told)
	again, _ := json.Marshal(told)
	for field := range strings.SplitSeq(released.Sixth.Read(t, "webhook.json"), ",") {
		if !strings.Contains(string(again), strings.Trim(field, "{}]")) {
			t.Errorf("a webhook no longer gets %s", field)
		}
	}
	s := newSite(t)
	s.now, s.registers = told.Time, released.Sixth.Registers(t, ByWebhook.Register)
	for _, p := range s.pods {
		p.notifier.Way, p.notifier.Keys = ByWebhook, released.Keys()
	}
	s.pass(time.Hour, told.Open...).want()
	s.pass(time.Hour).want("Resolved: 127.0.0.1:40909")
}

func TestReleasedPodsLookAgain(t *testing.T) {
	for _, kind := range []string{"calls/57", "calls/59"} {
		n := newSite(t).pass(0, clamd).pods[0].notifier
		ours, _ := n.merge(n.Answer(t.Context(), []byte(released.Sixth.Read(t, kind+"-call"))))
		theirs, _ := n.merge([]byte(released.Sixth.Read(t, kind+"-answer")))
		if !ours.Present[clamd.Key()] || !theirs.Present["dkim_unconfirmed "] {
			t.Errorf("%s: we have %v, and the release %v", kind, ours.Present, theirs.Present)
		}
	}
}
