package console

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/console/internal/signin"
	"sluice/console/internal/web"
	"sluice/console/oidc"
	"sluice/test/oidctest"
	"sluice/test/smtptest"
)

type siteWithIssuers struct {
	backend.Site
	issuers *oidc.Issuers
}

func (s siteWithIssuers) Issuers() *oidc.Issuers { return s.issuers }

// A signOnWorld has an issuer for the school, one for the clinic and one at the top level.
type signOnWorld struct {
	*world
	file  map[string]oidc.Source
	mocks map[string]*oidctest.Issuer
}

func sourceAt(url string) oidc.Source {
	return oidc.Source{Issuer: url, ClientID: oidctest.ClientID, ClientSecret: oidctest.ClientSecret, CA: string(smtptest.TheCA().PEM())}
}

func newSignOnWorld(t *testing.T) *signOnWorld {
	w := &signOnWorld{newWorld(t), map[string]oidc.Source{}, map[string]*oidctest.Issuer{}}
	w.fill()
	for _, tenant := range []string{"", "school", "clinic"} {
		w.mocks[tenant] = oidctest.Start(t)
		w.file[tenant] = sourceAt(w.mocks[tenant].URL)
	}
	w.site.tenants[0].Domains = []string{"top.test"}
	w.Operators = func() []string { return []string{"ops@school.test", "root@abroad.test"} }
	w.changePod()
	return w
}

// changePod lets a pod answer that has seen no request.
func (w *signOnWorld) changePod() {
	conf := w.Config
	conf.Site = siteWithIssuers{w.site, oidc.New(oidc.Config{
		File: func() map[string]oidc.Source { return w.file }, Saved: w.book.OIDCOf, SavedTenants: w.book.TenantsWithOIDC, Now: w.now,
	})}
	w.Console = New(conf)
}

// approve types an address, and returns the way back from a tenant's issuer, whose token has these claims.
func (w *signOnWorld) approve(v *visitor, login, typed, tenant string, token oidctest.Claims) string {
	w.t.Helper()
	onward := v.press(login, "address", typed).Header().Get("Location")
	back := w.mocks[tenant].Approve(onward, token, nil)
	u, _ := url.Parse(onward) // Approve has parsed it
	return strings.TrimPrefix(u.Query().Get("redirect_uri"), w.URL) + "?" + back.Encode()
}

func (w *signOnWorld) signOn(address, tenant string) *visitor {
	w.t.Helper()
	v := w.stranger()
	if r := v.get(w.approve(v, "/login", address, tenant, oidctest.Claims{"email": address})); r.Code != http.StatusSeeOther {
		w.t.Fatalf("%s is not signed in: %d\n%s", address, r.Code, w.log)
	}
	return v
}

func (v *visitor) wantStatus(code int, paths ...string) {
	v.w.t.Helper()
	for _, path := range paths {
		if r := v.send("GET", path, ""); r.Code != code {
			v.w.t.Errorf("%s: %d, want %d", path, r.Code, code)
		}
	}
}

func TestSignOnInTwoTabsAndOnTwoPods(t *testing.T) {
	w := newSignOnWorld(t)
	v, wanted := w.stranger(), []string{"/mail?q=a%26b", "/lists/" + ann}
	var ways []string
	for range 10 { // attempts that were given up
		v.press("/login", "address", ann)
	}
	if len(v.cookies) != signin.MaxAttempts {
		t.Errorf("the browser has %d cookies", len(v.cookies))
	}
	clear(v.cookies)
	for _, page := range wanted {
		ways = append(ways, w.approve(v, v.get(page).Header().Get("Location"), "Ann@School.test", "school", oidctest.Claims{"email": "ANN@school.test"}))
	}
	w.changePod()
	for i, back := range ways {
		if r := w.stranger().get(back); r.Code != http.StatusBadRequest || len(r.Result().Cookies()) > 0 {
			t.Errorf("in another browser: %d", r.Code)
		}
		if to := v.get(back).Header().Get("Location"); to != wanted[i] {
			t.Errorf("led to %q, want %q\n%s", to, wanted[i], w.log)
		}
	}
	v.wantStatus(http.StatusOK, "/lists/"+ann)
	if r := v.get(ways[0]); r.Header().Get("Location") != "/" || len(v.cookies) != 1 {
		t.Errorf("the Back button: %d, with %d cookies", r.Code, len(v.cookies))
	}
	if _, ok := w.Keys.OpenText(web.SessionPurpose, v.cookies[w.core.Sessions.CookieName("session")]); ok {
		t.Error("an older pod takes the session for one without limits")
	}
	w.Console.Close()
	if len(w.sent) > 0 {
		t.Error("a link was sent")
	}
	w.pass(web.SessionLife)
	v.wantStatus(http.StatusUnauthorized, "/mail")
	back := w.approve(v, "/login", ann, "school", oidctest.Claims{"email": ann})
	if w.pass(web.SignInLife); v.get(back).Code != http.StatusBadRequest {
		t.Error("an old attempt works")
	}
}

