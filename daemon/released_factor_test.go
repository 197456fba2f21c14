package daemon

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"sluice/test/released"
)

// postFactor sends a form of the page of second factors. It reports whether the session is an admin's of school afterwards.
func postFactor(p *Proxy, cookie string, form url.Values) bool {
	r, w := httptest.NewRequest("POST", "http://localhost/second-factor", strings.NewReader(form.Encode())), httptest.NewRecorder()
	r.RemoteAddr = "127.0.0.1:1"
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("Cookie", cookie)
	p.adminHandler().ServeHTTP(w, r)
	cookie, _, _ = strings.Cut(w.Header().Get("Set-Cookie"), ";")
	return isSchoolAdmin(p, cookie)
}

func isSchoolAdmin(p *Proxy, cookie string) bool {
	return callAdmin(p, "GET /rules/tenant:school", cookie).Code == http.StatusOK
}

func readApp(t *testing.T, secret string) string {
	t.Helper()
	code, err := totp.GenerateCode(secret, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return code
}

func TestReleasedSecondFactorProtects(t *testing.T) {
	released.Fifth.Bubble(t, func(t *testing.T, tokens released.Tokens) {
		p := startOnBucket(t, released.Fifth, "bucket", "")
		if !p.site.RequiresFactor("school") || p.site.RequiresFactor("firm") {
			t.Error("a second factor is not required of school alone")
		}
		if before, after := isSchoolAdmin(p, tokens.Uncoded), isSchoolAdmin(p, tokens.Coded); before || !after {
			t.Errorf("the session is an admin's before its code: %t; after it: %t", before, after)
		}
		for code, want := range map[string]bool{readApp(t, tokens.Secret): true, tokens.Recovery[0]: false, tokens.Recovery[1]: true} {
			if postFactor(p, tokens.Uncoded, url.Values{"do": {"code"}, "code": {code}}) != want {
				t.Errorf("the code %s is taken: want %t", code, want)
			}
		}
	})
}

func TestReleasedEnrolmentCanBeFinished(t *testing.T) {
	for _, opensLink := range []bool{false, true} {
		released.Fifth.Bubble(t, func(t *testing.T, tokens released.Tokens) {
			p, cookies := startOnBucket(t, released.Fifth, "bucket", ""), tokens.Enrolling
			form := url.Values{"do": {"enrol"}, "enrolment": {tokens.EnrolForm}, "code": {readApp(t, tokens.EnrolSecret)}}
			session, _, _ := strings.Cut(cookies, ";")
			if postFactor(p, session, form) {
				t.Error("an enrolment needs no link")
			}
			if opensLink {
				permit, _, _ := strings.Cut(callAdmin(p, "GET "+tokens.EnrolLink, session).Header().Get("Set-Cookie"), ";")
				cookies = session + "; " + permit
			}
			if !postFactor(p, cookies, form) {
				t.Errorf("the enrolment fails; the link was opened anew: %t", opensLink)
			}
		})
	}
}
