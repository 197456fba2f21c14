// Package oidctest has an OpenID Connect issuer for tests, which can be made to answer wrongly.
package oidctest

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"io"
	"log"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync"
	"testing"

	"sluice/test/smtptest"
)

// The only client of an Issuer.
const (
	ClientID     = "sluice"
	ClientSecret = "s3cret of+the/client"
)

// Claims are those of an ID token or of UserInfo.
type Claims = map[string]any

// An Issuer listens on loopback, with a certificate of smtptest.TheCA.
type Issuer struct {
	URL string
	t   testing.TB

	mu       sync.Mutex // guards the rest
	key      ed25519.PrivateKey
	grants   map[string]grant // by code
	info     map[string]Claims
	replaced map[string]http.HandlerFunc
	asked    map[string]int
	noIss    bool
}

type grant struct {
	request     url.Values
	token, info Claims
}

// Start runs an Issuer until the test ends.
func Start(t testing.TB) *Issuer {
	i := &Issuer{t: t, grants: map[string]grant{}, info: map[string]Claims{}, replaced: map[string]http.HandlerFunc{}, asked: map[string]int{}}
	i.RotateKey()
	server := httptest.NewUnstartedServer(http.HandlerFunc(i.serve))
	server.TLS, server.Config.ErrorLog = smtptest.TheCA().ServerConfig("127.0.0.1"), log.New(io.Discard, "", 0)
	i.URL = "https://" + server.Listener.Addr().String()
	server.StartTLS()
	t.Cleanup(server.Close)
	return i
}

// The paths of an Issuer.
const (
	Discovery = "/.well-known/openid-configuration"
	Token     = "/token"
	Keys      = "/keys"
	UserInfo  = "/userinfo"
)

// RotateKey replaces the key that signs.
func (i *Issuer) RotateKey() {
	i.mu.Lock()
	defer i.mu.Unlock()
	_, i.key, _ = ed25519.GenerateKey(nil)
}

// OmitIss makes the Issuer one that does not name itself on the way back.
func (i *Issuer) OmitIss() {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.noIss = true
}

// Replace lets another handler answer at a path. Nil restores the Issuer's own.
func (i *Issuer) Replace(path string, h http.HandlerFunc) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.replaced[path] = h
}

// Asked returns the number of requests for a path.
func (i *Issuer) Asked(path string) int {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.asked[path]
}

// Approve does what a person does at the URL onward, and returns the query with which the browser goes back.
// token and info are added to the claims that any ID token and UserInfo have, or replace them.
func (i *Issuer) Approve(onward string, token, info Claims) url.Values {
	i.t.Helper()
	u, err := url.Parse(onward)
	if err != nil || "https://"+u.Host != i.URL || u.Query().Get("client_id") != ClientID {
		i.t.Fatalf("%q does not lead to the issuer %s", onward, i.URL)
	}
	code := rand.Text()
	g := grant{u.Query(), Claims{"iss": i.URL, "aud": ClientID, "sub": "1", "exp": 1 << 33, "nonce": u.Query().Get("nonce")}, Claims{"sub": "1"}}
	maps.Copy(g.token, token)
	maps.Copy(g.info, info)
	i.mu.Lock()
	defer i.mu.Unlock()
	i.grants[code] = g
	back := url.Values{"code": {code}, "state": {u.Query().Get("state")}}
	if !i.noIss {
		back.Set("iss", i.URL)
	}
	return back
}

var encode = base64.RawURLEncoding.EncodeToString

func (i *Issuer) serve(w http.ResponseWriter, r *http.Request) {
	i.mu.Lock()
	i.asked[r.URL.Path]++
	h := i.replaced[r.URL.Path]
	i.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	if h != nil {
		h(w, r)
		return
	}
	status, body := i.answer(r)
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body)
}

func (i *Issuer) answer(r *http.Request) (int, Claims) {
	i.mu.Lock()
	defer i.mu.Unlock()
	public := encode(i.key.Public().(ed25519.PublicKey))
	switch r.URL.Path {
	case Discovery:
		return http.StatusOK, Claims{
			"issuer": i.URL, "authorization_endpoint": i.URL + "/auth", "token_endpoint": i.URL + Token, "jwks_uri": i.URL + Keys, "userinfo_endpoint": i.URL + UserInfo,
			"id_token_signing_alg_values_supported": []string{"EdDSA"}, "authorization_response_iss_parameter_supported": !i.noIss,
		}
	case Keys:
		return http.StatusOK, Claims{"keys": []Claims{{"kty": "OKP", "crv": "Ed25519", "kid": public, "x": public}}}
	case UserInfo:
		return http.StatusOK, i.info[r.Header.Get("Authorization")]
	case Token:
		if id, secret, _ := r.BasicAuth(); id != ClientID || secret != url.QueryEscape(ClientSecret) || r.ParseForm() != nil {
			return http.StatusUnauthorized, Claims{"error": "invalid_client", "error_description": secret}
		}
		code, proof := r.PostForm.Get("code"), sha256.Sum256([]byte(r.PostForm.Get("code_verifier")))
		g := i.grants[code]
		delete(i.grants, code)
		if g.request.Get("code_challenge") != encode(proof[:]) || g.request.Get("redirect_uri") != r.PostForm.Get("redirect_uri") {
			return http.StatusBadRequest, Claims{"error": "invalid_grant"}
		}
		i.info["Bearer "+code] = g.info
		payload, _ := json.Marshal(g.token)
		signed := encode([]byte(`{"alg":"EdDSA","kid":"`+public+`"}`)) + "." + encode(payload)
		return http.StatusOK, Claims{"token_type": "Bearer", "access_token": code, "id_token": signed + "." + encode(ed25519.Sign(i.key, []byte(signed)))}
	}
	return http.StatusNotFound, nil
}
