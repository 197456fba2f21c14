package daemon

import (
	"context"
	"time"

	"sluice/cluster/numbering"
	"sluice/cluster/persist"
	"sluice/cluster/seal"
	"sluice/daemon/process"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/quarantine"
	"sluice/quarantine/feedback"
	"sluice/tracking"
)

// openFeedback has staff mailed about their users' requests and reports, and tenants about their outages.
func openFeedback(m *staffMailer, status *statusPage, held *quarantine.Desk, mail *tracking.Log, pod *pod, keeper *keeper, keys seal.Keys, phase *phase) service {
	here := m.site
	s := &feedback.Sender{
		Source: feedback.Source{Book: here.Book(), Reports: pod.reports, TenantOf: here.TenantOf, GetHeld: held.Get, Search: mail.Search},
		Pods:   pod.Peer, Keys: keys, Readers: here.ListNotified, Operators: here.Operators, Now: time.Now,
		Keep: func(ctx context.Context, w persist.Write) { keeper.keep(ctx, numbering.FeedbackRegister, w) },
		Send: func(ctx context.Context, to string, n feedback.Notice) int {
			return m.send(ctx, to, "["+here.State().Setup.Hostname+"] "+n.Subject(), []byte(n.Text(here.URL())), nil).Class()
		},
		Outages: &feedback.Outages{
			Addresses: here.OutageAddresses, Policy: here.Policy, Answers: here.ServersAnswer,
			Problems: func(ctx context.Context) []problem.Problem {
				return status.gather(ctx, []byte(lastReport)).Problems
			},
			Send: func(ctx context.Context, to string, n feedback.OutageNotice) int {
				text := n.Text(here.Zone(n.Tenant), here.Spools(policy.TenantOwner+n.Tenant))
				return m.send(ctx, to, "["+here.State().Setup.Hostname+"] "+n.Subject(), []byte(text), nil).Class()
			},
		},
	}
	return service{run: phase.whileServing(func(ctx context.Context) {
		process.Every(ctx, feedback.Interval, func() {
			if keeper.checkRead() == nil && !here.Book().Incomplete() && !phase.stopping.Load() {
				s.Round(ctx)
			}
		})
	})}
}
