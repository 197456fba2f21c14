package feedback

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"
	"time"

	"sluice/mail/dnsname"
	"sluice/policy"
	"sluice/policy/problem"
)

const (
	// downWait is how long a tenant's servers must be down before it is told: 10 minutes, longer than a reboot.
	downWait = 10 * time.Minute
	// mostOutageNotices is how many notices a tenant gets in any day: 6. It may have named a stranger's address.
	mostOutageNotices = 6
	day               = 24 * time.Hour
)

// upWaits is how long the servers must work again before that is told, for the first, second and third outage of a day.
var upWaits = [mostOutageNotices / 2]time.Duration{2 * time.Minute, time.Hour, 12 * time.Hour}

// Outages has what a Sender needs to tell tenants that their servers are down. All fields are required.
type Outages struct {
	// Addresses yields the tenants that have an address for that, each with it.
	Addresses func() iter.Seq2[string, string]
	// Problems returns those of all pods.
	Problems func(context.Context) []problem.Problem
	Policy   func() *policy.Snapshot
	// Answers connects to a tenant's servers, and reports whether each of its routes has one that works.
	Answers func(ctx context.Context, tenant string) bool
	// Send returns the class of the server's reply.
	Send func(ctx context.Context, to string, n OutageNotice) int
}

// An outage is the value of a tenant's register, big-endian. Times are in microseconds since 1970.
type outage struct {
	IsDown   bool  // as last seen
	Since    int64 // when that was seen first
	ToldDown bool  // what the last notice said
	Next     int64 // no notice is tried until this time
	// Sent has the times of the last notices, the latest first.
	Sent [mostOutageNotices]int64
}

// see returns o after a look at the servers.
func (o outage) see(isDown bool, now time.Time) outage {
	if isDown != o.IsDown {
		o.IsDown, o.Since = isDown, now.UnixMicro()
	}
	return o
}

// isDue reports whether the tenant has to be told now what was last seen.
func (o outage) isDue(now time.Time) bool {
	today := 0
	for _, at := range o.Sent {
		if at > now.Add(-day).UnixMicro() {
			today++
		}
	}
	if o.IsDown == o.ToldDown || now.UnixMicro() < o.Next || today == mostOutageNotices {
		return false
	}
	wait := downWait
	if !o.IsDown {
		wait = upWaits[today/2]
	}
	return now.Sub(time.UnixMicro(o.Since)) >= wait
}

// noteSent returns o after a notice.
func (o outage) noteSent(now time.Time) outage {
	copy(o.Sent[1:], o.Sent[:])
	o.Sent[0], o.ToldDown, o.Next = now.UnixMicro(), o.IsDown, 0
	return o
}

// isServerDown reports whether the incoming mail of a tenant waits because of its servers.
func isServerDown(all []problem.Problem, in *policy.Snapshot, tenant string) bool {
	return slices.ContainsFunc(all, func(p problem.Problem) bool {
		waitsForServer := p.IsOfServer() && p.Code != problem.MailRefused && p.Reach != nil && p.Reach.Staff != "" && !p.IsPartial()
		isOutgoing := strings.HasPrefix(p.Subject, policy.OutgoingRoute+" ")
		return waitsForServer && !isOutgoing && p.Reach.Has(in, tenant)
	})
}

// tellOutages follows the servers of each tenant that has an address, until isLate.
func (s *Sender) tellOutages(ctx context.Context, isLate func() bool) {
	problems := sync.OnceValue(func() []problem.Problem { return s.Outages.Problems(ctx) })
	for tenant, to := range s.Outages.Addresses() {
		isDown := isServerDown(problems(), s.Outages.Policy(), tenant)
		if isLate() {
			return
		}
		s.tellOutage(ctx, tenant, to, isDown)
	}
}

// tellOutage notes how a tenant's servers are, and sends the notice that is due.
func (s *Sender) tellOutage(ctx context.Context, tenant, to string, isDown bool) {
	key, now := s.keyOf(outagePurpose, tenant), s.Now()
	var before outage
	if s.read(ctx, key, &before) != nil {
		return
	}
	o := before.see(isDown, now)
	isDue := o.isDue(now)
	if isDue {
		o.Next = now.Add(retryPause).UnixMicro() // keeps other pods away
	}
	if o == before || s.write(ctx, key, o) != nil || !isDue {
		return
	}
	switch {
	case !o.IsDown && !s.Outages.Answers(ctx, tenant): // a pod that has just started knows of no problem yet
		o = o.see(true, now)
	case s.Outages.Send(ctx, to, OutageNotice{Tenant: tenant, IsDown: o.IsDown, Since: time.UnixMicro(o.Since)}) == 4:
		return
	default:
		o = o.noteSent(s.Now())
	}
	s.writeLast(ctx, key, o)
}

// CheckOutageAddress returns why notices would not reach a tenant's address during an outage, or "".
func CheckOutageAddress(in *policy.Snapshot, tenant, address string) string {
	m, _ := policy.ParseMailbox(address) // checked when it was saved
	to, _ := in.Alias(m)
	switch route := in.Route(to.Domain); {
	case route == nil && in.RelayRoute("", to.Domain) == nil:
		return fmt.Sprintf("no route takes mail for %s, so %s gets no notice of an outage; the operator has to set up outgoing mail", to.Domain, address)
	case route != nil && sharesServers(in, tenant, route):
		return fmt.Sprintf("mail for %s goes to the tenant's own servers, so no notice arrives while they are down; name an address elsewhere", address)
	}
	return ""
}

// sharesServers reports whether a route is one of a tenant's, or has no server besides those of one.
func sharesServers(in *policy.Snapshot, tenant string, route *policy.Route) bool {
	return slices.ContainsFunc(in.DomainsOf(tenant), func(domain string) bool {
		own := in.Route(dnsname.InPattern(domain))
		isElsewhere := func(s policy.Server) bool {
			return !slices.ContainsFunc(own.Servers, func(o policy.Server) bool { return o.Address == s.Address })
		}
		return own == route || own != nil && len(route.Servers) > 0 && !slices.ContainsFunc(route.Servers, isElsewhere)
	})
}
