package daemon

import (
	"slices"
	"testing"

	"sluice/daemon/site"
)

func TestAdminsFromTheListOfMailboxesAreNotified(t *testing.T) {
	h := startDigestHost(t, "vault")
	h.operate(`POST /mailboxes/tenant:school {"add": [{"address": "it@school.test", "role": "admin"}]}`, "200 ")
	for tenant, want := range map[string][]string{"school": {"it@school.test"}, "firm": nil} {
		if got := (site.GuardSite{Site: h.site}).Admins(tenant); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", tenant, got, want)
		}
	}
}
