package daemon

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"sluice/config/settings"
	"sluice/console/backend"
)

// A consoleUser asks the API of a program, with a session or a token.
type consoleUser struct {
	t           testing.TB
	p           *Proxy
	field, text string
}

func signIn(t testing.TB, p *Proxy, role, of string) consoleUser {
	t.Helper()
	link, err := p.console.SignInLink(role, of)
	if err != nil {
		t.Fatal(err)
	}
	out := httptest.NewRecorder()
	p.console.ServeHTTP(out, httptest.NewRequest("GET", link, nil))
	cookie := out.Result().Cookies()[0]
	return consoleUser{t, p, "Cookie", cookie.Name + "=" + cookie.Value}
}

// want makes a request, "METHOD PATH BODY", and returns the answer.
func (u consoleUser) want(status int, request string) []byte {
	u.t.Helper()
	parts := append(strings.SplitN(request, " ", 3), "")
	r, out := httptest.NewRequest(parts[0], "/api/v1"+parts[1], strings.NewReader(parts[2])), httptest.NewRecorder()
	r.Header.Set(u.field, u.text)
	if u.p.console.ServeHTTP(out, r); out.Code != status {
		u.t.Errorf("%s: %d, want %d: %s", request, out.Code, status, out.Body)
	}
	return out.Body.Bytes()
}

func (u consoleUser) now(owner string) backend.Values {
	u.t.Helper()
	var page struct{ Now backend.Values }
	if err := json.Unmarshal(u.want(http.StatusOK, "GET /settings/"+url.PathEscape(owner)), &page); err != nil {
		u.t.Fatal(err)
	}
	return page.Now
}

func TestConsoleShowsWhatIsInForce(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, twoTenants+`thresholds: {tag: 5, reject: 50}
digest: {zone: Europe/Berlin}
domain_settings: {BÜCHER.test: {thresholds: {reject: 10}, block: [spam.test]}, .sub.test: {thresholds: {reject: 20}, digest: {at: ["09:00"]}}}
`))
	head := signIn(t, p, "user", "head@bücher.test")
	reject := func(owner string, want float64) {
		t.Helper()
		if got := *head.now(owner).Thresholds.Reject; got != want {
			t.Errorf("%s: refused from %v, want %v", owner, got, want)
		}
	}
	reject("bücher.test", 10)
	reject("ann@xn--bcher-kva.test", 10)
	reject("a.sub.test", 20)
	if lists := head.want(200, "GET /lists/xn--bcher-kva.test"); !bytes.Contains(lists, []byte("spam.test")) {
		t.Errorf("the file's list is missing: %s", lists)
	}
	// Nothing runs in the background here: the next answer has a change all the same.
	head.want(200, `PATCH /settings/tenant:school {"thresholds": {"reject": 30}, "digest": {"zone": "Asia/Tokyo"}}`)
	head.want(200, `PATCH /settings/a.sub.test {"thresholds": {"tag": 4}}`)
	reject("school.test", 30)
	reject("a.sub.test", 20)
	before := p.site.Policy()
	head.want(200, `PATCH /settings/ann@a.sub.test {"sensitivity": "strict", "digest": {"to": "bob@school.test"}}`)
	if before != p.site.Policy() {
		t.Error("a mailbox's choice has made a new policy")
	}
	ann, plan := head.now("ann@a.sub.test"), p.site.Plan("ann@a.sub.test")
	if got := fmt.Sprint(ann.Sensitivity, *ann.Digest, plan.At, plan.Zone, []string{plan.To, plan.Title}); got != "strict{[09:00] Asia/Tokyo bob@school.test <nil>} [09:00] Asia/Tokyo [bob@school.test school]" {
		t.Errorf("Ann has %s", got)
	}
	if plans := fmt.Sprint(p.site.Plans()); !strings.Contains(plans, "[09:00] Asia/Tokyo") || !strings.Contains(plans, "[08:00] Europe/Berlin") {
		t.Errorf("plans: %s", plans)
	}
}

