package daemon

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"slices"

	"github.com/VictoriaMetrics/metrics"

	"sluice/daemon/site"
	"sluice/mail/dns"
	"sluice/policy/problem"
)

func openResolver(conf site.Config, log *slog.Logger) (*dns.Resolver, service) {
	resolver := dns.New(conf.DNSSettings())
	return resolver, service{
		apply:    func(next *site.State) { resolver.Set(next.Config.DNSSettings()) },
		run:      func(ctx context.Context) { resolver.Watch(ctx, log) },
		problems: func() []problem.Problem { return nameServerProblems(resolver.Servers()) },
		gauges:   func(w io.Writer) { writeNameServers(w, resolver.Servers()) },
	}
}

func hasWorkingResolver(servers []dns.ServerState) bool {
	return slices.ContainsFunc(servers, func(s dns.ServerState) bool { return s.Since.IsZero() })
}

// nameServerProblems returns a problem for each name server that is down.
func nameServerProblems(servers []dns.ServerState) (all []problem.Problem) {
	others := hasWorkingResolver(servers)
	remedy := "Start it again, or correct dns.servers or /etc/resolv.conf. "
	if others {
		remedy += "The other resolvers are asked meanwhile."
	} else {
		remedy += "Without DNS, more spam and forged mail passes, and mail waits with its senders if it is from your own domains, or for servers with an unknown address."
	}
	for _, s := range servers {
		if !s.Since.IsZero() {
			what := fmt.Sprintf("The resolver %s has failed since %s: %s", s.Address, s.Since.UTC().Format("15:04 UTC"), s.Reason)
			remedy := remedy
			if isBehindStub(s) {
				remedy = "Name a resolver that this host can reach in dns.servers: see docs/install.md#dns-resolver. Until then, mail from your own domains can wait with its senders."
			}
			all = append(all, problem.Problem{
				Code: problem.ResolverDown, Subject: fmt.Sprint(s.Address), Since: s.Since, Severity: problem.CriticalIf(!others),
				What: what, Remedy: remedy,
			})
		}
	}
	return all
}

// isBehindStub reports whether s stands for all servers behind systemd-resolved.
func isBehindStub(s dns.ServerState) bool {
	_, err := netip.ParseAddrPort(s.Address)
	return err != nil
}

// ListStubProblems returns the problem of the servers behind systemd-resolved, if they have one. It is for commands. These
// probe no server, so to them the others seem to be down after a few dead domains.
func ListStubProblems(servers []dns.ServerState) []problem.Problem {
	return nameServerProblems(slices.DeleteFunc(servers, func(s dns.ServerState) bool { return !isBehindStub(s) }))
}

// writeNameServers writes the metrics of each name server.
func writeNameServers(w io.Writer, servers []dns.ServerState) {
	for _, s := range servers {
		metrics.WriteCounterUint64(w, fmt.Sprintf("sluice_dns_server_failures_total{server=%q}", s.Address), s.Failures)
	}
	for _, s := range servers {
		writeFlag(w, fmt.Sprintf("sluice_dns_server_up{server=%q}", s.Address), s.Since.IsZero())
	}
}
