package daemon

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"sluice/config/tenant/mxwatch"
	"sluice/policy/problem"
	"sluice/test/smtptest"
)

func TestTableSaysWhereMXRecordsPoint(t *testing.T) {
	h := startProvidedHost(t)
	zone := []string{
		"mx.test. 60 IN A 192.0.2.1", "alias.test. 60 IN A 192.0.2.1", "other.test. 60 IN A 192.0.2.2", "unknown.test. SERVFAIL",
		"yes.test. 60 IN MX 10 alias.test.", "no.test. 60 IN MX 10 other.test.", "partly.test. 60 IN MX 10 mx.test.", "partly.test. 60 IN MX 20 other.test.",
	}
	h.dns.Set(t, zone...)
	states := []mxwatch.State{mxwatch.Unknown, mxwatch.Yes, mxwatch.No, mxwatch.Partly}
	for _, state := range states {
		h.operate(fmt.Sprintf(`PUT /tenants/%s {"domains": ["%[1]s.test"]}`, state), "200")
		h.operate("GET /tenants?sort=trouble", fmt.Sprintf(`"name":%q`, state))
	}
	for _, state := range states {
		smtptest.Await(t, smtptest.Patience, string(state), func() bool {
			return strings.Contains(h.operate("GET /tenants?q="+string(state)), fmt.Sprintf(`"mx":%q`, state))
		})
	}
	// The page of a domain looks at once, and the table learns from it.
	for _, domain := range []string{"unknown", "yes"} {
		h.dns.Set(t, append(zone, "mx.test. SERVFAIL")...) // so nobody can say that alias.test is another host
		h.operate("GET /domains/"+domain+".test", `"state":"unknown"`)
		h.operate("GET /tenants?q="+domain, `"mx":"unknown"`)
	}
	h.operate("DELETE /tenants/no", "200")
	h.operate("GET /tenants?sort=trouble", `"total":4`)
}

func TestLatestProblemsTestNothing(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, ""))
	asked := 0
	status := newStatusPage(func(_ context.Context, r *report) {
		asked++
		r.say(problem.StoreFailing, "", "", "The store is down")
	}, p.site, p.pod, p.teacher.learner)
	latest, _ := openLatestProblems(status)
	now := time.Now()
	if len(latest.listAt(now)) > 0 {
		t.Errorf("before the first report: %v", latest.list())
	}
	latest.asking.Wait()
	status.collect(t.Context(), report{isTimed: true})
	if len(latest.listAt(now.Add(latestEvery/2))) > 0 {
		t.Error("each page has the pods asked")
	}
	latest.listAt(now.Add(latestEvery))
	latest.asking.Wait()
	if answer := status.answerStatus(t.Context(), []byte(lastReport)); asked != 1 || len(latest.list()) != 1 || !strings.Contains(string(answer), "The store is down") {
		t.Errorf("%d reports were made; %v; another pod gets %s", asked, latest.list(), answer)
	}
}
