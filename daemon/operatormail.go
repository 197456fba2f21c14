package daemon

import (
	"context"
	"crypto/rand"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/emersion/go-message/mail"

	"sluice/cluster/numbering"
	"sluice/cluster/persist"
	"sluice/config/brand"
	"sluice/daemon/process"
	"sluice/daemon/site"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/tracking/stats/summary"
)

// staffMailWait bounds the delivery to one person: 30 s.
const staffMailWait = 30 * time.Second

// A staffMailer sends notices and summaries. No scanner sees them.
type staffMailer struct {
	site   *site.Site
	server mailServer
	log    *slog.Logger

	refusal atomic.Pointer[wire.Reply] // of the last notice, if no operator got it
}

func openSummaries(m *staffMailer, status *statusPage, pod *pod, keeper *keeper, phase *phase) service {
	s := &summary.Sender{
		Pods: pod.Peer, Readers: m.site.SummaryReaders, Count: m.site.Counter().Read,
		Problems: status.gatherProblems,
		OfTenant: func(all []problem.Problem, tenant string) []problem.Problem {
			return problem.OfTenant(all, m.site.Policy(), tenant)
		},
		Keep: func(ctx context.Context, w persist.Write) { keeper.keep(ctx, numbering.SummaryRegister, w) },
		Send: func(ctx context.Context, to string, s *summary.Summary) bool {
			return m.send(ctx, to, s.Subject(), s.Text(), s.HTML()).Class() != 4
		},
	}
	return service{run: phase.whileServing(func(ctx context.Context) {
		process.Every(ctx, time.Minute, func() { s.Round(ctx, time.Now()) })
	})}
}

// sendNotice sends a text to each operator. It reports whether one of them has it, or all servers reject it for good.
func (m *staffMailer) sendNotice(ctx context.Context, subject, text string) bool {
	text += "\n\"sluice status\" shows the present state.\n"
	if url := m.site.URL(); url != "" {
		text += "So does " + url + "/status\n"
	}
	text += "To stop these mails, set console.notify to false.\n"
	var best *wire.Reply
	for _, to := range m.site.Operators() {
		if reply := m.send(ctx, to, "["+m.site.State().Setup.Hostname+"] "+subject, []byte(text), nil); best == nil || reply.Code < best.Code {
			best = &reply
		}
	}
	m.refusal.Store(nil)
	if best != nil && best.Class() == 5 {
		m.refusal.Store(best)
	}
	return best != nil && best.Class() != 4
}

// knock reports whether the server of an operator may take a mail now.
func (m *staffMailer) knock(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, staffMailWait)
	defer cancel()
	return slices.ContainsFunc(m.site.Operators(), func(address string) bool {
		to, _ := policy.ParseMailbox(address) // the file's check has parsed it
		route := m.site.Policy().Route(to.Domain)
		return route == nil || route.IsVault() || m.server.Ask(ctx, route, to, nil).Class() != 4
	})
}

func (m *staffMailer) send(ctx context.Context, address, subject string, text, html []byte) wire.Reply {
	var h mail.Header
	h.SetDate(time.Now())
	h.SetAddressList("From", []*mail.Address{{Address: m.site.Sender()}})
	h.SetAddressList("To", []*mail.Address{{Address: address}})
	h.SetSubject(subject)
	h.SetMessageID(rand.Text() + "@" + policy.DomainOf(m.site.Sender()))
	h.Set("Auto-Submitted", "auto-generated") // no automatic replies (RFC 3834)
	message, err := brand.WriteMail(h, text, html, nil)
	to, toErr := policy.ParseMailbox(address)
	if err != nil || toErr != nil {
		return wire.ReplyArgument
	}
	ctx, cancel := context.WithTimeout(ctx, staffMailWait)
	defer cancel()
	reply := m.server.Deliver(ctx, policy.Mailbox{}, to, message)
	if reply.Class() != 2 {
		m.log.Warn("mail to an operator or admin not delivered", "code", reply.Code, "enhanced", reply.Enhanced)
	}
	return reply
}
