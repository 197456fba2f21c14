package acme

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// pebble 2.4 has neither limits nor renewal information.
func TestWhatTheAuthoritySays(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Replay-Nonce", "nonce")
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Retry-After", "7200")
		switch {
		case r.URL.Path == "/":
			fmt.Fprintf(w, `{"newNonce": "%s/nonce", "newAccount": "%[1]s/account", "newOrder": "%[1]s/order", "renewalInfo": "%[1]s/renewal"}`, "https://"+r.Host)
		case strings.HasPrefix(r.URL.Path, "/renewal/"):
			fmt.Fprint(w, `{"suggestedWindow": {"start": "2031-01-02T00:00:00Z", "end": "2031-01-04T00:00:00Z"}}`)
		case r.Method == http.MethodPost:
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusTooManyRequests)
			fmt.Fprint(w, `{"type": "urn:ietf:params:acme:error:rateLimited", "detail": "too many"}`)
		}
	}))
	defer server.Close()
	s := &Settings{Directory: server.URL + "/", Roots: x509.NewCertPool(), Keys: []crypto.Signer{newKey()}, Names: []string{"mx.y.test"}}
	s.Roots.AddCert(server.Certificate())
	if _, wait, err := (remote{}).order(t.Context(), s, nil); wait != 2*time.Hour || fmt.Sprint(err) != "too many" {
		t.Errorf("wait %v after %v", wait, err)
	}
	start, end, again, err := remote{}.askRenewal(t.Context(), s, s.SelfSigned(time.Now()).Leaf)
	if err != nil || start.Day() != 2 || end.Day() != 4 || again <= 0 {
		t.Errorf("from %v to %v, again in %v: %v", start, end, again, err)
	}
	server.Close()
	if _, _, err := (remote{}).order(t.Context(), s, nil); !strings.HasPrefix(fmt.Sprint(err), "the CA cannot be reached at "+server.URL) {
		t.Errorf("without an authority: %v", err)
	}
}

func TestChallenges(t *testing.T) {
	key, _ := ecdsa.ParseRawPrivateKey(elliptic.P256(), []byte(strings.Repeat("k", 32)))
	s := &Settings{Keys: []crypto.Signer{key}}
	const at, thumbprint = "/.well-known/acme-challenge/", "7R6gS8le3Rn2GksX9KkAAUa0WmCjAsRzy8RT6lzA6Wc" // must never change
	token := strings.Repeat("a-_Z9", 26)
	for _, c := range []struct{ path, elsewhere, want string }{
		{at + token[:22], "", "200 text/plain " + token[:22] + "." + thumbprint},
		{at + token[:128], "https://c.test", "200 text/plain " + token[:128] + "." + thumbprint},
		{at + token[:21], "https://c.test", "404"},
		{at + token[:129], "", "404"},
		{at + token[:22] + "%3Cb%3E", "", "404"},
		{at + token[:22] + "%0A", "", "404"},
		{"/", "", "404"},
		{"//other.test/", "https://c.test", `302 text/html; charset=utf-8 <a href="https://c.test/">`},
	} {
		w := httptest.NewRecorder()
		s.Challenges(c.elsewhere).ServeHTTP(w, httptest.NewRequest("GET", "http://mx.y.test"+c.path, nil))
		if got := fmt.Sprint(w.Code, " ", w.Header().Get("Content-Type"), " ", w.Body); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.path, got, c.want)
		}
	}
}
