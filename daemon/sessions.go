package daemon

import (
	"context"
	"io"
	"log/slog"

	"github.com/VictoriaMetrics/metrics"

	"sluice/daemon/process"
	"sluice/daemon/site"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/stream"
	"sluice/stream/upstream"
)

// A mailServer is a *stream.Server, or a replacement in tests.
type mailServer interface {
	Serve(*stream.Listener) error
	StopAccepting()
	Shutdown(context.Context) error
	Sessions() int
	Reloaded()
	Deliver(ctx context.Context, from, to policy.Mailbox, message []byte) wire.Reply
	Ask(ctx context.Context, rt *policy.Route, to policy.Mailbox, series *stream.Inquiry) wire.Reply
	Reach(ctx context.Context, rt *policy.Route, domain string) error
	Servers() []upstream.ServerState
	SendersHidden() bool
}

// newServer returns the mail server. Tests replace it.
var newServer = func(p *Proxy) mailServer {
	return &stream.Server{
		Setup:  func() *stream.Setup { return p.site.State().Setup },
		DNS:    p.dns,
		Notes:  p.pod,
		Record: p.recorder.record,
		Log:    p.log,
	}
}

// warnDescriptors warns if there are too few file descriptors for limits.sessions, once for each value. available
// is 0 if it is not known.
func (m *sessionStatus) warnDescriptors(sessions int, available uint64) {
	if old := m.site.State(); old != nil && old.Config.Limits.Sessions == sessions {
		return
	}
	if need := process.DescriptorsFor(sessions); available > 0 && need > available {
		m.log.Warn("limits.sessions needs more file descriptors than there are",
			"sessions", sessions, "needed", need, "available", available)
	}
}

// mailListeners returns the mail sockets with their listeners' settings.
func (p *Proxy) mailListeners() []*stream.Listener {
	var out []*stream.Listener
	for _, c := range p.site.Config().Listeners {
		for _, s := range p.sockets {
			if s.Name != c.Name {
				continue
			}
			l := &stream.Listener{
				Listener: s,
				Implicit: c.TLS.Implicit,
				Relay:    c.Relay,
				Proxy:    c.ProxyProtocol.Trusted,
			}
			if c.TLS.Offered() {
				l.TLS = p.certificates.tls[c.Name].Get
			}
			out = append(out, l)
		}
	}
	return out
}

// sessionMemory is what a busy session needs for buffers and TLS, without its message: 64 KiB.
const sessionMemory = 64 << 10

// A sessionStatus tells of the mail server's sessions.
type sessionStatus struct {
	site *site.Site
	log  *slog.Logger
}

func openSessions(server mailServer, here *site.Site, log *slog.Logger) service {
	descriptors, err := process.RaiseDescriptors()
	if err != nil {
		log.Warn("descriptors not counted", "error", err)
	}
	m := &sessionStatus{here, log}
	return service{
		apply: func(next *site.State) { m.warnDescriptors(next.Config.Limits.Sessions, descriptors) },
		report: func(_ context.Context, r *report) {
			if server.SendersHidden() {
				r.say(problem.ClientsHidden, "", "Have the load balancer pass on each client's IP address: docs/cluster.md#load-balancer.", "Nearly all mail comes from one private address, so no sender is judged by its IP address")
			}
		},
		gauges: func(w io.Writer) {
			metrics.WriteGaugeUint64(w, "sluice_sessions_active", uint64(server.Sessions()))
			metrics.WriteGaugeUint64(w, "sluice_sessions_max", uint64(here.Config().Limits.Sessions))
		},
		memory: func(c site.Config) int64 { return c.MessageMemory() + int64(c.Limits.Sessions)*sessionMemory },
	}
}