func TestWantedPageStaysHere(t *testing.T) {
	for _, to := range []string{"", "/", "mail", "//a.test", "///a.test", `/\a.test`, "/\t/a.test", "/%2Fa.test", "/a/..//a.test", "https://a.test/mail",
		"/login/LINK", "/mail/../login/LINK", "/%6Cogin/LINK", "/q/LINK", "/oidc?state=a", "/" + strings.Repeat("a", web.MaxWanted)} {
		if got := web.WantedPage(to); got != "" {
			t.Errorf("%q leads to %q", to, got)
		}
	}
}

func TestSignOnRefuses(t *testing.T) {
	w := newSignOnWorld(t)
	for _, c := range []struct {
		typed, tenant string
		token         oidctest.Claims
		want          *web.Failure
		logged        string
	}{
		{ann, "school", oidctest.Claims{"email": "dr@clinic.test"}, signin.ErrForeignAccount, "not in this identity provider's domains"},
		{ann, "school", oidctest.Claims{"email": "root@abroad.test"}, signin.ErrForeignAccount, "not in this identity provider's domains"},
		{ann, "school", oidctest.Claims{"email": "info@school.test"}, signin.ErrForeignAccount, "alias"},
		{ann, "school", oidctest.Claims{"email": "ann+x@school.test"}, signin.ErrForeignAccount, "alias"},
		{ann, "school", oidctest.Claims{"email": "ann@\u017fchool.test"}, signin.ErrForeignAccount, "no mail address"},
		{ann, "school", oidctest.Claims{"email": "<b>ann"}, signin.ErrForeignAccount, "no mail address"},
		{ann, "school", oidctest.Claims{"email": ann, "email_verified": false}, signin.ErrUnverified, "email_verified"},
		{ann, "school", oidctest.Claims{"email": ann, "iss": w.mocks["clinic"].URL}, signin.ErrIssuerInvalid, "different provider"},
		{ann, "school", oidctest.Claims{"email": ann, "aud": "wiki"}, signin.ErrIssuerInvalid, "audience"},
		{"a@top.test", "", oidctest.Claims{"email": ann}, signin.ErrForeignAccount, "not in this identity provider's domains"},
		{"a@abroad.test", "", oidctest.Claims{"email": "a@abroad.test"}, signin.ErrForeignAccount, "no role"},
	} {
		w.log.Reset()
		v := w.stranger()
		r := v.get(w.approve(v, "/login", c.typed, c.tenant, c.token))
		page, log := text(r), w.log.String()
		if r.Code != c.want.Status || !strings.Contains(page, c.want.Text) || !strings.Contains(page, "Send me a link") || strings.Contains(page, "code=") ||
			strings.Contains(page, "<b>ann") || len(v.cookies) > 0 || !strings.Contains(log, c.logged) || strings.Contains(log, "@") {
			t.Errorf("%v: %d\n%s\n%s", c.token, r.Code, log, page)
		}
	}
	if _, err := w.core.Sessions.Admit("school", oidc.Account{Address: ann, Domain: "clinic.test"}); err == nil {
		t.Error("an account of another organisation is admitted")
	}
}

