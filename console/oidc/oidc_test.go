package oidc

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sluice/test/oidctest"
	"sluice/test/smtptest"
)

const (
	back = "https://filter.test/oidc"
	ann  = "ann@school.test"
)

// A site is an installation whose tenant school has an issuer.
type site struct {
	*Issuers
	mock   *oidctest.Issuer
	source Source
	clock  time.Time
}

func newSite(t *testing.T) *site {
	s := &site{mock: oidctest.Start(t), clock: time.Date(2026, 12, 17, 14, 0, 0, 0, time.UTC)}
	s.source = Source{Issuer: s.mock.URL, ClientID: oidctest.ClientID, ClientSecret: oidctest.ClientSecret, CA: string(smtptest.TheCA().PEM())}
	s.Issuers = New(Config{File: func() map[string]Source { return nil }, Saved: func(string) string { return s.source.Text() }, Now: func() time.Time { return s.clock }})
	return s
}

func (s *site) issuer() *Issuer { return s.Issuer("school", s.source) }

// signIn runs a whole attempt. change may alter what the browser brings back.
func (s *site) signIn(t *testing.T, token, info claims, change func(*Attempt, url.Values)) (Account, error) {
	a, onward, err := s.issuer().Begin(t.Context(), back, ann)
	if err != nil {
		return Account{}, err
	}
	query := s.mock.Approve(onward, token, info)
	if change != nil {
		change(&a, query)
	}
	return s.issuer().Finish(t.Context(), back, a, query)
}

func wantError(t *testing.T, err error, why Reason, words string) {
	t.Helper()
	e, ok := errors.AsType[*Error](err)
	if !ok || e.Reason != why || !strings.Contains(e.Error(), words) || strings.Contains(e.Error(), "@") || strings.Contains(e.Error(), "s3cret") {
		t.Errorf("got %#v, want reason %d with %q, without an address or the secret", err, why, words)
	}
}

func TestClaims(t *testing.T) {
	s := newSite(t)
	for _, c := range []struct {
		claim       string
		token, info claims
		why         Reason
		words       string // "": Ann is signed in
	}{
		{token: claims{"email": ann}},
		{token: claims{"email": ann, "email_verified": true}},
		{token: claims{"email": ann, "email_verified": "true"}},
		{token: claims{"email": ann, "aud": []string{"sluice", "other"}, "azp": "sluice"}},
		{info: claims{"email": ann, "email_verified": "true"}},
		{claim: "upn", token: claims{"email": "private@mail.test", "upn": ann}},
		{claim: "upn", token: claims{"email": "private@mail.test"}, info: claims{"upn": ann}},
		{"", claims{"email": ann, "email_verified": false}, nil, Unverified, "email_verified"},
		{"", claims{"email": ann, "email_verified": "false"}, nil, Unverified, "email_verified"},
		{"", claims{"email": ann, "email_verified": []any{}}, nil, Unverified, "email_verified"},
		{"", nil, claims{"email": ann, "email_verified": false}, Unverified, "email_verified"},
		{"", claims{"email_verified": false}, claims{"email": ann}, Unverified, "email_verified"},
		{"upn", claims{"email": ann}, claims{"email": ann}, Unverified, `"upn"`},
		{"", claims{"email": []string{ann}}, nil, Unverified, `"email"`},
		{"", nil, claims{"email": ann, "sub": "2"}, Invalid, "sub"},
		{"", claims{"email": ann, "sub": ""}, nil, Invalid, "sub"},
		{"", claims{"email": ann, "iss": "https://other.test"}, nil, Invalid, "other.test"},
		{"", claims{"email": ann, "aud": ann}, nil, Invalid, "audience"},
		{"", claims{"email": ann, "aud": []string{"sluice", "other"}}, nil, Invalid, "azp"},
		{"", claims{"email": ann, "azp": "other"}, nil, Invalid, "azp"},
		{"", claims{"email": ann, "nonce": ""}, nil, Invalid, "nonce"},
		{"", claims{"email": ann, "exp": s.clock.Unix() - 1}, nil, Invalid, "expired"},
	} {
		s.source.Claim = c.claim
		account, err := s.signIn(t, c.token, c.info, nil)
		if c.words != "" {
			wantError(t, err, c.why, c.words)
		}
		if (account.Address == ann) != (c.words == "") {
			t.Errorf("%v: %v, %v", c, account, err)
		}
	}
}

