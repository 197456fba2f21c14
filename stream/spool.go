package stream

import (
	"context"

	"sluice/mail/wire"
	"sluice/policy"
)

// RuleWaited marks the record of an attempt to deliver spooled mail. Its detail is the id under which the message came.
// It is a finding because logs and searches of all versions show those.
const RuleWaited = "spool.waited"

// Reach returns nil if a server of a route answers, and otherwise the error that mail would get. It tries them even if
// they are known to be down. domain is a recipient's, for routes by MX.
func (s *Server) Reach(ctx context.Context, rt *policy.Route, domain string) error {
	s.init()
	return s.servers.Reach(ctx, &s.Setup().Servers, rt, domain)
}

// namedRoute returns the route of Sending.Route and its tenant, or the reply if a reload has removed it.
func namedRoute(p *policy.Snapshot, name string) (*policy.Route, string, wire.Reply) {
	if rt := p.RouteNamed(name); rt != nil && !rt.IsVault() {
		return rt, rt.Tenant, wire.Reply{}
	}
	return nil, "", wire.ReplyRelayDenied
}
