package console

import (
	"encoding/csv"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"sluice/config/tenant/mxwatch"
	"sluice/console/backend"
	"sluice/console/internal/tenants"
	"sluice/policy/problem"
	"sluice/tracking/stats"
)

// An ailingSite has tenants with problems.
type ailingSite struct {
	hour problem.Hour
	countedSite
	names    []string
	problems map[string][]problem.Problem // by tenant
	ofSite   []problem.Problem
}

const oddTenant, oddReply = `=1+1<img src=x>`, `=cmd|' /C calc'!A0;@x <script>alert(1)</script>`

// ail adds 300 tenants. Three of them and the school have problems.
func (w *world) ail() *ailingSite {
	outage := func(tenant, what string) []problem.Problem {
		return []problem.Problem{{Code: problem.MailDeferred, Severity: problem.Waiting, What: what, Remedy: "Senders try again.", Since: noon, Tenant: tenant}}
	}
	s := &ailingSite{countedSite: w.Site.(countedSite), problems: map[string][]problem.Problem{
		"school": outage("school", "Your mail server does not answer"), "shop250": outage("shop250", oddReply),
		"shop100": {{Code: problem.ServerDown, Severity: problem.Warning, What: "One of your mail servers cannot be reached", Tenant: "shop100"}},
		"shop200": {{Code: problem.DirectoryFailing, Severity: problem.Warning, What: "Your directory is not followed", Tenant: "shop200"}},
	}}
	w.site.tenants = append(w.site.tenants, backend.Tenant{Name: oddTenant})
	for i := range 300 {
		name := fmt.Sprintf("shop%03d", i)
		w.site.tenants = append(w.site.tenants, backend.Tenant{Name: name, Domains: []string{name + ".test"}})
	}
	s.names = w.site.TenantNames()
	w.setSite(s)
	return s
}

func (s *ailingSite) LatestProblems() []problem.Problem        { return s.ofSite }
func (s *ailingSite) LastHour() problem.Hour                   { return s.hour }
func (s *ailingSite) HasVirusScanner() bool                    { return false }
func (s *ailingSite) HasDelivered() bool                       { return true }
func (s *ailingSite) ProblemsOf(name string) []problem.Problem { return s.problems[name] }
func (s *ailingSite) TenantNames() []string                    { return s.names }
func (s *ailingSite) CountWaiting(name string) int {
	return map[string]int{"shop250": 7, "shop299": 2}[name]
}

func (s *ailingSite) MXState(domain string) mxwatch.State {
	switch domain {
	case "shop001.test":
		return mxwatch.Unknown
	case "shop002.test":
		return mxwatch.No
	}
	return mxwatch.Yes
}

// listTenants returns the names on all pages.
func (v *visitor) listTenants(t *testing.T, query string) (names []string) {
	for page := (tenants.TenantList{}); ; {
		page = answerOf[tenants.TenantList](t, v, "/tenants?limit=120&"+query+"&next="+page.Next)
		for _, row := range page.Tenants {
			names = append(names, row.Name)
		}
		if page.Next == "" {
			if len(names) != page.Total {
				t.Errorf("%s: %d rows of %d", query, len(names), page.Total)
			}
			return names
		}
	}
}

func TestTenantsSortAndTheirFileAgrees(t *testing.T) {
	w := newWorld(t)
	w.ail()
	ops := w.as("operator", "")
	for query, first := range map[string]string{
		"":                          oddTenant + " clinic school shop000",
		"sort=name&reverse=true":    "shop299 shop298",
		"sort=trouble":              "school shop250 shop100 shop200 shop299 shop002 " + oddTenant,
		"sort=trouble&q=shop2":      "shop250 shop200 shop299 shop201",
		"sort=mail&q=shop007.test":  "shop007",
		"sort=server":               "school shop250 shop100 " + oddTenant,
		"sort=waiting":              "shop250 shop299",
		"sort=mail":                 "school clinic",
		"sort=stopped":              "school " + oddTenant,
		"sort=mx":                   "shop002 " + oddTenant + " shop001",
		"sort=domains&reverse=true": oddTenant,
	} {
		names := ops.listTenants(t, query)
		if got := strings.Join(names, " "); !strings.HasPrefix(got, first) || len(slices.Compact(slices.Sorted(slices.Values(names)))) != len(names) {
			t.Errorf("%s: %.200s, want %s first and none twice", query, got, first)
		}
		lines, err := csv.NewReader(ops.send("GET", "/tenants?format=csv&limit=5&"+query, "").Body).ReadAll()
		if err != nil || !slices.EqualFunc(lines[1:], names, func(line []string, name string) bool { return strings.TrimPrefix(line[0], "'") == name }) {
			t.Errorf("%s: the file has other rows: %v", query, err)
		}
	}
	// Yesterday and today: 425 and 510 passed, 140 and 160 were stopped.
	answer := ops.want(200, "GET /tenants?q=school", `"mail":1235,"stopped":300,"waiting":0,"server":"outage","mx":"yes"`)
	describedBy(t)(question{method: "GET", path: "/tenants"}, "200", answer)
	ops.want(200, "GET /tenants?q=shop200", `"server":"ok"`, "Your directory")
	for query, field := range map[string]string{"sort=size": "sort", "reverse=1x": "reverse", "format=xls": "format", "sort=mail&next=-1": "next", "sort=mail&next=shop": "next"} {
		ops.want(400, "GET /tenants?"+query, `"field":"`+field+`"`)
	}
	ops.want(200, "GET /tenants?sort=mail&next=9223372036854775807", `"tenants":[]`)
}

