package assemble

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"sluice/internal/pemfile"
	"sluice/mail/dnsname"
	"sluice/stream/tls/acme"
)

// checkACME sets Order.
func (l *Loaded) checkACME() {
	c := &l.ACME
	if len(c.Key) == 0 {
		return
	}
	s := &acme.Settings{Directory: string(c.Directory), Contact: withALabels(c.Contact), Names: l.listCertifiedNames()}
	for i, name := range c.Key {
		path := fmt.Sprintf("acme.key[%d]", i)
		key, err := pemfile.ReadKey(name)
		if err != nil && !l.Faulty(path) {
			l.Errorf(path, "%v", err)
		} else if wrong := acme.CheckKey(key); err == nil && wrong != nil {
			l.Errorf(path, "%s: %v", name, wrong)
		}
		s.Keys = append(s.Keys, key)
	}
	if c.CA != "" {
		s.Roots = x509.NewCertPool()
		if pem, err := pemfile.Read(c.CA); err != nil {
			l.Errorf("acme.ca", "%v", err)
		} else if !s.Roots.AppendCertsFromPEM(pem) {
			l.Errorf("acme.ca", "%s holds no certificate", c.CA)
		}
	}
	if len(s.Names) > acme.MaxNames {
		l.Errorf("acme.names", "the certificate would have %d names; the limit is %d", len(s.Names), acme.MaxNames)
	}
	for _, name := range s.Names {
		_, noAddress := netip.ParseAddr(name)
		isOdd := strings.ContainsFunc(name, func(r rune) bool { return r > 'z' || r == '_' || r == '*' })
		if (noAddress == nil || isOdd || !strings.Contains(name, ".")) && !l.Faulty("acme.names") {
			l.Errorf("acme.names", "no certificate can be ordered for %q; acme.names takes host names with a domain", name)
		}
	}
	if host := l.consoleHost(); l.Console.TLS.ACME && host != "" && !slices.Contains(s.Names, host) {
		l.Warnf("acme.names", "%s of console.url is missing, so browsers refuse the certificate", host)
	}
	l.Order = s
}

func (l *Loaded) listCertifiedNames() (names []string) {
	add := func(name string) {
		name = foldHost(name)
		if name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for _, name := range l.ACME.Names {
		add(string(name))
	}
	if len(l.ACME.Names) > 0 {
		return names
	}
	add(string(l.Hostname))
	for _, name := range l.Provision.MX {
		add(string(name))
	}
	if l.Console.TLS.ACME {
		add(l.consoleHost())
	}
	return names
}

// ListCertificates returns the certificates of a listener, given that of the section acme.
func (l *Loaded) ListCertificates(listener int, ordered tls.Certificate) []tls.Certificate {
	if !l.Listeners[listener].TLS.ACME {
		return l.Certificates[listener]
	}
	return append([]tls.Certificate{ordered}, l.Certificates[listener]...)
}

// consoleHost returns the host of console.url, or "".
func (l *Loaded) consoleHost() string {
	u, err := url.Parse(string(l.Console.URL))
	if err != nil {
		return ""
	}
	return foldHost(u.Hostname())
}

func foldHost(name string) string { return dnsname.Fold(strings.TrimSuffix(name, ".")) }
