package directory

import (
	"cmp"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"net"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"
)

// A Source says which directory is read, and how. Its JSON is the setting ldap of the API.
type Source struct {
	URL       string   `json:"url"`
	CA        string   `json:"ca,omitempty"` // PEM text; "": the system's authorities
	Bind      string   `json:"bind,omitempty"`
	Password  string   `json:"password,omitempty"`
	Base      string   `json:"base"`
	Filter    string   `json:"filter,omitempty"`
	Admins    string   `json:"admins,omitempty"`
	Helpdesk  string   `json:"helpdesk,omitempty"`
	Addresses []string `json:"addresses,omitempty"`
	Every     string   `json:"every,omitempty"` // "5m", "1d"
}

const (
	defaultFilter = "(mail=*)"
	defaultEvery  = 5 * time.Minute
	leastEvery    = time.Second
)

var defaultAddresses = []string{"mail", "proxyAddresses"}

// A SettingError names a key of a Source that cannot be used.
type SettingError struct{ Key, Problem string }

func (e *SettingError) Error() string { return e.Key + ": " + e.Problem }

// Parse returns the Source in a JSON text, without checking its values. The error is a *SettingError.
func Parse(text string) (*Source, error) {
	var s Source
	d := json.NewDecoder(strings.NewReader(text))
	d.DisallowUnknownFields()
	err := d.Decode(&s)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return nil, &SettingError{wrong.Field, "this value has the wrong type"}
	} else if err != nil {
		return nil, &SettingError{"", "the keys are url, ca, bind, password, base, filter, admins, helpdesk, addresses and every"}
	}
	return &s, nil
}

// Text returns s for Parse. It has the password.
func (s *Source) Text() string {
	text, _ := json.Marshal(s) // only strings
	return string(text)
}

// attributeName matches the name or the number of an attribute (RFC 4512 section 1.4).
var attributeName = regexp.MustCompile(`^([A-Za-z][A-Za-z0-9-]*|[0-9]+(\.[0-9]+)+)$`)

// Check returns all that is wrong with s.
func (s *Source) Check() (all []*SettingError) {
	fail := func(key, problem string) { all = append(all, &SettingError{key, problem}) }
	if _, _, ok := s.server(); !ok {
		fail("url", "write ldaps://HOST, or ldap://HOST for STARTTLS; a port may follow, but nothing else")
	}
	if s.CA != "" && !x509.NewCertPool().AppendCertsFromPEM([]byte(s.CA)) {
		fail("ca", explainCA(s.CA))
	}
	switch {
	case s.Bind != "" && s.Password == "": // a server may take that for anonymous, and show less (RFC 4513 section 5.1.2)
		fail("bind", "it needs a password")
	case s.Bind == "" && s.Password != "":
		fail("password", "it needs bind, the name to sign in with")
	}
	if dn, err := ldap.ParseDN(s.Base); err != nil || len(dn.RDNs) == 0 {
		fail("base", `write a distinguished name, such as "dc=example,dc=test"`)
	}
	for _, f := range [][2]string{{"filter", s.Filter}, {"admins", s.Admins}, {"helpdesk", s.Helpdesk}} {
		if _, err := ldap.CompileFilter(f[1]); f[1] != "" && err != nil {
			fail(f[0], `write an LDAP filter with all its brackets, such as "(&(objectClass=person)(mail=*))"`)
		}
	}
	for _, name := range s.Addresses {
		if !attributeName.MatchString(name) {
			fail("addresses", "write names of attributes, such as mail")
		}
	}
	if s.every() < leastEvery {
		fail("every", `write a duration of at least 1s, such as "5m"`)
	}
	return all
}

// explainCA says why a text has no certificate that can be used.
func explainCA(text string) string {
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		if _, err := x509.ParseCertificate(block.Bytes); block.Type == "CERTIFICATE" && err != nil {
			return "its certificate cannot be used: " + err.Error()
		}
	}
	return "it has no certificate in PEM form"
}

// server returns host and port, and whether TLS begins at once.
func (s *Source) server() (address string, implicit, ok bool) {
	u, err := url.Parse(s.URL)
	if err != nil || u.Hostname() == "" || u.User != nil || strings.Trim(u.Path, "/")+u.RawQuery+u.Fragment != "" {
		return "", false, false
	}
	port, known := map[string]string{"ldap": "389", "ldaps": "636"}[u.Scheme]
	port = cmp.Or(u.Port(), port)
	n, err := strconv.ParseUint(port, 10, 16)
	return net.JoinHostPort(u.Hostname(), port), u.Scheme == "ldaps", known && err == nil && n > 0
}

// every returns the pause between readings, or 0 if it is not valid.
func (s *Source) every() time.Duration {
	if s.Every == "" {
		return defaultEvery
	}
	if days, is := strings.CutSuffix(s.Every, "d"); is {
		n, err := strconv.ParseUint(days, 10, 16)
		if err != nil {
			return 0
		}
		return time.Duration(n) * 24 * time.Hour
	}
	d, _ := time.ParseDuration(s.Every)
	return d
}

func (s *Source) attributes() []string {
	if len(s.Addresses) == 0 {
		return defaultAddresses
	}
	return s.Addresses
}