// Each of several people who save at once reads his own change in the answer.
func TestChangesAtOnce(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, twoTenants))
	ops := signIn(t, p, "operator", "")
	var all sync.WaitGroup
	for _, owner := range []string{"y.test", "school.test", "tenant:firm", "tenant:routed"} {
		all.Go(func() {
			for points := 20; points < 30; points++ {
				answer := ops.want(200, fmt.Sprintf(`PATCH /settings/%s {"thresholds": {"reject": %d}}`, owner, points))
				if now, _, _ := strings.Cut(string(answer), `"file"`); !strings.Contains(now, fmt.Sprintf(`"reject":%d,`, points)) {
					t.Errorf("%s, after %d: %s", owner, points, now)
				}
				p.site.Renew() // as the book has it done
			}
		})
	}
	all.Wait()
}

func TestAliasIntoAnotherTenantGrantsNothing(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, twoTenants+"aliases: {boss@firm.test: owner@y.test}\n"))
	head, boss := signIn(t, p, "user", "head@bücher.test"), signIn(t, p, "user", "owner@y.test") // by an alias of the file
	old := signIn(t, p, "user", "x@school.test")
	head.want(200, `PATCH /settings/ann@school.test {"digest": {"to": "x@school.test"}}`)
	signIn(t, p, "operator", "").want(200, `PATCH /settings/tenant:school {"aliases": {"x@school.test": "carl@firm.test", "help@school.test": "carl@firm.test"}}`)
	head.want(200, `POST /lists/ann@school.test {"add": {"allow": ["a.test"]}}`)
	boss.want(200, "GET /lists/carl@firm.test")
	carl := signIn(t, p, "user", "carl@firm.test")
	for _, path := range []string{"/lists/ann@school.test", "/settings/school.test", "/settings/tenant:school"} {
		boss.want(404, "GET "+path)
		carl.want(404, "GET "+path)
		head.want(200, "GET "+path)
	}
	for _, u := range []consoleUser{head, old} {
		for _, address := range []string{"carl@firm.test", "x@school.test", "x+1@school.test"} {
			u.want(404, "GET /lists/"+address)
			u.want(404, "POST /lists/"+address+` {"add": {"allow": ["a.test"]}}`)
		}
	}
	if to := p.site.Plan("ann@school.test").To; to != "" {
		t.Errorf("Ann's digest goes to %s", to)
	}
	if text, err := p.site.Export("firm", p.console.At); err != nil || strings.Contains(text, "school") {
		t.Errorf("the export of the firm: %v\n%s", err, text)
	}
	// Nor does it take a right away from the other tenant's admin.
	boss.want(200, `PATCH /settings/tenant:firm {"aliases": {"carl@firm.test": "karl@firm.test"}}`)
}