func TestTenantsTextStaysText(t *testing.T) {
	w := newWorld(t)
	w.ail()
	ops := w.as("operator", "")
	page := text(ops.get("/tenants"))
	if strings.Contains(page, "<img src=x") || strings.Contains(page, "<script>alert") || !strings.Contains(page, "=1&#43;1&lt;img") || !strings.Contains(page, "&lt;script&gt;") {
		t.Errorf("the page: %.5000s", page)
	}
	if file := text(ops.get("/tenants?format=csv")); !strings.Contains(file, "\r\n'=1+1") || !strings.Contains(file, ",'=cmd|' /C calc'!A0;'@x") {
		t.Errorf("the file: %.1000s", file)
	}
}

func TestOrderOfTenantsIsKeptButNotWhoTheyAre(t *testing.T) {
	w := newWorld(t)
	s := w.ail()
	ops := w.as("operator", "")
	want := func(when, first string, n int) {
		t.Helper()
		if names := ops.listTenants(t, "sort=trouble"); names[0] != first || len(names) != n {
			t.Errorf("%s: %d tenants, the first is %s", when, len(names), names[0])
		}
	}
	want("at first", "school", 303)
	delete(s.problems, "school")
	s.counter.AddOne("shop000", stats.Delivered)
	want("right after the repair", "school", 303)
	w.pass(tenants.ListLife)
	want("later", "shop250", 303)
	ops.want(200, "GET /tenants?q=shop000", `"mail":1,`)

	w.site.tenants[slices.IndexFunc(w.site.tenants, func(t backend.Tenant) bool { return t.Name == "shop250" })].Name = "store"
	s.names, s.problems["store"] = w.site.TenantNames(), s.problems["shop250"]
	want("right after a rename", "store", 303)
}

func TestStaffSeeOnlyTheirOwnProblems(t *testing.T) {
	w := newWorld(t)
	s := w.ail()
	const own, line = "Your mail server does not answer", "Mail is waiting, since"
	s.ofSite = []problem.Problem{{Severity: problem.Warning, What: "mx.shop250.test is down", Since: noon}}
	ops := w.as("operator", "")
	for name, c := range map[string]struct {
		*visitor
		sees bool
	}{
		"admin": {w.as("user", "it@school.test"), true}, "helpdesk": {w.as("user", "help@school.test"), true},
		"user": {w.as("user", ann), false}, "another's admin": {w.as("admin", "clinic"), false},
	} {
		for _, path := range []string{"/mail", "/quarantine", "/changes", "/nothing", "/api/v1/problems", "/api/v1/problems?tenant=school"} {
			if page := text(c.get(path)); strings.Contains(page, own) != c.sees || strings.Contains(page, "shop250") || strings.Contains(page, "calc") {
				t.Errorf("%s at %s: %.3000s", name, path, page)
			}
		}
		c.want(http.StatusNotFound, "GET /problems?tenant=shop250")
	}
	ops.want(200, "GET /problems", "mx.shop250.test is down")
	ops.want(200, "GET /problems?tenant=school", own)
	ops.want(404, "GET /problems?tenant=nobody")
	if page := text(ops.get("/mail")); strings.Contains(page, `aria-label="Problems"`) {
		t.Error("an operator is told of a warning")
	}
	if s.ofSite[0].Reach = (&problem.Reach{Tenants: 1, Of: 303}); !strings.Contains(text(ops.get("/mail")), "1 of 303 tenants") {
		t.Error("an operator is not told of a tenant's outage")
	}
	s.ofSite[0].Severity = problem.Waiting
	if !strings.Contains(text(ops.get("/mail")), line) || strings.Contains(text(w.as("admin", "clinic").get("/mail")), line) {
		t.Error("the site's outage is not for operators alone")
	}
}

func TestTenantsHaveTheCountsOfTheLastHour(t *testing.T) {
	w := newWorld(t)
	w.ail().hour.Tenants = map[string]problem.Counts{"shop007": {Delivered: 36, Refused: 84}}
	ops := w.as("operator", "")
	for _, path := range []string{"/tenants?sort=refused&limit=1", "/problems?tenant=shop007"} {
		ops.want(200, "GET "+path, `"last_hour_mail":{"delivered":36,"refused":84,"waiting":0}`)
	}
}
