package console

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"sluice/console/backend"
	"sluice/policy"
	"sluice/policy/catalog"
)

type siteWithoutQuarantine struct{ *fakeSite }

func (siteWithoutQuarantine) Holds(string) bool { return false }

func TestNoFieldToHoldWithoutAQuarantine(t *testing.T) {
	w := newWorld(t)
	w.setSite(siteWithoutQuarantine{w.site})
	if page := text(w.as("user", "it@school.test").get("/settings/tenant:school")); strings.Contains(page, "Quarantine from") || !strings.Contains(page, "Reject from") {
		t.Error(page)
	}
}

func TestMailDoesNotFlowWithoutAServer(t *testing.T) {
	s := backend.Status{Pods: []backend.Pod{{OK: true}}, Servers: []backend.Peer{{}}}
	if s.Flows() {
		t.Error("it flows while the only server is down")
	}
	if s.Servers = append(s.Servers, backend.Peer{OK: true}); !s.Flows() {
		t.Error("it does not flow to the second server")
	}
}

// No change of its words helps a message that a report has stopped.
func TestAdviceAfterAReport(t *testing.T) {
	w := newWorld(t)
	for i, rule := range slices.Concat(catalog.Fuzzy, catalog.Reports) {
		o := outcome(0, fmt.Sprint("4F4HGT0NQ0Y70.", i+1), "rejected", "info@partner.test", ann)
		o.Rule, o.Author, o.Proof = rule.Name, o.From, policy.Forged // or the answer would be that it is allowed now
		w.ring.Add(o)
		answer := decode[struct{ Answer string }](t, w.as("user", ann).send("GET", "/mail/"+o.ID, "")).Answer
		if !rule.Has(catalog.Failure) && (!strings.Contains(answer, "can correct the mistake") || strings.Contains(answer, "capitals")) {
			t.Errorf("%s: %s", rule.Name, answer)
		}
	}
}