func TestTopLevelRights(t *testing.T) {
	const token = "0123456789abcdef0123"
	src := goodConfig(t, twoTenants+`may: {users: [release], admins: [people, servers]}
helpdesk: [desk@y.test]
admins: [chief@y.test]
console: {operators: [ops@elsewhere.test], tokens: [{name: monitor, token: "`+token+`"}]}
`)
	p, log := newLoggedProgram(t, src)
	const add = ` {"add": {"allow": ["a.test"]}}`
	for address, status := range map[string]int{"ann@y.test": 403, "ann@school.test": 403, "ann@routed.test": 403, "ann@firm.test": 200} {
		signIn(t, p, "user", address).want(status, "POST /lists/"+address+add)
	}
	ops, chief := signIn(t, p, "operator", ""), signIn(t, p, "user", "chief@y.test")
	ops.want(200, `PATCH /settings/tenant: {"admins": ["appointed@y.test"]}`)
	chief.want(200, `PATCH /settings/tenant:routed {"helpdesk": ["new@routed.test"]}`)
	appointed, fresh := signIn(t, p, "user", "appointed@y.test"), signIn(t, p, "user", "new@routed.test")
	appointed.want(200, "GET /lists/y.test")
	fresh.want(200, "GET /lists/routed.test")
	for _, domain := range []string{"school.test", "firm.test", "routed.test"} {
		appointed.want(404, "GET /lists/"+domain)
		for _, u := range []consoleUser{chief, signIn(t, p, "user", "desk@y.test"), {t, p, "Authorization", "Bearer " + token}} {
			u.want(200, "GET /quarantine?rcpt=ann@"+domain)
			u.want(200, "GET /lists/ann@"+domain)
			u.want(403, "POST /lists/"+domain+add)
			u.want(404, "GET /settings/tenant:")
			u.want(404, "GET /status")
		}
	}
	chief.want(200, `PATCH /settings/tenant:routed {"helpdesk": null}`)
	fresh.want(404, "GET /lists/routed.test")
	if text, _ := p.site.Export("", p.console.At); !strings.HasPrefix(text, `# Left out: "appointed@y.test"`) || strings.Contains(text, "admins:") {
		t.Errorf("the export would give an appointment all tenants:\n%s", text)
	}

	r := httptest.NewRequest("POST", "/login", strings.NewReader("address=ops@elsewhere.test"))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	p.console.ServeHTTP(httptest.NewRecorder(), r)
	p.console.Close()
	p.LogRemarks(p.site.Config().Loaded, nil)
	p.Close()
	if text := log.String(); !strings.Contains(text, "no sign-in link for an operator") || !strings.Contains(text, "all tenants") || strings.Contains(text, "desk@") {
		t.Errorf("the log:\n%s", text)
	}
}

// A request reads only its own tenant, so its cost does not grow with their number.
func TestRequestsDoNotWalkTenants(t *testing.T) {
	var allocations []float64
	for _, n := range []int{10, 300} {
		var file strings.Builder
		file.WriteString("  - {domains: [.t.test], servers: [{address: \"127.0.0.1:9\"}]}\ntenants:\n")
		for i := range n {
			fmt.Fprintf(&file, "  - {name: t%d, domains: [d%[1]d.t.test], aliases: {info@d%[1]d.t.test: it@d%[1]d.t.test}, admins: [it@d%[1]d.t.test]}\n", i)
		}
		p := newTestProgram(t, goodConfig(t, file.String()))
		if err := p.site.Book().Put(t.Context(), settings.Author{Name: "it"}, settings.Change{Owner: "tenant:t1", Kind: settings.Admin, Name: "it@d2.t.test", Value: "yes"}); err != nil {
			t.Fatal(err)
		}
		it := signIn(t, p, "user", "it@d2.t.test")
		allocations = append(allocations, testing.AllocsPerRun(5, func() { it.want(200, "GET /settings/tenant:t1") }))
		if got := p.site.Addresses("it@d2.t.test"); !slices.Equal(got, []string{"it@d2.t.test", "info@d2.t.test"}) {
			t.Errorf("addresses: %v", got)
		}
	}
	if allocations[1] > allocations[0]+200 {
		t.Errorf("allocations with 10 and with 300 tenants: %v", allocations)
	}
}

func TestTableOfTenantsCostsWhatItsRowsDo(t *testing.T) {
	var allocations []float64
	for _, n := range []int{30, 1000} {
		var file strings.Builder
		file.WriteString("  - {domains: [.t.test], servers: [{address: \"127.0.0.1:9\"}]}\ntenants:\n")
		for i := range n {
			fmt.Fprintf(&file, "  - {name: t%d, domains: [d%[1]d.t.test]}\n", i)
		}
		p := newTestProgram(t, goodConfig(t, file.String()))
		ops, least := signIn(t, p, "operator", ""), math.Inf(1)
		for range 3 { // the order may expire in one of them
			least = min(least, testing.AllocsPerRun(1, func() { ops.want(200, "GET /tenants?sort=domains&q=t&limit=20") }))
		}
		allocations = append(allocations, least)
	}
	if allocations[1] > allocations[0]+200 {
		t.Errorf("allocations with 30 and with 1,000 tenants: %v", allocations)
	}
}
