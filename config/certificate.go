package config

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"slices"
	"time"

	"sluice/internal/pemfile"
	"sluice/policy"
)

// certificate loads certificate f. It returns nil if f is not set, or if it reported an error.
func (l *File) certificate(f Certificate, path string) *tls.Certificate {
	switch {
	case f == Certificate{}, f.ACME:
		return nil
	case f.Cert == "" || f.Key == "":
		if !l.faulty[path] {
			l.Errorf(path, "cert and key belong together")
		}
		return nil
	}
	cert, err := pemfile.ReadPair(f.Cert, f.Key)
	if err != nil {
		l.Errorf(path, "load certificate %s with key %s: %v", f.Cert, f.Key, err)
		return nil
	}
	if time.Now().After(cert.Leaf.NotAfter) {
		l.Warnf(path, "certificate %s expired on %s", f.Cert, cert.Leaf.NotAfter.Format(time.DateOnly))
	}
	return &cert
}

// files returns all certificates of a listener. The first may be empty.
func (c *ListenerTLS) files() []Certificate {
	return append([]Certificate{{Cert: c.Cert, Key: c.Key, ACME: c.ACME}}, c.Certs...)
}

// Offered reports whether senders can use TLS.
func (c *ListenerTLS) Offered() bool { return c.Cert != "" || len(c.Certs) > 0 || c.ACME }

func (l *File) listenerCertificates(c *Listener, path string) (certs []tls.Certificate) {
	if !c.TLS.Offered() && c.TLS.Key == "" && c.TLS.Implicit {
		l.Errorf(path+".implicit", "implicit TLS needs cert and key")
	}
	for _, f := range c.TLS.files() {
		if cert := l.certificate(f, path); cert != nil {
			certs = append(certs, *cert)
		}
	}
	return certs
}

// clientCertificate returns our certificate for the servers of a route, or nil if there is none.
func (l *File) clientCertificate(r *Route, path string) *tls.Certificate {
	cert := l.certificate(r.ClientCert, path)
	if cert == nil || len(cert.Leaf.ExtKeyUsage) == 0 {
		return cert
	}
	if !slices.ContainsFunc(cert.Leaf.ExtKeyUsage, func(use x509.ExtKeyUsage) bool {
		return use == x509.ExtKeyUsageClientAuth || use == x509.ExtKeyUsageAny
	}) {
		l.Warnf(path, "%s is not made for clients (its extended key usage has no clientAuth): servers that verify it refuse it", r.ClientCert.Cert)
	}
	return cert
}

// A FileMark has a file's size and time of change. If they differ later, the file was replaced.
type FileMark struct {
	changed time.Time
	size    int64
}

// CertificateMarks returns a mark for every certificate and key file, by its name. The mark of a
// file that cannot be read is zero.
func (l *File) CertificateMarks() map[string]FileMark {
	all := []Certificate{l.Console.TLS}
	for i := range l.Listeners {
		all = append(all, l.Listeners[i].TLS.files()...)
	}
	for i := range l.Routes {
		if c := l.Routes[i].ClientCert; c != (Certificate{}) {
			all = append(all, c)
		}
	}
	for i := range l.Relay.Routes {
		all = append(all, l.Relay.Routes[i].ClientCert)
	}
	marks := map[string]FileMark{}
	for _, c := range all {
		for _, name := range []string{c.Cert, c.Key} {
			if _, seen := marks[name]; seen { // many routes may share a file
				continue
			}
			marks[name] = FileMark{}
			if info, err := os.Stat(name); err == nil {
				marks[name] = FileMark{info.ModTime(), info.Size()}
			}
		}
	}
	return marks
}

// Renewed returns a copy of l with all certificates read again, and the problems with them. Nothing
// else is read. A route with a new certificate is a new route, so that no server session made with
// the old one is used again.
func (l *File) Renewed() (*File, Problems) {
	fresh := &File{Config: l.Config, decoder: newDecoder(), name: l.name}
	next := *l
	next.Certificates = make([][]tls.Certificate, len(l.Listeners))
	for i := range l.Listeners {
		next.Certificates[i] = fresh.listenerCertificates(&l.Listeners[i], "")
	}
	next.ConsoleCertificate = fresh.certificate(l.Console.TLS, "")
	next.Settings.Routes = slices.Clone(l.Settings.Routes)
	for i := range l.Routes {
		next.Settings.Routes[i].ClientCert = fresh.clientCertificate(&l.Routes[i], "")
	}
	next.Settings.Relay.Routes = slices.Clone(l.Settings.Relay.Routes)
	for i := range l.Relay.Routes {
		next.Settings.Relay.Routes[i].ClientCert = fresh.clientCertificate(&l.Relay.Routes[i], "")
	}
	var err error
	if next.Policy, err = policy.New(next.Settings); err != nil {
		fresh.Errorf("", "%v", err) // not reached: only certificates have changed
	}
	return &next, fresh.problems
}
