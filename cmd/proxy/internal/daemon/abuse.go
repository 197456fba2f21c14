package daemon

import (
	"context"
	"fmt"
	"io"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cmd/proxy/internal/site"
	"sluice/console"
	"sluice/internal/filter/abuse"
	"sluice/policy"
	"sluice/store/seal"
	"sluice/stream/wire"
)

// openGuard sets p.guard. A pod without a relay listener has one too,
// as its console shows the suspensions of the others.
func (p *Proxy) openGuard(conf site.Config) (service, error) {
	secrets := consoleSecrets(conf) // all that are accepted, so that a suspension outlasts a change of secrets
	for _, key := range p.pod.Keys("suspensions") {
		secrets = append(secrets, key[:])
	}
	c := abuse.Config{
		Pods: p.pod, Keys: seal.New(secrets...), Site: site.GuardSite{Site: p.site}, Log: p.log,
		Deliver: func(ctx context.Context, to policy.Mailbox, message []byte) wire.Reply {
			return p.server.Deliver(ctx, policy.Mailbox{}, to, message)
		},
	}
	if p.keeper != nil {
		c.Archive = p.keeper.registers
	}
	p.guard = abuse.New(c)
	p.site.Parts.Guard, p.site.Parts.CheckRead = p.guard, p.keeper.checkRead
	return service{
		start:    func(ctx context.Context) { _ = p.guard.Renew(ctx) }, // it is tried again
		run:      p.whileServing(p.guard.Run),
		problems: p.guardProblems,
		gauges:   p.writeGuardGauges,
	}, nil
}

// guardProblems returns the status page's lines about suspended senders.
func (p *Proxy) guardProblems() (all []console.Problem) {
	if n := len(p.guard.List()); n > 0 {
		what := fmt.Sprintf("%d senders are suspended, as their accounts may be stolen", n)
		if n == 1 {
			what = "A sender is suspended, as the account may be stolen"
		}
		all = append(all, console.Problem{
			What: what, Remedy: "The page Suspended and \"sluice outgoing list\" show who. The mail waits in the queue of the sender's server.", Soon: true,
		})
	}
	if p.guard.Unshared() > 0 {
		all = append(all, console.Problem{
			What:   "A suspension holds only on one pod",
			Remedy: "The others get it when Redis works again, or when cluster.memory has room for it.",
		})
	}
	return all
}

func (p *Proxy) writeGuardGauges(w io.Writer) {
	metrics.WriteGaugeUint64(w, "sluice_outgoing_suspended", uint64(len(p.guard.List())))
}
