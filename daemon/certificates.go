package daemon

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/config"
	"sluice/daemon/assemble"
	"sluice/daemon/process"
	"sluice/daemon/site"
	"sluice/policy/problem"
	"sluice/stream/tls/acme"
)

var certificateFailures = metrics.NewCounter("sluice_tls_cert_reload_failures_total")

const (
	// certificateInterval is how often certificate files are checked: every minute.
	certificateInterval = time.Minute
	// longestWarning is the earliest that an expiring certificate is reported: 14 days before its end.
	longestWarning = 14 * 24 * time.Hour
)

// isExpiring reports whether a certificate has less than a quarter of its lifetime left, and less than longestWarning.
// Automatic renewal happens earlier, when a third or a half is left.
func isExpiring(leaf *x509.Certificate, now time.Time) bool {
	return leaf.NotAfter.Sub(now) < min(longestWarning, leaf.NotAfter.Sub(leaf.NotBefore)/4)
}

// certificates are those that the sockets offer.
type certificates struct {
	site      *site.Site
	server    mailServer
	reloading *sync.Mutex // held while the file or the certificates are read again
	log       *slog.Logger

	tls   map[string]*process.ListenerTLS // by socket's name
	marks map[string]config.FileMark      // guarded by reloading
	bad   atomic.Pointer[string]          // why changed certificates are not in force; nil: they are

	changed chan struct{} // has a value when a listener has got certificates
	manager *acme.Manager // nil without the section acme
	looked  chan struct{} // closed when it has asked the stores
}

func openCertificates(conf site.Config, here *site.Site, server mailServer, reloading *sync.Mutex, log *slog.Logger) (*certificates, service) {
	c := &certificates{site: here, server: server, reloading: reloading, log: log, changed: make(chan struct{}, 1)}
	c.tls = map[string]*process.ListenerTLS{}
	for _, l := range conf.Listeners {
		c.tls[l.Name] = process.NewListenerTLS()
	}
	if conf.Console.TLS != (config.Certificate{}) {
		c.tls[assemble.ConsoleSocket] = process.NewListenerTLS()
	}
	return c, service{
		apply:  c.replace,
		run:    func(ctx context.Context) { process.Every(ctx, certificateInterval, c.refreshCertificates) },
		report: c.reportCertificates,
		gauges: c.writeCertificateGauges,
	}
}

// replace replaces the certificates of all listeners.
func (c *certificates) replace(next *site.State) {
	c.offer(next.Config)
	c.marks = next.Config.CertificateMarks()
	c.bad.Store(nil)
}

// offer gives each socket its certificates. The caller holds reloading, or nothing runs yet.
func (c *certificates) offer(conf site.Config) {
	ordered := c.ordered()
	for i, l := range conf.Listeners {
		c.tls[l.Name].Set(conf.ListCertificates(i, ordered))
	}
	switch own := c.tls[assemble.ConsoleSocket]; {
	case conf.Console.TLS.ACME:
		own.Set([]tls.Certificate{ordered})
	case own != nil && conf.ConsoleCertificate != nil:
		own.Set([]tls.Certificate{*conf.ConsoleCertificate})
	}
	if slices.ContainsFunc(conf.Listeners, func(l config.Listener) bool { return l.TLS.Offered() }) {
		select {
		case c.changed <- struct{}{}:
		default:
		}
	}
}

// ordered returns the certificate of the section acme, or a zero one.
func (c *certificates) ordered() tls.Certificate {
	if c.manager == nil {
		return tls.Certificate{}
	}
	return c.manager.State().Certificate
}

// refreshCertificates loads all certificates again if a file has changed. On an error the old ones stay, and
// the next call tries again.
func (c *certificates) refreshCertificates() {
	c.reloading.Lock()
	defer c.reloading.Unlock()
	old := c.site.State()
	if maps.Equal(old.Config.CertificateMarks(), c.marks) {
		c.bad.Store(nil) // the old files are back
		return
	}
	conf := *old.Config.Loaded
	var found config.Problems
	conf.File, found = old.Config.Renewed()
	errs, warnings := found.Split()
	if len(errs) > 0 {
		certificateFailures.Inc()
		c.bad.Store(&errs[0].Text)
		c.log.Error("new certificate not usable; the old one stays", "problem", errs[0].Text)
		return
	}
	for _, w := range warnings {
		c.log.Warn("new certificate", "problem", w.Text)
	}
	if c.site.Use(site.Config{Loaded: &conf}, old.Chains, c.replace) != nil {
		return // not reached: the file was checked when it was read
	}
	c.server.Reloaded()
	c.log.Info("certificates replaced")
}

func (c *certificates) reportCertificates(_ context.Context, r *report) {
	if why := c.bad.Load(); why != nil {
		r.say(problem.CertificateInvalid, "", "Correct the files. All certificates stay as they were until then.", "A certificate's files have changed, and cannot be used: %s", *why)
	}
	c.eachCertificate(func(name string, leaf *x509.Certificate) {
		if now := time.Now(); isExpiring(leaf, now) {
			whose := "listener " + name
			if strings.HasPrefix(name, "route/") || name == "cluster/redis" {
				whose = name
			}
			r.add(problem.Problem{Code: problem.CertificateExpires, Subject: name, Severity: problem.CriticalIf(!now.Before(leaf.NotAfter))},
				"After that day, clients that verify it refuse to connect. Renew it. The new files are loaded automatically.",
				"The certificate of %s expires on %s", whose, leaf.NotAfter.Format(time.DateOnly))
		}
	})
}

func (c *certificates) writeCertificateGauges(w io.Writer) {
	leaves := map[string]*x509.Certificate{}
	if c.manager != nil {
		// Until there is one, it ends at 0. So the alerts of an expiring certificate also tell of a missing one.
		leaves["acme"] = &x509.Certificate{NotBefore: time.Unix(0, 0), NotAfter: time.Unix(0, 0)}
		if s := c.manager.State(); s.Issued {
			leaves["acme"] = s.Certificate.Leaf
		}
	}
	c.eachCertificate(func(name string, leaf *x509.Certificate) { leaves[name] = leaf })
	names := slices.Sorted(maps.Keys(leaves))
	for _, name := range names {
		metrics.WriteGaugeFloat64(w, fmt.Sprintf("sluice_tls_cert_expiry_timestamp_seconds{name=%q}", name), float64(leaves[name].NotAfter.Unix()))
	}
	for _, name := range names {
		lifetime := leaves[name].NotAfter.Sub(leaves[name].NotBefore)
		metrics.WriteGaugeFloat64(w, fmt.Sprintf("sluice_tls_cert_lifetime_seconds{name=%q}", name), lifetime.Seconds())
	}
}

// eachCertificate calls expiry for the certificates of listeners, routes and Redis.
func (c *certificates) eachCertificate(expiry func(name string, leaf *x509.Certificate)) {
	conf := c.site.Config()
	for i, certs := range conf.Certificates {
		for j, cert := range certs {
			name := conf.Listeners[i].Name
			if j > 0 {
				name = fmt.Sprintf("%s/%d", name, j)
			}
			expiry(name, cert.Leaf)
		}
	}
	if read := conf.Cluster.RedisCertificate(); read != nil {
		if leaf := read().Leaf; leaf != nil {
			expiry("cluster/redis", leaf)
		}
	}
	for _, r := range c.site.FilePolicy().Routes() { // provisioned routes only repeat these
		if r.ClientCert != nil {
			expiry("route/"+r.Name, r.ClientCert.Leaf)
		}
	}
}
