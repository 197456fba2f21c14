package console

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"sluice/console/internal/web"
	"sluice/console/oidc"
	"sluice/test/smtptest"
)

func (w *signOnWorld) require(tenant string, r oidc.Required) {
	s := w.file[tenant]
	s.Required = r
	w.file[tenant] = s
}

// byMail returns the browser of somebody who has opened a link that he got by mail.
func (w *world) byMail(address string) *visitor {
	v := w.stranger()
	v.press("/login", "address", address, "by", "mail")
	v.get(w.mailed(address))
	return v
}

func (w *world) byPortal(t *testing.T, address string) *visitor {
	v, root := w.stranger(), w.stranger()
	root.token = "r00t"
	v.get(strings.TrimPrefix(decode[struct{ Link string }](t, root.send("POST", "/sign-in-links", `{"for": "`+address+`"}`)).Link, w.URL))
	return v
}

// fillPath returns the path of an endpoint for a tenant's things.
func fillPath(e web.Endpoint) string {
	return strings.NewReplacer("{$}", "", "{owner}", "tenant:school", "{mailbox}", ann, "{name}", "school", "{domain}", "school.test",
		"{address}", ann, "{act}", "ask", "{id}", annsMail, "{link}", "none", "{tenant}", "school").Replace(e.Path)
}

// tryAllRoutes returns the status of each route of the console and the API. No request changes anything.
func (v *visitor) tryAllRoutes() (all []string) {
	for _, e := range endpoints {
		if e.Path == "/logout" {
			continue
		}
		if e.Page != "" {
			all = append(all, fmt.Sprint(e.Method, " ", e.Path, " ", v.do(e.Method, fillPath(e), "", "").Code))
		}
		if e.API {
			all = append(all, fmt.Sprint(e.Method, " ", web.APIPath+e.Path, " ", v.send(e.Method, fillPath(e), "").Code))
		}
	}
	return all
}

func TestEachRouteByEachWayIn(t *testing.T) {
	smtptest.Slow(t)
	for tenant, address := range map[string]string{"": "boss@top.test", "school": "it@school.test"} {
		w := newSignOnWorld(t)
		w.keepSubjects() // it erases none: the digest below is found by one
		w.Operators = func() []string { return nil }
		admins := w.site.tenants[2].Admins
		w.site.tenants[2].Admins = nil
		asUser, asNobody := w.as("user", address).tryAllRoutes(), w.stranger().tryAllRoutes()
		w.Operators, w.site.tenants[2].Admins = func() []string { return []string{"boss@top.test"} }, admins
		asStaff := w.as("user", address).tryAllRoutes()
		if slices.Equal(asStaff, asUser) || slices.Equal(asUser, asNobody) {
			t.Fatal("the routes do not tell the roles apart")
		}
		token, older := w.stranger(), w.stranger()
		token.token = "t0ken"
		asToken := token.tryAllRoutes()
		older.cookies[w.core.Sessions.CookieName("session")] = w.core.Sessions.Seal(web.SessionPurpose, web.Pass{Mailbox: address}, web.SessionLife)
		in := map[string]*visitor{ // all before the setting is made
			"issuer": w.signOn(address, tenant), "mail": w.byMail(address), "portal": w.byPortal(t, address), "host": w.as("user", address), "older": older, "token": token,
		}
		digest := w.link("Offer for the spring fair")
		for required, wants := range map[oidc.Required]map[string][]string{
			oidc.Nobody:    {"issuer": asStaff, "mail": asStaff, "older": asStaff, "portal": asStaff, "host": asStaff, "token": asToken},
			oidc.Staff:     {"issuer": asStaff, "mail": asUser, "older": asUser, "portal": asUser, "host": asStaff, "token": asToken},
			oidc.Everybody: {"issuer": asStaff, "mail": asNobody, "older": asNobody, "portal": asUser, "host": asStaff, "token": asToken},
		} {
			w.require(tenant, required)
			for way, v := range in {
				for i, got := range v.tryAllRoutes() {
					if got != wants[way][i] {
						t.Errorf("%s by %s with %s: %s, want %s", address, way, required, got, wants[way][i])
					}
				}
			}
			if r := w.stranger().get(digest); r.Code != http.StatusOK {
				t.Errorf("a digest's link with %s: %d", required, r.Code)
			}
		}
	}
}