// What strangers can send to the way back signs nobody in, and is not the issuer's failure.
func TestWayBack(t *testing.T) {
	s := newSite(t)
	for _, c := range []struct {
		change func(*Attempt, url.Values)
		why    Reason
		words  string
	}{
		{func(_ *Attempt, q url.Values) { q.Set("state", "other") }, Invalid, "state"},
		{func(_ *Attempt, q url.Values) { q.Set("iss", "https://other.test") }, Invalid, "another identity provider"},
		{func(_ *Attempt, q url.Values) { q.Del("iss") }, Invalid, "another identity provider"},
		{func(_ *Attempt, q url.Values) { q.Del("code") }, Invalid, "without a code"},
		{func(_ *Attempt, q url.Values) { q.Set("code", "other") }, Denied, "invalid_grant"},
		{func(a *Attempt, _ url.Values) { a.Verifier += "x" }, Denied, "invalid_grant"},
		{func(_ *Attempt, q url.Values) { q.Set("error", "access_denied") }, Denied, "access_denied"},
		{func(_ *Attempt, q url.Values) { q.Set("error", "a\nb") }, Denied, "unknown error"},
	} {
		_, err := s.signIn(t, claims{"email": ann}, nil, c.change)
		wantError(t, err, c.why, c.words)
	}
	if failures := s.Failures(); len(failures) > 0 || s.mock.Asked(oidctest.Token) != 2 {
		t.Errorf("%v, after %d codes", failures, s.mock.Asked(oidctest.Token))
	}
}

func TestIssuersOfManyOrganisations(t *testing.T) {
	google, entra := Source{Issuer: "https://accounts.google.com"}, Source{Issuer: "https://login.microsoftonline.com/1234/v2.0"}
	for _, c := range []struct {
		source Source
		token  claims
		want   Account
	}{
		{google, claims{"email": ann, "email_verified": true}, Account{}},
		{google, claims{"email": ann, "hd": "school.test"}, Account{ann, "school.test"}},
		{entra, claims{"email": ann, "tid": "1234"}, Account{Address: ann}},
		{entra, claims{"email": ann, "tid": "1234", "idp": "https://sts.windows.net/1234/"}, Account{Address: ann}},
		{entra, claims{"email": ann, "tid": "1234", "idp": "https://sts.windows.net/5678/"}, Account{}},
		{entra, claims{"email": ann, "tid": "1234", "idp": "live.com"}, Account{}},
	} {
		if got, err := c.source.accountOf(c.token, c.token); got != c.want || (err != nil) != (got == Account{}) {
			t.Errorf("%v: %v, %v", c.token, got, err)
		}
	}
}

func answerWith(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Location", "/elsewhere")
		w.WriteHeader(status)
		io.WriteString(w, body)
	}
}

func TestFailingIssuer(t *testing.T) {
	s := newSite(t)
	for _, c := range []struct {
		path   string
		status int
		body   string
		why    Reason
		words  string
	}{
		{oidctest.Discovery, 503, ann, Unavailable, "status 503"},
		{oidctest.Discovery, 302, "", Unavailable, "status 302"},
		{oidctest.Discovery, 200, "<html>", Unavailable, "discovery"},
		{oidctest.Discovery, 200, strings.Repeat(" ", maxAnswer+1), Unavailable, "1 MiB"},
		{oidctest.Discovery, 200, `{"issuer": "` + s.mock.URL + `/"}`, Unavailable, "calls itself"},
		{oidctest.Discovery, 200, `{"issuer": "` + s.mock.URL + `", "authorization_endpoint": "http://127.0.0.1/"}`, Unavailable, "authorization_endpoint"},
		{oidctest.Token, 307, "", Unavailable, "status 307"},
		{oidctest.Token, 403, "s3cret", Unavailable, "status 403"},
		{oidctest.Token, 200, `{"access_token": "a"}`, Invalid, "ID token"},
		{oidctest.Keys, 200, `{"keys": []}`, Invalid, "signature"},
		{oidctest.UserInfo, 500, ann, Unavailable, "UserInfo"},
	} {
		s.clock = s.clock.Add(discoveryLife)
		s.mock.Replace(c.path, answerWith(c.status, c.body))
		_, err := s.signIn(t, nil, claims{"email": ann}, nil)
		wantError(t, err, c.why, c.words)
		if f := s.Failures(); len(f) != 1 || f[0] != (Failure{"school", s.mock.URL, s.clock, err}) {
			t.Errorf("%s: the failures are %v", c.words, f)
		}
		s.mock.Replace(c.path, nil)
		s.clock = s.clock.Add(retryPause)
		if _, err := s.signIn(t, nil, claims{"email": ann}, nil); err != nil || len(s.Failures()) > 0 {
			t.Errorf("after %s: %v, %v", c.words, err, s.Failures())
		}
	}
	s.source.ClientSecret = "s3cret, but old"
	_, err := s.signIn(t, nil, nil, nil)
	wantError(t, err, Unavailable, "check client_id and client_secret")
	if s.source.CA = ""; len(s.Failures()) > 0 {
		t.Error("a failure outlives its settings")
	}
	wantError(t, s.issuer().Try(t.Context()), Unavailable, "certificate")
	if s.clock = s.clock.Add(failureLife); len(s.Failures()) > 0 {
		t.Error("a failure stays for ever")
	}
}

