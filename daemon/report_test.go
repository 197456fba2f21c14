package daemon

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"sluice/console"
	"sluice/filter/reports"
	"sluice/fingerprint"
)

// TestReportsNeedTheToken: other hosts can report with it, and do nothing else.
func TestReportsNeedTheToken(t *testing.T) {
	const token = "0123456789abcdef0123456789abcdef"
	p := newTestProgram(t, goodConfig(t, "reports: {token: "+token+"}\n"))
	for _, c := range []struct {
		method, path, from, token string
		want                      int
	}{
		{"POST", "/-/reports?as=spam", "127.0.0.1:9", "", http.StatusOK},
		{"POST", "/-/reports?as=spam", "192.0.2.1:9", token, http.StatusOK},
		{"POST", "/-/reports?as=spam", "192.0.2.1:9", "", http.StatusUnauthorized},
		{"POST", "/-/reports?as=spam", "192.0.2.1:9", token[1:], http.StatusUnauthorized},
		{"POST", "/-/reports?as=other", "127.0.0.1:9", "", http.StatusBadRequest},
		{"POST", "/-/reports?as=spam&by=no+body", "127.0.0.1:9", "", http.StatusBadRequest},
		{"POST", "/-/reload", "192.0.2.1:9", token, http.StatusForbidden},
	} {
		r := httptest.NewRequest(c.method, "http://127.0.0.1:8025"+c.path, strings.NewReader(mailOf("a@x.test", "1", lure)))
		r.RemoteAddr = c.from
		r.Header.Set("Authorization", "Bearer "+c.token)
		w := httptest.NewRecorder()
		asOwnAccount(p.adminHandler()).ServeHTTP(w, r)
		if w.Code != c.want {
			t.Errorf("%s %s from %s: %d %s", c.method, c.path, c.from, w.Code, w.Body)
		}
	}
}

// TestReportsAtOnce: few reports are read at once. The others wait, but not forever.
func TestReportsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		entered, release := 0, make(chan struct{})
		h := oneByOne(func(http.ResponseWriter, *http.Request) { entered++; <-release })
		codes := make(chan int, mostReading+2)
		ask := func() {
			w := httptest.NewRecorder()
			h(w, httptest.NewRequest(http.MethodPost, "/-/reports", nil))
			codes <- w.Code
		}
		for range mostReading {
			go ask()
			synctest.Wait()
		}
		go ask()
		if code := <-codes; code != http.StatusServiceUnavailable || entered != mostReading {
			t.Errorf("%d at once, then %d", entered, code)
		}
		go ask()
		synctest.Wait()
		close(release)
		for range mostReading + 1 {
			if code := <-codes; code != http.StatusOK {
				t.Errorf("who has waited: %d", code)
			}
		}
	})
}

// TestReportsOfOneUser: whoever writes his address in several ways is one user all the same.
func TestReportsOfOneUser(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, ""))
	report := func(by string) bool {
		r := httptest.NewRequest(http.MethodPost, "http://127.0.0.1:8025/-/reports?as=spam&by="+url.QueryEscape(by), strings.NewReader(mailOf("a@x.test", "1", lure)))
		r.RemoteAddr = "127.0.0.1:9"
		w := httptest.NewRecorder()
		asOwnAccount(p.adminHandler()).ServeHTTP(w, r)
		var answer Reported
		if err := json.Unmarshal(w.Body.Bytes(), &answer); err != nil {
			t.Fatalf("by %s: %s", by, w.Body)
		}
		id, err := strconv.ParseUint(answer.Campaign, 16, 64)
		return err == nil && p.reports.desk.Refuses(fingerprint.ID(id), "y.test")
	}
	for _, by := range []string{"ann@y.test", "Ann@Y.test", "ann+shop@y.test", `"ann"@y.test`, `"a\nn"@y.test`, "bob@y.test"} {
		if report(by) {
			t.Fatalf("refused after the report by %s", by)
		}
	}
	if !report("eve@y.test") {
		t.Error("three users have reported it")
	}
}

// A saved file is the same message, whatever ends its lines.
func TestReportWithOtherLineEnds(t *testing.T) {
	report := newTestProgram(t, goodConfig(t, "")).reports.consoleReporter()
	campaigns := map[string]bool{}
	for _, end := range []string{"\r\n", "\n", "\r"} {
		done, err := report(t.Context(), console.Report{Message: []byte(strings.ReplaceAll(mailOf("a@x.test", "1", lure), "\r\n", end))})
		if campaigns[done.Campaign] = true; err != nil || done.Campaign == "" || len(campaigns) > 1 {
			t.Errorf("%q: %+v, %v", end, done, err)
		}
	}
}

// A user's report counts in his tenant, whether the file or the API has made it.
func TestReporterHasHisTenant(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, `  - {name: customers, servers: [{address: "127.0.0.1:9"}]}
provision: {route: customers}
tenants: [{name: school, domains: [y.test]}]
stores: [{name: a, url: "file://`+t.TempDir()+`"}]
`+storeSecret))
	startServices(t, p)
	signIn(t, p, "operator", "").want(200, `PUT /tenants/shop {"domains": ["shop.test"]}`)
	for by, want := range map[string]string{"a@y.test": "school", "a@shop.test": "shop", "a@SHOP.test": "shop", "a@other.test": "other.test"} {
		var r reports.Report
		if err := p.reports.setReporter(&r, by); err != nil || r.Tenant != want {
			t.Errorf("%s reports for %q, want %q: %v", by, r.Tenant, want, err)
		}
	}
}
