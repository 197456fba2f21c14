package daemon

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cmd/proxy/internal/site"
	"sluice/internal/problem"
	"sluice/internal/vault/spool"
	"sluice/policy"
	"sluice/stream"
	"sluice/stream/wire"
)

// openSpool gives the vault its spool. Every vault has one, as mail may still wait for a route that has lost its own.
func (s *shelving) openSpool(here *site.Site, pod *pod, stores *storage, server mailServer, phase *phase, log *slog.Logger) service {
	if s == nil {
		return service{}
	}
	s.spool = spool.New(spool.Config{
		Vault: s.vault, Pods: pod, Log: log, Drain: s.courier.Drain, Send: s.courier.Send, Listed: here.IsListed, Ledger: s.courier.Ledger,
		Withholds: stores.marks.HasComeBack,
		Setup:     func() *stream.Setup { return here.State().Setup },
		Ready:     func() bool { return phase.unready.Load() == nil && !phase.stopping.Load() },
		Reach: func(ctx context.Context, rt *policy.Route, domain string) error {
			return server.(*stream.Server).Reach(ctx, rt, domain)
		},
	})
	return service{
		run:      s.spool.Run,
		problems: func() []problem.Problem { return spoolProblems(s.spool.Status()) },
		gauges:   func(w io.Writer) { writeSpoolGauges(w, s.spool.Status()) },
	}
}

// maySpool reports whether a recipient's route has a spool.
func (s *shelving) maySpool(to wire.Path) bool {
	rt := s.courier.Policy().Route(to.Domain())
	return rt != nil && rt.Spool != nil
}

// isSpooling reports whether the mail of a route is spooled now.
func (s *shelving) isSpooling(route string) bool {
	return s != nil && s.spool != nil &&
		slices.ContainsFunc(s.spool.Status().Down, func(o spool.Outage) bool { return o.Spooling && o.Route == route })
}

// spoolProblems returns the lines about waiting mail for the status page.
func spoolProblems(s spool.Status) (all []problem.Problem) {
	for _, o := range s.Down {
		if o.Spooling {
			all = append(all, problem.Problem{
				Code: problem.Spooling, Subject: o.Route, Since: o.Since,
				What: "No server of the route " + o.Route + " answers, so its mail is spooled",
				Remedy: "This began at " + formatMinute(o.Since) + ". Mail for known recipients is stored here, and other mail waits with its senders. " +
					"Start a server again: nothing else is needed.",
			})
		}
	}
	if s.Waiting > s.Withheld && len(all) > 0 { // one outage is one problem
		all[0].Remedy += fmt.Sprintf(" Messages that wait here: %d, the oldest since %s.", s.Waiting, formatMinute(s.Oldest))
	} else if s.Waiting > s.Withheld { // those have the line of their store
		all = append(all, problem.Problem{
			Code: problem.SpoolWaiting, Since: s.Oldest,
			What:   "Mail is waiting for its server",
			Remedy: fmt.Sprintf("%d in all, the oldest since %s. It is delivered when its server takes it. Until then people can read it here.", s.Waiting, formatMinute(s.Oldest)),
		})
	}
	if s.Stranded > 0 {
		all = append(all, problem.Problem{
			Code:   problem.SpoolStranded,
			What:   "Mail is waiting for an address that another person has got, or a domain that has no route or has moved to another tenant",
			Remedy: fmt.Sprintf(`%d in all. Give the domain back to its tenant until this mail is delivered, pass the mail on with "sluice vault pass", or download it. After 14 days it is quarantined.`, s.Stranded),
		})
	}
	if s.Err != nil {
		all = append(all, problem.Problem{
			Code: problem.SpoolUnread,
			What: "Waiting mail cannot be listed, so none is delivered", Remedy: "No mail is lost. Most stores must answer.",
		})
	}
	return all
}

func writeSpoolGauges(w io.Writer, s spool.Status) {
	metrics.WriteGaugeUint64(w, "sluice_spool_waiting", uint64(s.Waiting))
	metrics.WriteGaugeUint64(w, "sluice_spool_stranded", uint64(s.Stranded))
	age := 0.0
	if !s.Oldest.IsZero() {
		age = max(0, time.Since(s.Oldest).Seconds())
	}
	metrics.WriteGaugeUint64(w, "sluice_spool_oldest_seconds", uint64(age))
	for _, o := range s.Down {
		if o.Spooling {
			metrics.WriteGaugeUint64(w, fmt.Sprintf("sluice_spool_route_down{route=%q}", o.Route), 1)
		}
	}
}