func TestDiscoveryIsSharedAndKeysRotate(t *testing.T) {
	s := newSite(t)
	for _, h := range []http.HandlerFunc{answerWith(500, ""), nil} {
		s.clock = s.clock.Add(retryPause)
		s.mock.Replace(oidctest.Discovery, h)
		var all sync.WaitGroup
		for range 20 {
			all.Go(func() { _ = s.issuer().Try(t.Context()) })
		}
		all.Wait()
	}
	for range 2 {
		// QUIRK: for a moment after it has fetched keys, go-oidc answers a new fetch with the same ones.
		var err error
		smtptest.Await(t, smtptest.Patience, "request for the new key", func() bool {
			before := s.mock.Asked(oidctest.Keys)
			_, err = s.signIn(t, claims{"email": ann}, nil, nil)
			return s.mock.Asked(oidctest.Keys) > before
		})
		if err != nil {
			t.Error(err)
		}
		s.mock.RotateKey()
	}
	if n := s.mock.Asked(oidctest.Discovery); n != 2 {
		t.Errorf("%d discoveries, want one that fails and one that works", n)
	}
}

type silentTransport struct{}

func (silentTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	<-r.Context().Done()
	return nil, r.Context().Err()
}

func TestSilentIssuer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := NewIssuer(Source{Issuer: "https://silent.test"}, time.Now)
		i.client.Transport = boundedTransport{silentTransport{}}
		wantError(t, i.Try(t.Context()), Unavailable, "deadline")
	})
}

func TestCheck(t *testing.T) {
	for settings, want := range map[string]string{
		`"issuer": "https://id.test/realms/a"`:                          "",
		`"issuer": "http://127.0.0.1:8080"`:                             "",
		`"issuer": "https://login.microsoftonline.com"`:                 "",
		`"issuer": "https://login.microsoftonline.com/1234/v2.0"`:       "",
		`"issuer": "https://login.microsoftonline.com/Common/v2.0"`:     "issuer",
		`"issuer": "http://id.test"`:                                    "issuer",
		`"issuer": "id.test"`:                                           "issuer",
		`"issuer": "https://a:b@id.test"`:                               "issuer",
		`"issuer": "https://id.test/.well-known/openid-configuration"`:  "issuer",
		`"issuer": "https://accounts.google.com", "claim": "name"`:      "claim",
		`"ca": "/etc/ca.pem"`:                                           "ca",
		`"client_secret": ""`:                                           "client_secret",
		fmt.Sprintf(`"client_id": %q`, strings.Repeat("a", maxValue+1)): "client_id",
	} {
		s, wrong := Parse(`{"issuer": "https://id.test", "client_id": "a", "client_secret": "b", ` + settings + "}")
		got := ""
		for _, e := range s.Check() {
			got += e.Key
		}
		if again, _ := Parse(s.Text()); wrong != nil || got != want || again != s {
			t.Errorf("%s: %v, %v", settings, wrong, s.Check())
		}
	}
}

func TestWrongCodesAreLimited(t *testing.T) {
	s := newSite(t)
	wrong := func(_ *Attempt, query url.Values) { query.Set("code", "wrong") }
	for range maxFailedCodes - 1 {
		s.issuer().codes.take(s.clock, maxFailedCodes)
	}
	for range 2 { // these use up nothing
		if _, err := s.signIn(t, claims{"email": ann}, nil, nil); err != nil {
			t.Fatal(err)
		}
	}
	_, err := s.signIn(t, nil, nil, wrong)
	wantError(t, err, Denied, "invalid_grant")
	before := s.mock.Asked(oidctest.Token)
	_, err = s.signIn(t, nil, nil, wrong)
	if wantError(t, err, Unavailable, "within a minute"); s.mock.Asked(oidctest.Token) != before {
		t.Error("the issuer was asked beyond the limit")
	}
	s.clock = s.clock.Add(time.Minute)
	if _, err := s.signIn(t, claims{"email": ann}, nil, nil); err != nil {
		t.Errorf("a minute later: %v", err)
	}
}

func TestBothStoredFormsAreRead(t *testing.T) {
	const head = `{"issuer":"https://id.test","client_id":"a","client_secret":"b"`
	const one, two = head + `,"required":"staff"}`, head + `}{"required":"staff"}`
	s := Source{Issuer: "https://id.test", ClientID: "a", ClientSecret: "b", Required: Staff}
	if s.Stored() != one {
		t.Errorf("stored as %s", s.Stored())
	}
	for _, text := range []string{one, two} {
		if got, wrong := Parse(text); got != s || wrong != nil {
			t.Errorf("%s is read as %v: %v", text, got, wrong)
		}
	}
}