func TestIssuersWithoutIssHaveTheirOwnWayBack(t *testing.T) {
	w := newSignOnWorld(t)
	w.mocks[""].OmitIss()
	w.mocks["school"].OmitIss()
	people := map[string]string{"": "a@top.test", "school": ann, "clinic": "dr@clinic.test"}
	begin := func(tenant string) (v *visitor, path, query string) {
		v = w.stranger()
		path, query, _ = strings.Cut(w.approve(v, "/login", people[tenant], tenant, oidctest.Claims{"email": people[tenant]}), "?")
		return v, path, query
	}
	want := func(tenant, want string) {
		t.Helper()
		if v, path, query := begin(tenant); path != want || v.get(path+"?"+query).Code != http.StatusSeeOther {
			t.Errorf("%q: no sign-in at %s, want one at %s\n%s", tenant, path, want, w.log)
		}
	}
	// The answer to an attempt of each tenant comes without iss, at the path of another issuer.
	for _, c := range [][2]string{{"school", "/oidc"}, {"school", "/oidc/clinic"}, {"clinic", "/oidc"}, {"clinic", "/oidc/school"}, {"", "/oidc/school"}} {
		v, _, query := begin(c[0])
		r := v.get(c[1] + "?" + strings.Replace(query, "&iss=", "&other=", 1))
		if !strings.Contains(text(r), signin.ErrIssuerInvalid.Text) || w.mocks[c[0]].Asked(oidctest.Token) > 0 {
			t.Errorf("%q at %s: %d, and the issuer got %d codes", c[0], c[1], r.Code, w.mocks[c[0]].Asked(oidctest.Token))
		}
	}
	want("", "/oidc")
	want("school", "/oidc/school")
	want("clinic", "/oidc")

	delete(w.file, "")
	w.file["clinic"] = w.file["school"]
	want("school", "/oidc") // the only issuer
	v, path, query := begin("school")
	if r := w.as("operator", "").send("PATCH", "/settings/tenant:clinic", `{"oidc": `+sourceAt(w.mocks["clinic"].URL).Text()+`}`); r.Code != http.StatusOK {
		t.Fatal(r.Body)
	}
	if r := v.get(path + "?" + query); r.Code != http.StatusForbidden {
		t.Errorf("an attempt from before the second issuer: %d", r.Code)
	}
	want("school", "/oidc/school")
}

func TestStrangersCannotFloodTheLog(t *testing.T) {
	w := newSignOnWorld(t)
	for range 40 {
		w.stranger().get("/oidc?state=none")
	}
	v := w.stranger()
	v.get(w.approve(v, "/login", ann, "school", oidctest.Claims{"email": ann, "aud": "wiki"}))
	if log := w.log.String(); strings.Count(log, "has not sent its cookie") != 30 || !strings.Contains(log, "audience") {
		t.Errorf("want 30 lines about strangers, and the issuer's own:\n%s", log)
	}
}

func TestTenantsIssuerGivesNoRightsOutside(t *testing.T) {
	w := newSignOnWorld(t)
	w.site.tenants[0].Admins, w.site.tenants[0].Helpdesk = []string{"chief@school.test"}, []string{"desk@school.test"}
	w.site.tenants[1].Admins = append(w.site.tenants[1].Admins, "it@school.test")
	w.site.aliases["it@clinic.test"], w.site.aliases["dr@clinic.test"], w.site.aliases["root@abroad.test"] = "tom@school.test", "tom@school.test", "boss@school.test"
	for _, name := range []string{"ops", "chief", "desk", "it", "tom", "boss"} {
		address := name + "@school.test"
		w.as("user", address).wantStatus(http.StatusOK, "/lists/clinic.test") // by a link they have such rights
		v := w.signOn(address, "school")
		v.wantStatus(http.StatusOK, "/lists/"+address)
		v.wantStatus(http.StatusNotFound, "/status", "/lists/clinic.test", "/settings/tenant:", "/mail/"+clinicsID)
		v.wantStatus(map[bool]int{true: http.StatusOK, false: http.StatusNotFound}[name == "it"], "/lists/school.test")
		if strings.Contains(text(v.send("GET", "/mail", "")), "hospital") {
			t.Errorf("%s sees the clinic's mail", address)
		}
		// What is held for the file's alias of Tom is held for his mailbox, and so is the school's.
		if held := text(v.send("GET", "/quarantine", "")); strings.Contains(held, "clinic.test") || strings.Contains(held, "hospital") && name != "tom" && name != "it" {
			t.Errorf("%s sees %s", address, held)
		}
	}
	delete(w.site.aliases, "root@abroad.test")
	w.signOn("root@abroad.test", "").wantStatus(http.StatusOK, "/status")
}

