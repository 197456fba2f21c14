package daemon

import (
	"context"
	"io"
	"log/slog"
	"strconv"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cmd/proxy/internal/process"
	"sluice/cmd/proxy/internal/site"
	"sluice/console"
	"sluice/internal/problem"
	"sluice/policy"
	"sluice/stream"
	"sluice/stream/upstream"
	"sluice/stream/wire"
)

// A mailServer is a *stream.Server, or a replacement in tests.
type mailServer interface {
	Serve(*stream.Listener) error
	StopAccepting()
	Shutdown(context.Context) error
	Sessions() int
	Reloaded()
	Deliver(ctx context.Context, from, to policy.Mailbox, message []byte) wire.Reply
	Ask(ctx context.Context, rt *policy.Route, to policy.Mailbox) wire.Reply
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

// A sessionStatus tells of the mail server's sessions, and of the recipients' servers.
type sessionStatus struct {
	server   mailServer
	site     *site.Site
	shelving *shelving
	log      *slog.Logger
}

func openSessions(server mailServer, here *site.Site, shelving *shelving, log *slog.Logger) service {
	descriptors, err := process.RaiseDescriptors()
	if err != nil {
		log.Warn("descriptors not counted", "error", err)
	}
	m := &sessionStatus{server, here, shelving, log}
	return service{
		apply:  func(next *site.State) { m.warnDescriptors(next.Config.Limits.Sessions, descriptors) },
		report: m.reportServers,
		gauges: func(w io.Writer) {
			metrics.WriteGaugeUint64(w, "sluice_sessions_active", uint64(server.Sessions()))
			metrics.WriteGaugeUint64(w, "sluice_sessions_max", uint64(here.Config().Limits.Sessions))
		},
		memory: func(c site.Config) int64 { return int64(c.Limits.Memory) + int64(c.Limits.Sessions)*sessionMemory },
	}
}

// causeWait is how long a report asks servers that are down for the cause: 500 ms in all. One whose TLS is wrong answers at once.
const causeWait = 500 * time.Millisecond

// reportServers adds the recipients' servers, and what is wrong with them, to a pod's report.
func (m *sessionStatus) reportServers(ctx context.Context, r *report) {
	if m.server.SendersHidden() {
		r.say(problem.ClientsHidden, "", "Have the balancer pass on who connects: docs/cluster.md#load-balancer.", "Nearly all mail comes from one private address, so no sender is judged by its IP address")
	}
	ctx, cancel := context.WithTimeout(ctx, r.waitFor(causeWait))
	defer cancel()
	servers, isServed := m.server.Servers(), map[string]bool{}
	for _, s := range servers {
		isServed[s.Route] = isServed[s.Route] || s.Since.IsZero()
	}
	for _, s := range servers {
		down := problem.Problem{Code: problem.ServerDown, Subject: s.Route + " " + s.Address, Since: s.Since, Tenant: s.Tenant}
		effect := "No mail is lost: it goes to the other servers of the route " + s.Route + ". "
		if !isServed[s.Route] {
			down.Severity, effect = problem.Waiting, "No mail is lost: for the route "+s.Route+", senders get 451 and try again. "
		}
		peer := console.Peer{Name: s.Address, Detail: "route " + s.Route, State: "Answers"}
		if s.Connections > 0 {
			peer.Value = strconv.Itoa(s.Connections)
		}
		if s.Private {
			peer.State, peer.OK = "Private address", false
			r.add(down, effect+"If the server is right, name it in the route in the configuration file. If not, choose another under Settings.",
				"%s gets no mail: an admin chose it for the route %s, and its address is a private one", s.Address, s.Route)
		} else if s.Since.IsZero() {
			peer.OK = true
		} else if cause := m.site.FindTLSFault(ctx, m.site.Policy().RouteNamed(s.Route), s.Address); cause != "" {
			peer.State, peer.OK = "No secure connection", false
			r.add(down, effect+"Correct the server's TLS, or choose a less strict tls for the route "+s.Route+`: "may" needs no STARTTLS. `+
				`"sluice check-config --connect" names the setting.`, "%s answers, but gets no mail: %s", s.Address, cause)
		} else if peer.State, peer.OK = "No answer", false; !m.shelving.isSpooling(s.Route) { // else the spool's line says it
			r.add(down, effect+"Start the server again, or remove it from the route.",
				"%s has not answered since %s", s.Address, s.Since.UTC().Format("15:04 UTC"))
		}
		r.Servers = append(r.Servers, peer)
	}
}
