package daemon

import (
	"context"
	"fmt"
	"io"
	"log/slog"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cluster/seal"
	"sluice/daemon/site"
	"sluice/filter/abuse"
	"sluice/filter/correspondents"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/problem"
)

// openGuard returns what counts outgoing mail. A pod without a relay listener has one too,
// as its console shows the suspensions of the others.
func openGuard(conf site.Config, here *site.Site, pod *pod, keeper *keeper, server mailServer, phase *phase, log *slog.Logger) (*abuse.Guard, service) {
	secrets := consoleSecrets(conf) // all that are accepted, so that a suspension outlasts a change of secrets
	for _, key := range pod.Keys("suspensions") {
		secrets = append(secrets, key[:])
	}
	c := abuse.Config{
		Pods: pod, Keys: seal.New(secrets...), Site: site.GuardSite{Site: here}, Log: log,
		Deliver: func(ctx context.Context, to policy.Mailbox, message []byte) wire.Reply {
			return server.Deliver(ctx, policy.Mailbox{}, to, message)
		},
		ListReached: func(from wire.Path, to []wire.Path) []wire.Path {
			book := correspondents.Book{Memory: pod, Sites: here.Config().KnownSites, Policy: here.Policy}
			return book.ListReached(from, to)
		},
	}
	if keeper != nil {
		c.Archive = keeper.registers
	}
	guard := abuse.New(c)
	return guard, service{
		start:    func(ctx context.Context) { _ = guard.Renew(ctx) }, // it is tried again
		run:      phase.whileServing(guard.Run),
		problems: func() []problem.Problem { return guardProblems(guard) },
		gauges:   func(w io.Writer) { metrics.WriteGaugeUint64(w, "sluice_outgoing_suspended", uint64(len(guard.List()))) },
	}
}

// guardProblems returns the status page's lines about suspended senders.
func guardProblems(guard *abuse.Guard) (all []problem.Problem) {
	if n := len(guard.List()); n > 0 {
		what := fmt.Sprintf("%d senders are suspended, as their accounts may be stolen", n)
		if n == 1 {
			what = "A sender is suspended, as the account may be stolen"
		}
		all = append(all, problem.Problem{
			Code: problem.SenderSuspended,
			What: what, Remedy: "See who under Suspended, or with \"sluice outgoing list\". The mail waits in the queue of the sender's server.",
		})
	}
	if guard.Unshared() > 0 {
		all = append(all, problem.Problem{
			Code: problem.StateUnsaved, Subject: "suspensions",
			What:   "A sender is suspended on only one pod",
			Remedy: "The others get it when Redis works again, or when cluster.memory has room for it.",
		})
	}
	return all
}
