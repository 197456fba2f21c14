package oidc

import (
	"crypto/x509"
	"encoding/json"
	"errors"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// A Source has the settings of one issuer. Its JSON is the setting oidc of the API.
type Source struct {
	Issuer       string   `json:"issuer"`
	ClientID     string   `json:"client_id"`
	ClientSecret string   `json:"client_secret,omitempty"`
	Claim        string   `json:"claim,omitempty"` // "": email
	Required     Required `json:"required,omitempty"`
	// CA is PEM text; "": the system's authorities. It comes last, so that the issuer and its secret are in
	// the same record if the text is split.
	CA string `json:"ca,omitempty"`
}

const (
	defaultClaim = "email"
	// maxValue is the length of the longest value but for CA: 512 bytes.
	maxValue = 512
	// maxCA is the length of the longest CA: 12 KiB, about six certificates.
	maxCA = 12 << 10
)

// A SettingError names a key of a Source that cannot be used.
type SettingError struct{ Key, Problem string }

// Parse returns the Source in a JSON text, without checking its values.
func Parse(text string) (s Source, _ *SettingError) {
	d := json.NewDecoder(strings.NewReader(text))
	d.DisallowUnknownFields()
	err := d.Decode(&s)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return Source{}, &SettingError{wrong.Field, "this value has the wrong type"}
	} else if err != nil {
		return Source{}, &SettingError{"", "the keys are issuer, client_id, client_secret, claim, ca and required"}
	}
	if d.More() { // releases up to 0.12.0 have stored this key in a second object
		var more struct{ Required Required }
		_ = d.Decode(&more) // Stored has written it
		s.Required = more.Required
	}
	return s, nil
}

// Text returns s for Parse. It has the secret.
func (s Source) Text() string {
	text, _ := json.Marshal(s) // only strings
	return string(text)
}

// Stored is Text for the stores, which do not get the default of Required.
func (s Source) Stored() string {
	if s.Required == Nobody {
		s.Required = ""
	}
	return s.Text()
}

// Check returns all that is wrong with s.
func (s Source) Check() (all []SettingError) {
	fail := func(key, problem string) { all = append(all, SettingError{key, problem}) }
	switch u, err := url.Parse(s.Issuer); {
	case err != nil || !isProtected(u) || u.User != nil || strings.ContainsAny(s.Issuer, "?# "):
		fail("issuer", "write https://HOST, with the identity provider's path if it has one; http is only for loopback addresses")
	case strings.Contains(u.Path, "/.well-known/"):
		fail("issuer", "leave out /.well-known/ and what follows it")
	case s.isEntra() && slices.Contains(sharedEntra, strings.ToLower(strings.Split(u.Path+"/", "/")[1])):
		fail("issuer", "this identity provider has accounts of other organisations, which can claim any address; write https://login.microsoftonline.com/DIRECTORY-ID/v2.0")
	}
	for _, v := range [][2]string{{"issuer", s.Issuer}, {"client_id", s.ClientID}, {"client_secret", s.ClientSecret}, {"claim", s.Claim}} {
		if v[1] == "" && strings.HasPrefix(v[0], "client_") {
			fail(v[0], "it is missing; the identity provider shows it where Sluice is registered")
		} else if len(v[1]) > maxValue || strings.ContainsFunc(v[1], func(r rune) bool { return r < ' ' || r > '~' }) {
			fail(v[0], "write at most 512 printable ASCII characters")
		}
	}
	if s.isGoogle() && s.claim() != defaultClaim {
		fail("claim", "Google verifies only email")
	}
	if !slices.Contains([]Required{"", Nobody, Staff, Everybody}, s.Required) {
		fail("required", "write nobody, staff or everybody")
	}
	if len(s.CA) > maxCA {
		fail("ca", "it has more than 12 KiB; give only the identity provider's CA")
	} else if s.CA != "" && !x509.NewCertPool().AppendCertsFromPEM([]byte(s.CA)) {
		fail("ca", "it has no certificate in PEM form")
	}
	return all
}

// sharedEntra has the paths at which Entra signs in accounts of any organisation, or personal ones.
var sharedEntra = []string{"common", "organizations", "consumers", "{tenantid}", "9188040d-6c67-4c5b-b112-36a304b66dad"}

func (s Source) isEntra() bool {
	return slices.Contains([]string{"login.microsoftonline.com", "login.microsoftonline.us", "login.partner.microsoftonline.cn", "login.windows.net", "sts.windows.net"}, s.host())
}

func (s Source) isGoogle() bool { return s.host() == "accounts.google.com" }

func (s Source) host() string {
	u, err := url.Parse(s.Issuer)
	if err != nil {
		return ""
	}
	return strings.ToLower(u.Hostname())
}

func (s Source) claim() string {
	if s.Claim == "" {
		return defaultClaim
	}
	return s.Claim
}

// isProtected reports whether nobody on the network can read or change requests to u.
func isProtected(u *url.URL) bool {
	ip, _ := netip.ParseAddr(u.Hostname())
	return u.Scheme == "https" && u.Hostname() != "" || u.Scheme == "http" && (ip.IsLoopback() || u.Hostname() == "localhost")
}
