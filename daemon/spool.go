package daemon

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/daemon/site"
	"sluice/mail/wire"
	"sluice/policy/problem"
	"sluice/quarantine/vault/spool"
	"sluice/stream"
	"sluice/tracking/flow"
	"sluice/tracking/flow/lasthour"
)

// openSpool gives the vault its spool. Every vault has one, as mail may still wait for a route that has lost its own.
func (s *shelving) openSpool(here *site.Site, pod *pod, stores *storage, server mailServer, phase *phase, traffic *lasthour.Counter, log *slog.Logger) service {
	if s == nil {
		return service{}
	}
	s.spool = spool.New(spool.Config{
		Vault: s.vault, Pods: pod, Log: log, Drain: s.courier.Drain, Send: s.courier.Send, Listed: here.IsListed, Ledger: s.courier.Ledger,
		Withholds: stores.marks.HasComeBack,
		Refused:   traffic.CountRefused,
		Setup:     func() *stream.Setup { return here.State().Setup },
		Ready:     func() bool { return phase.unready.Load() == nil && !phase.stopping.Load() },
		Reach:     server.Reach,
	})
	return service{
		run:    s.spool.Run,
		gauges: func(w io.Writer) { writeSpoolGauges(w, s.spool.Status()) },
		report: func(_ context.Context, r *report) {
			r.Mail.Spooled = &lasthour.Spooled{All: s.spool.Status().Waiting, Tenants: s.spool.CountByTenant()}
		},
	}
}

// maySpool reports whether a recipient's route has a spool.
func (s *shelving) maySpool(to wire.Path) bool {
	rt := s.courier.Policy().Route(to.Domain())
	return rt != nil && rt.Spool != nil
}

// spoolStatus returns the state of the spool, or none if there is no vault.
func (s *shelving) spoolStatus() spool.Status {
	if s == nil || s.spool == nil {
		return spool.Status{}
	}
	return s.spool.Status()
}

// spoolProblems returns the lines about waiting mail for the status page, and the routes whose mail is spooled. Routes
// with the same server are one problem, which follows from that of the server.
func spoolProblems(s spool.Status, routes *flow.Routes, servers []flow.Server) (all []problem.Problem, isSpooled map[string]bool) {
	isSpooled = map[string]bool{}
	byServer, since := map[string][]string{}, map[string]time.Time{}
	for _, o := range s.Down {
		if rt, name := routes.Find(o.Route); o.Spooling && rt != nil {
			server := flow.NameServer(rt)
			if !isSpooled[name] {
				isSpooled[name], byServer[server] = true, append(byServer[server], name)
			}
			if first, had := since[server]; !had || o.Since.Before(first) {
				since[server] = o.Since
			}
		}
	}
	for _, server := range slices.Sorted(maps.Keys(byServer)) {
		subject, cause, cut := server, "", byServer[server]
		for _, other := range servers { // its routes without a spool wait for the same reason
			if slices.ContainsFunc(other.Routes, func(name string) bool { return slices.Contains(byServer[server], name) }) {
				cut = slices.Compact(slices.Sorted(slices.Values(slices.Concat(cut, other.Cut))))
			}
			if other.Address == server {
				cause = nameDown(other).Key()
			}
		}
		if len(byServer[server]) == 1 {
			subject = byServer[server][0]
		}
		all = append(all, routes.HoldUp(problem.Problem{
			Code: problem.Spooling, Subject: subject, Since: since[server], Cause: cause,
			What: "No server of the " + nameRoutes(byServer[server]) + " answers, so its mail is spooled",
			Remedy: "This began at " + formatMinute(since[server]) + ". Mail for known recipients is stored here, and other mail waits with its senders. " +
				"Start a server again: nothing else is needed.",
		}, cut, serverDownForStaff))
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
			What:   "Spooled mail cannot be delivered: its address now belongs to another person, or its domain has no route or another tenant",
			Remedy: fmt.Sprintf(`%d in all. Give the domain back to its tenant until this mail is delivered, pass the mail on with "sluice vault pass", or download it. After 14 days it is quarantined.`, s.Stranded),
		})
	}
	if s.Err != nil {
		all = append(all, problem.Problem{
			Code: problem.SpoolUnread,
			What: "Spooled mail cannot be listed, so none is delivered", Remedy: "No mail is lost. More than half of the stores must answer.",
		})
	}
	return all, isSpooled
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
