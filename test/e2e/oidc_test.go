package e2e

import (
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sluice/console/oidc"
	"sluice/policy/problem"
	"sluice/test/oidctest"
	"sluice/test/proxytest"
	"sluice/test/smtptest"
)

// newBrowser returns a client that keeps cookies, and follows no redirect.
func newBrowser(t *testing.T) *http.Client {
	jar, _ := cookiejar.New(nil)
	browser := &http.Client{Jar: jar, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	t.Cleanup(browser.CloseIdleConnections)
	return browser
}

// signOnByIssuer is a row of TestPodsTogether.
func (g *together) signOnByIssuer() {
	issuer := oidctest.Start(g.t)
	source := oidc.Source{Issuer: issuer.URL, ClientID: oidctest.ClientID, ClientSecret: "wrong", CA: string(smtptest.TheCA().PEM())}
	browser := newBrowser(g.t)
	done := func(answer *http.Response, err error) *http.Response {
		if err != nil {
			g.t.Fatal(err)
		}
		answer.Body.Close()
		return answer
	}
	at := func(pod int, path string) string { return "http://" + g.members[pod].admin + path }
	signOn := func() int {
		begun := done(browser.PostForm(at(1, "/login"), url.Values{"address": {"signon@y.test"}}))
		if begun.StatusCode != http.StatusSeeOther {
			return begun.StatusCode
		}
		back := issuer.Approve(begun.Header.Get("Location"), oidctest.Claims{"email": "signon@y.test"}, nil)
		return done(browser.Get(at(1, "/oidc?"+back.Encode()))).StatusCode
	}
	awaitSession := func(what string, status int) {
		for pod := range g.pods {
			g.await(what, func() bool { return done(browser.Get(at(pod, "/api/v1/lists/signon@y.test"))).StatusCode == status })
		}
	}
	g.api(0, "PATCH /settings/tenant:", `{"oidc": `+source.Text()+"}", nil)
	g.await("a refusal of the secret", func() bool { return signOn() == http.StatusServiceUnavailable })
	g.awaitProblem(2, "Sign-in fails at the identity provider "+issuer.URL)
	source.Required = oidc.Staff
	g.api(0, "PATCH /settings/tenant:", `{"oidc": `+source.Text()+"}", nil)
	g.await("the way in on the status page", func() bool {
		signOn()
		return slices.ContainsFunc(g.status(2).Problems, func(p problem.Problem) bool { return strings.Contains(p.Remedy, `"sluice console" on the host`) })
	})
	source.ClientSecret = oidctest.ClientSecret
	g.api(0, "PATCH /settings/tenant:", `{"oidc": `+source.Text()+"}", nil)
	g.await("a sign-in", func() bool { return signOn() == http.StatusSeeOther })
	awaitSession("the session on each pod", http.StatusOK)
	g.api(0, "PATCH /settings/tenant:", `{"oidc": null}`, nil)
	awaitSession("the end of the session", http.StatusUnauthorized)
}

func TestCheckIssuers(t *testing.T) {
	t.Parallel()
	issuer, folder := oidctest.Start(t), t.TempDir()
	file, ca := filepath.Join(folder, "sluice.yaml"), filepath.Join(folder, "ca.pem")
	writeFile(t, ca, string(smtptest.TheCA().PEM()))
	writeFile(t, file, fmt.Sprintf(`hostname: mx.test
listeners: [{address: "127.0.0.1:2525"}]
routes: [{domains: [school.test, clinic.test], servers: [{address: %q}]}]
dns: {servers: [%q], timeout: 1m}
tenants:
  - name: school
    domains: [school.test]
    oidc: {issuer: %q, ca: %q, client_id: sluice, client_secret: s3cret}
  - name: clinic
    domains: [clinic.test]
    oidc: {issuer: %q, ca: %[4]q, client_id: sluice, client_secret: s3cret}
`, smtptest.FreeAddr(t), smtptest.StartDNS(t).Addr, issuer.URL, ca, issuer.URL+"/"))
	topFile := filepath.Join(folder, "top.yaml")
	writeFile(t, topFile, proxytest.ReadFile(t, file)+`oidc: {issuer: "https://id.test", client_id: a, client_secret: s3cret, required: staff}`)
	top := []string{"check-config", topFile}
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{"check-config", file}, 0, "set console.url"},
		{[]string{"config", "dump", "--config", file}, 0, "client_secret"},
		{[]string{"check-config", file, "--set", "oidc.issuer=https://id.test"}, 1, `"client_id": it is missing`},
		{[]string{"check-config", file, "--set", "oidc.issuer=" + issuer.URL, "--set", "oidc.ca=" + file}, 1, "no certificate"},
		{[]string{"check-config", file, "--set", "oidc.required=staff"}, 1, `"issuer": write https://HOST`},
		{append(top, "--set", "console.operators=ops@school.test"), 1, "locks out the operator ops@school.test"},
		{append(top, "--set", "console.operators=ops@abroad.test"), 0, ""},
		{append(top, "--set", "helpdesk=desk@school.test"), 0, "desk@school.test cannot use the role"},
		{[]string{"check-config", file, "--set", "tenants.0.oidc.required=staff", "--set", "console.operators=ops@school.test"}, 0, ""},
		{[]string{"check-config", file, "--set", "tenants.0.oidc.required=everybody", "--set", "console.operators=ops@school.test"}, 1, "locks out"},
		{[]string{"check-config", file, "--set", "tenants.0.oidc.required=staff", "--set", "tenants.0.admins=it@clinic.test"}, 0, "it@clinic.test cannot use the role"},
		{[]string{"check-config", file, "--connect"}, 1, "issuer " + issuer.URL + " of school: answers"}, // the mail server is down
		{[]string{"check-config", file, "--connect"}, 1, "of clinic: discovery: it calls itself"},
	} {
		var out strings.Builder
		if code := program.Run(t.Context(), c.args, nil, &out, &out); code != c.code || !strings.Contains(out.String(), c.want) || strings.Contains(out.String(), "s3cret") {
			t.Errorf("%q: exit %d\n%s", c.args, code, &out)
		}
	}
}
