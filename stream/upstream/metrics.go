package upstream

import (
	"context"
	"errors"
	"strings"
	"sync"

	"github.com/VictoriaMetrics/metrics"
)

// replyBuckets are in seconds, from a server in the same rack to the ten minutes that
// clients wait for a reply to the end of data (RFC 5321 section 4.5.3.2.6).
var replyBuckets = []float64{.0005, .001, .002, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30, 60, 300, 600}

var (
	rcptSeconds   = metrics.NewPrometheusHistogramExt(`sluice_upstream_reply_seconds{command="rcpt"}`, replyBuckets)
	commitSeconds = metrics.NewPrometheusHistogramExt(`sluice_upstream_reply_seconds{command="commit"}`, replyBuckets)

	staleSessions   = metrics.NewCounter("sluice_upstream_stale_sessions_total")
	reusedSessions  = metrics.NewCounter("sluice_upstream_reused_sessions_total")
	yieldedSessions = metrics.NewCounter("sluice_upstream_yielded_sessions_total")
	garbledReplies  = metrics.NewCounter("sluice_upstream_garbled_total")
	injectedOctets  = metrics.NewCounter("sluice_upstream_starttls_injection_total")
	panics          = metrics.GetOrCreateCounter("sluice_panics_total") // of the whole program
	breakersOpened  = metrics.NewCounter("sluice_upstream_breaker_opened_total")
)

// A dialResult is the outcome of an attempt to open a session, as the label of a counter.
type dialResult string

const (
	dialOK      dialResult = "ok"
	dialDNS     dialResult = "dns"
	dialRefused dialResult = "refused"
	dialTimeout dialResult = "timeout"
	dialTLS     dialResult = "tls"
	dialBanner  dialResult = "banner"  // greeting, EHLO, or what follows them
	dialPrivate dialResult = "private" // not tried: see policy.Route.PublicOnly
)

// Metrics of outgoing mail. No label depends on a recipient.
var (
	lateRecipients = metrics.NewCounter("sluice_relay_late_recipients_total")
	relayedByTLS   = counters("sluice_relay_deliveries_total", "tls", levelDANE, levelSTS, levelVerified, levelEncrypted, levelNone)
	relayDials     = counters("sluice_relay_dial_total", "result", dialOK, dialDNS, dialRefused, dialTimeout, dialTLS, dialBanner, dialPrivate)
)

// counters makes a counter for each value of a label.
func counters[V ~string](name, label string, values ...V) map[V]*metrics.Counter {
	all := make(map[V]*metrics.Counter)
	for _, v := range values {
		all[v] = metrics.NewCounter(name + "{" + label + `="` + string(v) + `"}`)
	}
	return all
}

// labelEscape escapes a route's name for the value of a label.
var labelEscape = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

// routeLabels has the routes that have counters of their own: the first 1,000 that are used, and
// 1,000 more that fail. Among the other routes' successes, a server that is down would raise no alert.
type routeLabels struct {
	mu    sync.Mutex // guards names
	names map[string]bool
}

// of returns the value of the label route: its name, or "(other)".
func (l *routeLabels) of(route string, result dialResult) string {
	most := 1000
	if result != dialOK {
		most = 2000
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.names == nil {
		l.names = map[string]bool{}
	}
	if !l.names[route] && len(l.names) >= most {
		return "(other)"
	}
	l.names[route] = true
	return labelEscape.Replace(route)
}

// dialled counts an attempt to open a session.
func (p *Servers) dialled(ctx context.Context, route string, result dialResult) {
	if p.relay != nil { // strangers' servers fail all the time, which must raise no alert
		relayDials[result].Inc()
		return
	}
	if result != dialOK && errors.Is(ctx.Err(), context.Canceled) { // we gave up, which says nothing about the server
		return
	}
	metrics.GetOrCreateCounter(`sluice_upstream_dial_total{route="` + p.labels.of(route, result) + `",result="` + string(result) + `"}`).Inc()
}
