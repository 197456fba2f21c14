package setup

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"sluice/mail/bounce"
	"sluice/mail/wire"
	"sluice/stream/upstream"
)

// riskf adds a reason to expect that mail would be lost. Unlike a problem, it gives way to Force.
func (p *Plan) riskf(format string, args ...any) {
	p.risks = append(p.risks, fmt.Sprintf(format, args...))
}

// weighRisks reports whether the risks stop the plan. With Force they become changes.
func (p *Plan) weighRisks() (stops bool) {
	if p.Force {
		p.changes, p.risks = append(p.risks, p.changes...), nil
	}
	return len(p.risks) > 0
}

func (p *Plan) formatRisks() string {
	return strings.Join(p.risks, "\n") + "\nIf you are sure that no mail is harmed, repeat the command with --force."
}

// isOwn reports whether a server's address is one of this host.
func (h *Host) isOwn(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	ip, _ := netip.ParseAddr(host) // a name is none of Addresses
	return isLoopback(host) || slices.Contains(h.Addresses, ip)
}

var namesTLS = regexp.MustCompile(`(?i)\b(START)?TLS\b|encrypt`)

func demandsTLS(r wire.Reply) bool {
	return r.Class() > 2 && !bounce.IsNoMailbox(r, bounce.AtRCPT) && namesTLS.MatchString(bounce.FormatReply(r))
}

// checkTakeover asks the server what it would do with mail from Sluice, if that mail begins to flow with the start.
// Elsewhere the administrator can still read the result of "check-config --connect" before the MX moves.
func (p *Plan) checkTakeover(ctx context.Context) {
	s, isOwn := p.server, p.host.isOwn(p.server.Address)
	if p.isWritten || len(p.problems) > 0 || !isOwn && !p.isMX {
		return
	}
	if len(p.move) > 0 { // the new port will have the settings of the old one
		s.Address, s.Identity = p.host.Port25, noIdentity
	}
	domain := p.answers.Domains[0]
	postmaster := wire.PathOf("postmaster", domain)
	reply, err := p.offer(ctx, s, postmaster, postmasterTries)
	if s.TLS == "none" && demandsTLS(reply) {
		p.requireTLS()
		s.TLS = p.server.TLS
		reply, err = p.offer(ctx, s, postmaster, postmasterTries)
	}
	switch {
	case err != nil && len(p.move) == 0:
		p.riskf("The mail server %s may refuse all mail from Sluice: %s.", s.Address, explainSilence("whether it accepts mail for "+domain, err))
	case demandsTLS(reply):
		p.riskf("The mail server %s says %q, so no mail would arrive. Sluice has not completed a handshake with it. Check its certificate, and allow TLS 1.2 or later.", s.Address, bounce.FormatReply(reply))
	case reply.Class() == 5 && !bounce.IsNoMailbox(reply, bounce.AtRCPT):
		p.riskf("The mail server %s refuses postmaster@%s with %q, so all mail may bounce. %s The test has the null sender and greets as %s, which some servers refuse on purpose.",
			s.Address, domain, bounce.FormatReply(reply), admissions[s.provider()], p.hostname)
	}
	if !isOwn || p.server.Identity != noIdentity {
		return
	}
	if reply, _ := p.offer(ctx, s, foreigner, relayTries); reply.Class() == 2 { // only refusals use up the tries
		p.riskf("The mail server %s would relay for Sluice, and learns no sender's address. So it would trust all mail, and skip its checks. "+
			"Let it accept XCLIENT or the PROXY protocol there, or take this host out of the networks that it trusts. For Exim, see %s.", s.Address, eximGuide)
	}
}

// requireTLS plans for a server that takes no mail in clear text. It will take all clients for encrypted ones, so Sluice
// has to refuse the others.
func (p *Plan) requireTLS() {
	p.server.TLS, p.requiresTLS = "may", true
	p.changef(`The mail server requires TLS. Sluice does so too, by its rule "tls", but only once protection is on.`)
}

const probeConfig = `hostname: %s
listeners: [{address: "127.0.0.1:0"}]
routes: [{domains: [setup.invalid], servers: [{address: %q}], tls: %s, identity: %s%s}]
`

// offer returns a server's reply to a recipient, as offerRecipient does.
func (p *Plan) offer(ctx context.Context, s server, to wire.Path, tries []int) (wire.Reply, error) {
	if s.TLS != "none" {
		s.TLS = "may" // planServer has judged the certificate
	}
	source := ""
	if s.Source != "" {
		source = ", source_address: " + s.Source
	}
	l, err := loadText(fmt.Sprintf(probeConfig, p.hostname, s.Address, s.TLS, s.Identity, source), nil)
	if err != nil {
		return wire.Reply{}, err
	}
	if p.isBehind || s.isExim { // fail2ban spares its own host
		tries = nil
	}
	settings, servers := l.ServerSettings().WithDefaults(), upstream.New(nil, p.resolver, nil)
	defer servers.Close()
	return offerRecipient(ctx, servers, &settings, settings.Routes[0], to, tries)
}

// planExim adapts the route to an Exim on this host.
func (p *Plan) planExim() {
	p.server.isExim = true
	if p.server.Identity == noIdentity && strings.HasPrefix(p.server.Address, "127.") {
		// Exim trusts 127.0.0.1. It takes 20 sessions on all its ports together, and Sluice keeps idle ones open.
		p.server.Source, p.server.Connections = "127.0.0.2", 15
	}
	p.changef("The mail server is Exim. It needs the settings in %s, or mail is delayed and users cannot send. Programs on this host can no longer relay at port 25.", eximGuide)
}