func TestEachRoleFollowsItsOwnSetting(t *testing.T) {
	w := newSignOnWorld(t)
	const both = "it@school.test"
	w.site.tenants[1].Admins, w.site.tenants[0].Helpdesk = []string{both}, []string{both}
	v := w.byMail(both)
	for _, c := range []struct {
		tenant         string
		school, clinic web.Role
	}{{"", web.Admin, web.Admin}, {"clinic", web.Admin, web.Helpdesk}, {"school", web.Helpdesk, web.Admin}} {
		w.require(c.tenant, oidc.Staff)
		for domain, want := range map[string]web.Role{"school.test": c.school, "clinic.test": c.clinic} {
			if got := v.send("POST", "/lists/"+domain, "{}").Code; (got == http.StatusOK) != (want == web.Admin) {
				t.Errorf("required by %q: %d at %s, where he is %s", c.tenant, got, domain, want)
			}
		}
		v.wantStatus(map[bool]int{true: http.StatusNotFound, false: http.StatusOK}[c.tenant == ""], "/lists/top.test")
		w.require(c.tenant, oidc.Nobody)
	}
}

func TestNoLinksWhereEverybodyNeedsTheIssuer(t *testing.T) {
	w := newSignOnWorld(t)
	w.site.tenants[1].Admins = []string{"doc@abroad.test"}
	w.stranger().press("/login", "address", ann, "by", "mail")
	old := w.mailed(ann)
	clear(w.sent)
	w.require("school", oidc.Everybody)
	w.require("", oidc.Everybody)
	ask := func(address string) string {
		r := w.stranger().press("/login", "address", address, "by", "mail")
		return fmt.Sprint(r.Code, strings.ReplaceAll(text(r), address, ""))
	}
	if page := ask(ann); page != ask("it@school.test") || !strings.Contains(page, "Links by mail are turned off") || strings.Contains(page, "Send me a link") {
		t.Errorf("a user gets %s", page)
	}
	if page := ask("root@abroad.test"); page != ask("nobody@abroad.test") || page != ask("doc@abroad.test") {
		t.Errorf("an operator gets %s", page)
	}
	if w.Close(); w.sent[ann]+w.sent["it@school.test"]+w.sent["root@abroad.test"] != "" || w.core.Rights.BarsMail(w.core.Rights.PersonAt("doc@abroad.test")) {
		t.Errorf("links went to %v, or the clinic's admin gets none", w.sent)
	}
	if r := w.stranger().get(old); r.Code != http.StatusNotFound || len(r.Result().Cookies()) > 0 {
		t.Errorf("an old link: %d", r.Code)
	}
}

func TestLostRightsLeadToTheIssuer(t *testing.T) {
	w := newSignOnWorld(t)
	w.require("school", oidc.Staff)
	const sentence = "To use your other rights"
	for _, path := range []string{"/quarantine", "/settings/tenant:school"} {
		r := w.byMail("it@school.test").get(path)
		if page := text(r); !strings.Contains(page, sentence) || !strings.Contains(page, `action="/login?to=`) || !strings.Contains(r.Header().Get("Content-Security-Policy"), "https:") {
			t.Errorf("%s: %s", path, page)
		}
	}
	for _, v := range []*visitor{w.byMail(ann), w.signOn("it@school.test", "school")} {
		if strings.Contains(text(v.get("/quarantine")), sentence) {
			t.Error("somebody with all his rights is sent to the issuer")
		}
	}
}

func TestRequiredByAPI(t *testing.T) {
	w := newSignOnWorld(t)
	ops, it := w.as("operator", ""), w.byMail("it@school.test")
	for _, c := range []struct {
		tenant   string
		required oidc.Required
		want     int
	}{
		{"", oidc.Staff, http.StatusConflict}, // ops@school.test
		{"school", oidc.Everybody, http.StatusConflict},
		{"school", "all", http.StatusBadRequest},
		{"clinic", oidc.Everybody, http.StatusOK},
		{"school", oidc.Staff, http.StatusOK},
	} {
		s := w.file[c.tenant]
		s.Required = c.required
		r := ops.send("PATCH", "/settings/tenant:"+c.tenant, `{"oidc": `+s.Text()+`}`)
		if page := text(r); r.Code != c.want || !strings.Contains(page, map[bool]string{true: `"required":"` + string(c.required), false: "oidc.required"}[c.want == http.StatusOK]) {
			t.Errorf("%v: %d %s", c, r.Code, page)
		}
	}
	it.wantStatus(http.StatusNotFound, "/settings/tenant:school")
	w.signOn("it@school.test", "school").wantStatus(http.StatusOK, "/settings/tenant:school")
}