func TestSignOnSessionEnds(t *testing.T) {
	for name, change := range map[string]func(*signOnWorld){
		"the domain has moved": func(w *signOnWorld) {
			w.site.tenants[1].Domains, w.site.tenants[2].Domains, w.file["clinic"] = []string{"school.test"}, nil, w.file["school"]
		},
		"the domain is gone":      func(w *signOnWorld) { w.site.tenants[2].Domains = nil },
		"the issuer is gone":      func(w *signOnWorld) { delete(w.file, "school") },
		"the issuer is another":   func(w *signOnWorld) { w.file["school"] = w.file["clinic"] },
		"the address is an alias": func(w *signOnWorld) { w.site.aliases[ann] = "it@school.test" },
	} {
		w := newSignOnWorld(t)
		v, late := w.signOn(ann, "school"), w.stranger()
		back := w.approve(late, "/login", ann, "school", oidctest.Claims{"email": ann})
		change(w)
		if session, attempt := v.send("GET", "/mail", "").Code, late.get(back).Code; session != http.StatusUnauthorized || attempt < 400 {
			t.Errorf("%s: the session gets %d, and an attempt %d", name, session, attempt)
		}
	}
}

func TestLinksBesideSignOn(t *testing.T) {
	w := newSignOnWorld(t)
	w.mocks["school"].Replace(oidctest.Discovery, http.NotFound)
	delete(w.file, "clinic")
	v := w.stranger()
	if r := v.press("/login", "address", ann); r.Code != http.StatusServiceUnavailable || !strings.Contains(text(r), `value="mail"`) {
		t.Errorf("while the issuer is down: %d", r.Code)
	}
	for _, fields := range [][]string{{"address", ann, "by", "mail"}, {"address", "dr@clinic.test"}, {"address", "a@unknown.test"}} {
		if page := text(v.press("/login", fields...)); !strings.Contains(page, "Check your mailbox") {
			t.Errorf("%v: %s", fields, page)
		}
	}
	v.get(w.mailed(ann))
	v.wantStatus(http.StatusOK, "/mail")
	clear(w.file)
	if r := w.stranger().get("/login"); r.Header().Get("Content-Security-Policy") != web.ContentPolicy || strings.Contains(text(r), "Continue") {
		t.Error("the page knows single sign-on without an issuer")
	}
}

func TestIssuerByAPI(t *testing.T) {
	w := newSignOnWorld(t)
	clear(w.file)
	ops, admin, source := w.as("operator", ""), w.as("user", "it@school.test"), sourceAt(w.mocks["school"].URL)
	var shown strings.Builder
	patch := func(v *visitor, owner, value string, want int) {
		t.Helper()
		r := v.send("PATCH", "/settings/"+owner, `{"oidc": `+value+`}`)
		if fmt.Fprint(&shown, r.Body); r.Code != want {
			t.Errorf("%.80s: %d, want %d: %s", value, r.Code, want, r.Body)
		}
	}
	patch(admin, "tenant:school", source.Text(), http.StatusForbidden)
	patch(ops, "school.test", source.Text(), http.StatusForbidden)
	patch(ops, "tenant:school", `{"issuer": "https://id.test", "client_id": "a", "client_secret": "b", "ca": "/etc/ca.pem"}`, http.StatusBadRequest)
	patch(ops, "tenant:school", `{"url": "https://id.test"}`, http.StatusBadRequest)
	patch(ops, "tenant:school", source.Text(), http.StatusOK)
	source.ClientSecret, source.CA = "", strings.Repeat(source.CA, 15) // several records
	patch(ops, "tenant:school", source.Text(), http.StatusOK)
	patch(admin, "tenant:school", "null", http.StatusForbidden)
	v := w.signOn(ann, "school")
	var page struct{ Set struct{ OIDC oidc.Source } }
	if err := json.Unmarshal(ops.send("GET", "/settings/tenant:school", "").Body.Bytes(), &page); err != nil || page.Set.OIDC != source || !w.Site.Issuers().Any() {
		t.Errorf("the operator sees %v, %v", page, err)
	}
	if strings.Contains(text(admin.send("GET", "/settings/tenant:school", "")), "oidc") {
		t.Error("an admin sees the issuer")
	}
	source.Issuer = w.mocks["clinic"].URL
	patch(ops, "tenant:school", source.Text(), http.StatusBadRequest) // the secret is not for that one
	patch(ops, "tenant:school", "null", http.StatusOK)
	v.wantStatus(http.StatusUnauthorized, "/mail")
	if r := ops.press("/changes", "time", w.book.all()[0].Time.Format(time.RFC3339Nano)); r.Code < 400 || w.Site.Issuers().Any() {
		t.Errorf("Undo: %d", r.Code)
	}
	fmt.Fprint(&shown, ops.get("/changes").Body, ops.send("GET", "/changes", "").Body, w.log)
	if all := shown.String(); strings.Contains(all, "s3cret") || !strings.Contains(all, "Single sign-on changed") || !strings.Contains(all, settings.Hidden) {
		t.Error(all)
	}
}
