package console

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/console/backend"
	"sluice/quarantine/vault"
)

// narrowedLists are the routes whose rows the parameter tenant narrows. Each has queries that together find rows of
// the school and of the clinic.
var narrowedLists = map[string][]string{
	"GET /mail":        {""},
	"POST /mail":       {""},
	"GET /quarantine":  {"", "rcpt=dr@clinic.test", "rcpt=clinic.test"},
	"GET /waiting":     {""},
	"GET /copies":      {"rcpt=ann@school.test", "rcpt=dr@clinic.test"},
	"GET /reports":     {""},
	"GET /changes":     {""},
	"GET /suspensions": {""},
	"GET /usage":       {"", "format=csv"},
	"GET /tenants":     {"", "sort=mail", "q=clinic", "q=dr@clinic.test", "format=csv"},
}

// otherReadings are the remaining routes that read, with the reason why the test of narrowedLists does not apply.
var otherReadings = map[string]string{
	"GET /overview":     "its rows are days and rules, and overview_test.go narrows them",
	"GET /problems":     "tenanttable_test.go narrows it, and without a tenant operators get the site's rows",
	"GET /status":       "it is about the installation",
	"GET /checklist":    "it is about the installation",
	"GET /openapi.json": "it has no rows",
}

// newListWorld returns a world in which each list has rows of the school and of the clinic.
func newListWorld(t *testing.T) *stocked {
	w := newStocked(t)
	w.fill()
	w.reset()
	for _, shelf := range []vault.Shelf{vault.Held, vault.Waiting, vault.Copy} {
		w.put(shelf, ann, "Plans")
		w.put(shelf, "dr@clinic.test", "Results")
	}
	w.as("user", "it@clinic.test").want(200, `POST /lists/clinic.test {"add": {"allow": ["lab.test"]}}`)
	return w
}

// findTenantsIn returns which of the two tenants the answers of a list name, if field is added to each of its queries.
func (v *visitor) findTenantsIn(route, field string) string {
	v.w.t.Helper()
	method, path, _ := strings.Cut(route, " ")
	var all string
	for _, query := range narrowedLists[route] {
		switch r := v.send(method, path+"?"+query+"&"+field, ""); r.Code {
		case http.StatusOK:
			all += text(r)
		case http.StatusNotFound:
		default:
			v.w.t.Errorf("%s?%s&%s: %d %s", route, query, field, r.Code, r.Body)
		}
	}
	all = strings.ReplaceAll(all, "ops@school.test", "") // the operator is nobody's row
	return strings.Join(slices.DeleteFunc([]string{"clinic", "school"}, func(name string) bool { return !strings.Contains(all, name) }), " ")
}

func TestEachListHasADecisionAboutTenant(t *testing.T) {
	var described struct {
		Paths map[string]map[string]json.RawMessage
	}
	if err := json.Unmarshal(description, &described); err != nil {
		t.Fatal(err)
	}
	for _, e := range endpoints {
		route := e.Method + " " + e.Path
		if !e.API || e.Method != http.MethodGet || strings.Contains(e.Path, "{") || otherReadings[route] != "" { // such a path says whose rows it has
			continue
		}
		if narrowedLists[route] == nil {
			t.Errorf("%s is neither in narrowedLists nor in otherReadings", route)
		}
		var operation struct{ Parameters []struct{ Name string } }
		_ = json.Unmarshal(described.Paths[e.Path]["get"], &operation) // it then has no parameters
		if !slices.ContainsFunc(operation.Parameters, func(p struct{ Name string }) bool { return p.Name == "tenant" }) {
			t.Errorf("openapi.json lacks the parameter tenant of %s", route)
		}
	}
}

func TestTenantNarrowsEachList(t *testing.T) {
	w := newListWorld(t)
	ops, admin := w.stranger(), w.as("user", "it@school.test")
	ops.token = "r00t"
	for _, route := range slices.Sorted(maps.Keys(narrowedLists)) {
		for field, want := range map[string]string{
			"": "clinic school", "colour=blue": "clinic school", "tenant=school": "school", "tenant=tenant:clinic": "clinic",
			"tenant=school&owner=tenant:clinic": "school", "tenant=gone": "", "tenant=tenant:": "", "tenant=school.test": "", "tenant=%00": "",
		} {
			if got := ops.findTenantsIn(route, field); got != want {
				t.Errorf("%s with %q has rows of %q, want %q", route, field, got, want)
			}
		}
		if route == "GET /tenants" { // it is for operators
			continue
		}
		for field, want := range map[string]string{"": "school", "tenant=school": "school", "tenant=clinic": "", "tenant=gone": ""} {
			if got := admin.findTenantsIn(route, field); got != want {
				t.Errorf("%s with %q shows the school's admin rows of %q, want %q", route, field, got, want)
			}
		}
	}
}

func TestUnknownTenantHasNoRowsAtASiteWithoutTenants(t *testing.T) {
	w := newWorld(t)
	w.site.tenants = []backend.Tenant{{Domains: []string{"clinic.test", "school.test"}}}
	w.fill()
	w.reset()
	ops := w.as("operator", "")
	for _, route := range []string{"GET /quarantine", "GET /reports", "GET /changes", "GET /suspensions"} {
		if all, got := ops.findTenantsIn(route, "tenant=tenant:"), ops.findTenantsIn(route, "tenant=gone"); all == "" || got != "" {
			t.Errorf("%s has rows of %q, and for an unknown tenant of %q", route, all, got)
		}
	}
}

func TestChangesOfATenantLackThoseOfADomainsFormerTenant(t *testing.T) {
	w := newWorld(t)
	w.provide()
	ops := w.as("operator", "")
	for _, request := range []string{
		`PUT /tenants/law {"domains": ["moved.test"]}`, `POST /lists/moved.test {"add": {"allow": ["court.test"]}}`,
		`PUT /tenants/law?force=true {"domains": []}`, `PUT /tenants/shop {"domains": ["moved.test"]}`,
	} {
		ops.want(200, request)
		w.pass(time.Minute)
	}
	ops.want(200, "GET /changes", "court.test")
	if answer := ops.want(200, "GET /changes?tenant=shop", "moved.test"); strings.Contains(answer, "court.test") || strings.Contains(answer, "law") {
		t.Errorf("the shop's changes have the law firm's: %s", answer)
	}
}

// Scripts may send tenant with every call. Only lists take it as their scope.
func TestTenantChangesNoOtherCall(t *testing.T) {
	w := newWorld(t)
	w.fill()
	admin := w.as("user", "it@school.test")
	admin.want(200, `POST /lists/school.test?tenant=gone {"add": {"allow": ["a.test"]}}`, "a.test")
	admin.want(200, `POST /mail/review?tenant=clinic {"do": "block", "ids": ["4F4HGT0NQ0Y6G.1"]}`, "tom@school.test")
	admin.want(200, "GET /mail/"+annsMail+"?tenant=clinic", ann)
	admin.want(200, "GET /quarantine?owner=tenant:gone", ann)
	w.as("user", ann).want(200, "GET /quarantine?tenant=school", ann)
}
