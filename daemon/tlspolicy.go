package daemon

import (
	"context"
	"crypto/tls"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/console/backend"
	"sluice/daemon/site"
	"sluice/mail/dns"
	"sluice/policy/problem"
	"sluice/stream/tls/tlspolicy"
	"sluice/tracking"
)

const (
	// tlsaInterval is how often the TLSA records of our hosts are checked: hourly.
	tlsaInterval = time.Hour
	// tlsaFirst is when a process without a certificate checks them first: after a minute. Hardly any has records.
	tlsaFirst = time.Minute
)

// openTLSPolicy watches the TLSA records of our hosts.
func openTLSPolicy(here *site.Site, certificates *certificates, phase *phase) service {
	var wrong atomic.Pointer[[]tlspolicy.Report]
	wrong.Store(new([]tlspolicy.Report))
	return service{
		run: phase.whileServing(func(ctx context.Context) {
			for timer := time.NewTimer(tlsaFirst); ; timer.Reset(tlsaInterval) {
				select {
				case <-timer.C:
				case <-certificates.changed:
				case <-ctx.Done():
					return
				}
				wrong.Store(new(certificates.checkTLSA(ctx, *wrong.Load())))
			}
		}),
		report: func(_ context.Context, r *report) {
			for _, w := range *wrong.Load() {
				remedy := "Check it with \"sluice check-config --connect\"."
				if w.Publish != "" {
					remedy = "Publish: " + w.Publish
				}
				r.add(problem.Problem{Code: problem.TLSAWrong, Subject: w.Name, Severity: problem.CriticalIf(!w.Works)},
					remedy, "The TLSA record of %s does not match: %s", w.Name, w.Problem)
			}
			for _, w := range here.ListMisfits() {
				r.say(problem.MTASTSWrong, w.Name, tracking.Sentence(w.Problem), "The MTA-STS policy of %s does not match", w.Name)
			}
		},
		gauges: func(w io.Writer) { metrics.WriteGaugeUint64(w, "sluice_tls_records_wrong", uint64(len(*wrong.Load()))) },
	}
}

// checkTLSA returns the hosts whose records do not fit. One that cannot be checked stays as it was before.
func (c *certificates) checkTLSA(ctx context.Context, before []tlspolicy.Report) (wrong []tlspolicy.Report) {
	c.reloading.Lock()                                 // a reload announces its certificates before it is in force
	resolver := dns.New(c.site.Config().DNSSettings()) // without a cache, so that a mended record counts at once
	checker := c.site.NewTLSChecker(resolver)
	c.reloading.Unlock()
	defer resolver.Close()
	if len(checker.Listeners) == 0 {
		return nil
	}
	for _, host := range checker.Hosts {
		for _, r := range checker.CheckHost(ctx, host) {
			old := slices.IndexFunc(before, func(b tlspolicy.Report) bool { return b.Name == host })
			switch {
			case r.State == tlspolicy.Wrong:
				wrong = append(wrong, r)
				c.log.Warn("TLSA record does not fit", "host", host, "problem", r.Problem, "publish", r.Publish)
			case r.State == tlspolicy.Unknown && old >= 0:
				wrong = append(wrong, before[old])
			}
		}
	}
	c.site.RecheckMisfits(ctx, checker)
	return wrong
}

// describeSTARTTLS returns a layer that is off if a listener for incoming mail has no certificate.
func describeSTARTTLS(conf site.Config) []backend.Layer {
	if conf.NewTLSChecker(nil, tls.Certificate{}).OffersTLS() {
		return nil
	}
	return []backend.Layer{{
		Name: "starttls", Title: "STARTTLS",
		How:     "Mail arrives in clear text, and not at all from senders that demand TLS. Give the listener a certificate, and restart.",
		Setting: `listeners: [{address: "0.0.0.0:25", tls: {acme: true}}]`, Page: "docs/certificates.md",
	}}
}
