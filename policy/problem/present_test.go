package problem

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestConsequencesStandBehindTheirCause(t *testing.T) {
	now := time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	all := []Problem{
		{Code: LinkListFailing, What: "old", Since: now.Add(-time.Hour)},
		{Code: CertificateExpires, What: "other", Since: now},
		{Code: ResolverDown, Subject: "a", What: "resolver", Severity: Critical, Since: now},
	}
	for i := range 6 {
		all = append(all, Problem{Code: DNSListOff, Subject: fmt.Sprint(i), What: fmt.Sprint("list ", i), Since: now.Add(-time.Minute)})
	}
	var got []string
	shown := Present(Merge(all), now)
	for _, p := range shown {
		got = append(got, p.What+"|"+p.Cause)
	}
	if want := []string{"resolver|", "list 0 (and 5 more like it)|resolver_down a", "old|", "other|"}; !slices.Equal(got, want) || CountCauses(shown) != 3 {
		t.Errorf("got %q, want %q", got, want)
	}
	all[2].Severity = Warning // another resolver works
	if n := CountCauses(Present(Merge(all), now)); n != len(all) {
		t.Errorf("%d causes", n)
	}
}

func TestTimesHaveOneZone(t *testing.T) {
	now := time.Date(2027, 1, 1, 0, 40, 0, 0, time.UTC).In(time.FixedZone("CET", 3600))
	for text, want := range map[string]string{
		"since 00:10 UTC: down":             "since 01:10 CET: down",
		"since 22:54 UTC":                   "since 31 December 23:54 CET",
		"at 31 December 23:30 UTC.":         "at 00:30 CET.",
		"again on 2 January at 08:00 UTC; ": "again on 2 January 09:00 CET; ",
		"of 2026-12-20 10:00 UTC, with":     "of 20 December 11:00 CET, with",
		"at 77:77 UTC":                      "at 77:77 UTC",
	} {
		if got := Present([]Problem{{What: text, Remedy: text}}, now)[0]; got.What != want || got.Remedy != want {
			t.Errorf("%q: got %q, want %q", text, got.What, want)
		}
	}
}

func TestPodsJoinTheirReach(t *testing.T) {
	of := func(tenant string) Problem {
		return Problem{Code: MailDeferred, What: "Deferred", Tenant: tenant, Reach: &Reach{Tenants: 1, Of: 9, Names: []string{tenant}, Staff: "Waiting: by " + tenant}}
	}
	got := Present(Merge([]Problem{of("b"), of("a"), of("b")}), time.Now())
	if len(got) != 1 || got[0].What != "a, b: Deferred (2 of 9 tenants)" || got[0].Tenant != "" || got[0].Reach.Staff != "Waiting" {
		t.Errorf("%+v, %+v", got, got[0].Reach)
	}
}
