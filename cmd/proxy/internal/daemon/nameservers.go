package daemon

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cmd/proxy/internal/site"
	"sluice/console"
	"sluice/dns"
)

func (p *Proxy) openResolver(conf site.Config) (service, error) {
	p.dns = dns.New(conf.DNSSettings())
	return service{
		apply:    func(next *site.State) { p.dns.Set(next.Config.DNSSettings()) },
		run:      func(ctx context.Context) { p.dns.Watch(ctx, p.log) },
		problems: p.nameServerProblems,
		gauges:   p.writeNameServers,
	}, nil
}

// nameServerProblems returns a problem for each name server that is down.
func (p *Proxy) nameServerProblems() (all []console.Problem) {
	servers := p.dns.Servers()
	others := slices.ContainsFunc(servers, func(s dns.ServerState) bool { return s.Since.IsZero() })
	remedy := "Start it again, or correct dns.servers or /etc/resolv.conf. "
	if others {
		remedy += "The other resolvers are asked meanwhile."
	} else {
		remedy += "Without DNS, more spam and forged mail passes, and mail for servers with an unknown address waits with its senders."
	}
	for _, s := range servers {
		if !s.Since.IsZero() {
			what := fmt.Sprintf("The resolver %s has failed since %s: %s", s.Address, s.Since.UTC().Format("15:04 UTC"), s.Reason)
			all = append(all, console.Problem{What: what, Remedy: remedy, Soon: others})
		}
	}
	return all
}

// writeNameServers writes the metrics of each name server.
func (p *Proxy) writeNameServers(w io.Writer) {
	servers := p.dns.Servers()
	for _, s := range servers {
		metrics.WriteCounterUint64(w, fmt.Sprintf("sluice_dns_server_failures_total{server=%q}", s.Address), s.Failures)
	}
	for _, s := range servers {
		up := uint64(0)
		if s.Since.IsZero() {
			up = 1
		}
		metrics.WriteGaugeUint64(w, fmt.Sprintf("sluice_dns_server_up{server=%q}", s.Address), up)
	}
}
