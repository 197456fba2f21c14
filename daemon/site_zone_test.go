package daemon

import (
	"fmt"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"
)

// post sends a form, and checks that the page has a text.
func (u consoleUser) post(path, form, want string) {
	u.t.Helper()
	r, out := httptest.NewRequest("POST", path, strings.NewReader(form)), httptest.NewRecorder()
	r.Header.Set(u.field, u.text)
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("Sec-Fetch-Site", "same-origin")
	if u.p.console.ServeHTTP(out, r); !strings.Contains(out.Body.String(), want) {
		u.t.Errorf("%s %s: %d, and no %q in %.3000s", path, form, out.Code, want, out.Body)
	}
}

func TestTimeZoneInSettings(t *testing.T) {
	h := startProvidedHost(t)
	h.operate(`PUT /tenants/shop {}`, "20")
	h.operate(`PATCH /settings/tenant:shop {"domains":["shop.test"]}`, "200")
	ops := signIn(t, h.Proxy, "operator", "")
	save := func(path, changes string, wants ...string) {
		t.Helper()
		ops.openForm(path+"?section=digest")(changes, wants...)
	}
	for _, tenant := range []string{"school", "shop"} { // of the file, and of the API
		page, ann := "/settings/tenant:"+tenant, "ann@"+tenant+".test"
		wantZone := func(at, zone string) {
			t.Helper()
			bobs := h.site.Plan("bob@" + tenant + ".test")
			if got := fmt.Sprint(bobs.At, bobs.Zone, h.site.Plan(ann).Zone, h.site.Zone(tenant)); got != "["+at+"]"+strings.Repeat(" "+zone, 3) {
				t.Errorf("%s: %s, want %s in %s", tenant, got, at, zone)
			}
		}
		save("/settings/tenant:", "digest=08:00&zone=Japan", "Time in Japan.")
		save("/settings/"+ann, "digest=07:00", "Saved")
		wantZone("08:00", "Japan")

		save(page, "digest=08:00&zone=+America/New+York", `name="zone" value="America/New_York"`)
		save("/settings/tenant:", "digest=09:00&zone=Japan", "Saved")
		for _, wrong := range []string{"Berlin", "Local", "%2B02:00", "Europe", "<b>"} {
			save(page, "digest=10:00&zone="+wrong, "Not saved", `<em id="w-zone">There is no such time zone`)
		}
		wantZone("09:00", "America/New_York")
		if text, err := h.site.Export("", h.console.At); err != nil || !strings.Contains(text, "America/New_York") {
			t.Errorf("%s: the export: %v\n%s", tenant, err, text)
		}

		h.operate("PATCH "+page+` {"digest":{"zone":"Asia/Kolkata"}}`, "200")
		wantZone("09:00", "Asia/Kolkata")
		last := regexp.MustCompile(`"time":"(.*?)"`).FindStringSubmatch(h.operate("GET /changes"))[1]
		ops.post("/changes", "time="+url.QueryEscape(last), "Undone")
		wantZone("09:00", "America/New_York")
		save(page, "reset=digest&reset=zone", "Saved")
		wantZone("09:00", "Japan")

		save(page, "digest=06:00&zone=Japan", "Saved")
		save("/settings/tenant:", "digest=09:00&zone=", "Saved")
		wantZone("06:00", "UTC")
	}
}
