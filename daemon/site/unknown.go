package site

import (
	"cmp"
	"context"
	"slices"
	"time"

	"sluice/mail/bounce"
	"sluice/policy"
	"sluice/stream"
)

// maxAddresses is how many mailboxes one test asks for: 100, which every server must take at once (RFC 5321
// section 4.5.3.1.8).
const maxAddresses = 100

// FindUnknown implements backend.Readiness.
func (s *Site) FindUnknown(ctx context.Context, addresses []string) (unknown []string, skipped int) {
	ctx, cancel := limitProbes(ctx)
	defer cancel()
	var series stream.Inquiry
	defer series.Close()
	in, asked := s.Policy(), 0
	began := time.Now().Add(-refusalSpan) // all replies that are remembered count, as people open a page again and again
	for _, address := range addresses {
		m, _ := policy.ParseMailbox(address) // it is canonical
		route := in.Route(m.Domain)
		if route == nil || in.LacksMailbox(m) {
			unknown = append(unknown, address)
			continue
		}
		if asked >= maxAddresses {
			skipped++
			continue
		}
		asked++
		p := slices.MinFunc(listProbes(route, m.Domain), comparePriorities)
		p.local = m.Local
		p.spares = 1 // for the test of a new domain, which may be another tenant's
		switch r, whyNot := s.askSparingly(ctx, &series, p, began); {
		case whyNot == "" && r.Class() == 2:
		case whyNot == "" && bounce.IsNoMailbox(r, bounce.AtRCPT):
			unknown = append(unknown, address)
		case whyNot == whyRefusals: // later addresses may have their reply already
			skipped++
		default: // the server would say the same to the others
			skipped, asked = skipped+1, maxAddresses
		}
	}
	return unknown, skipped
}

// comparePriorities orders the probes of a route that has several servers.
func comparePriorities(a, b probe) int {
	return cmp.Compare(a.route.Servers[0].Priority, b.route.Servers[0].Priority)
}
