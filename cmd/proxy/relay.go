package main

import (
	"context"

	"sluice/filter"
	"sluice/filter/antivirus"
	"sluice/filter/attachment"
	"sluice/filter/dnsbl"
	"sluice/filter/fuzzy"
	"sluice/filter/headers"
	"sluice/filter/learned"
	"sluice/filter/links"
	"sluice/filter/literal"
	"sluice/internal/encryption"
	"sluice/internal/leak"
	"sluice/internal/sender"
	"sluice/policy"
	"sluice/stream"
	"sluice/stream/upstream"
)

// outgoingRules are the rules that only outgoing mail has. Package stream finds the first two.
var outgoingRules = []filter.Rule{
	{Name: policy.RuleOutgoingSender, Force: policy.Reject, Text: "The reverse-path is neither null nor in a domain of the client's tenant. Tenants that forward mail turn this rule off. Another tenant's domain is refused in any case."},
	{Name: policy.RuleOutgoingAuthor, Text: "From is not exactly one address of the client's tenant, so the message is not signed."},
	{Name: encryption.RuleKey, Force: policy.Defer, Text: "The recipient's key in `relay.encrypt` has expired or is revoked. No setting of this rule lets the mail leave in clear."},
}

// buildRelay sets c.relay, which setup passes to package stream. incoming are the modules of incoming mail.
func (p *program) buildRelay(c *loaded, incoming []filter.Entry) (err error) {
	c.relay = stream.Relay{Prepare: inTurn(p.departureSteps(c))}
	if len(c.Relay.Encrypt) > 0 {
		c.relay.CopyFor = c.ciphers.directory.FindName
	}
	if c.Relays() {
		c.relay.Release = p.guard.Release
		c.relay.Chain, err = filter.New(append(p.outgoingModules(c, incoming), p.shelving.keepSent(c)...)...)
	}
	return err
}

// outgoingModules returns the modules for outgoing mail, in the order in which a message passes them.
// None judges the connecting host, and only one learns, whom they write to: what our own people send says
// nothing else about the senders of incoming mail.
func (p *program) outgoingModules(c *loaded, incoming []filter.Entry) []filter.Entry {
	all := []filter.Entry{
		{Module: p.guard},
		{Module: c.contentModule()},
		{Module: literal.Module{}},
		{Module: attachment.Module{}},
		{Module: leak.New()},
		{Module: headers.Module{Sites: c.known}}, // without our name, which forwarded mail has by right
		{Module: links.Module{Sites: c.known}},
		sender.Module{Alone: true}.Entry(),
		c.written.Outgoing(),
	}
	if c.campaigns != nil {
		all = append(all, onlyContent((&fuzzy.Module{Catalogue: c.campaigns.Catalogue, Sites: c.known}).Entry()))
	}
	for _, e := range incoming { // both chains share the model, the lists' health and the engines' connections
		switch e.Module.(type) {
		case *learned.Module, *dnsbl.Module, *antivirus.Module:
			all = append(all, onlyContent(e))
		}
	}
	return append(all, c.plugins.Entries()...)
}

// onlyContent returns e with a module that reads messages and does nothing else: it checks no session,
// observes no outcome, and is neither succeeded nor retired by this chain.
func onlyContent(e filter.Entry) filter.Entry {
	e.Module = contentReader{e.Module}
	return e
}

type contentReader struct{ filter.Module }

// Open implements filter.ContentModule. No module of this chain verifies signatures, so it tells those
// who would wait for that.
func (r contentReader) Open(s *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	scanner := r.Module.(filter.ContentModule).Open(s, e, ch)
	if _, waits := r.Module.(*dnsbl.Module); waits {
		filter.SignaturesVerified.Publish(ch, struct{}{})
	}
	return scanner
}

// A departureStep changes the copies of a message that is about to leave: see stream.Relay.Prepare.
type departureStep func(context.Context, *stream.Departure) error

// departureSteps returns the steps in their order. One that replaces content must come before one that
// signs it.
func (p *program) departureSteps(c *loaded) (steps []departureStep) {
	if len(c.Relay.Encrypt) > 0 {
		steps = append(steps, c.ciphers.directory.EncryptCopies)
	}
	steps = append(steps, c.stampSteps()...)
	if len(c.Relay.DKIM) > 0 || c.Provision.Route != "" {
		steps = append(steps, c.signCopies)
	}
	return steps
}

// inTurn returns a function that takes the steps up to the first error, or nil if there are none.
func inTurn(steps []departureStep) func(context.Context, *stream.Departure) error {
	if len(steps) == 0 {
		return nil
	}
	return func(ctx context.Context, d *stream.Departure) error {
		for _, step := range steps {
			if err := step(ctx, d); err != nil {
				return err
			}
		}
		return nil
	}
}

// remoteSettings returns the settings for other people's servers.
func (c *loaded) remoteSettings() upstream.RelaySettings {
	r := &c.Relay
	return upstream.RelaySettings{
		PrivateNetworks: r.PrivateNetworks, Patience: r.Patience, SMTPPort: uint16(r.Ports.SMTP), HTTPSPort: uint16(r.Ports.HTTPS),
	}
}
