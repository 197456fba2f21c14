package main

import (
	"context"

	"sluice/cluster"
	"sluice/filter"
	"sluice/internal/filter/correspondents"
	"sluice/internal/vault/vaultmail"
	"sluice/policy"
	"sluice/stream"
)

// stampPurpose derives the keys of X-Sluice-Sent. Stamps last 30 days, so it must never change.
const stampPurpose = "sent stamps"

// newBook returns what knows whom mailboxes have written to, or nil if nothing is relayed. c.shared.Memory must be set.
func (p *program) newBook(c *loaded) *correspondents.Book {
	if !c.SendsMail() {
		return nil
	}
	b := &correspondents.Book{
		Memory: c.shared.Memory, Known: c.knownSenders(), Quota: new(correspondents.Quota), Sites: c.KnownSites,
		Policy: func() *policy.Snapshot { return p.state.Load().setup.Policy },
	}
	if old := p.state.Load(); old != nil && old.conf.shared.Written != nil {
		b.Quota = old.conf.shared.Written.Quota
	}
	// Not an inherited secret, which ends with a restart. Stamps from before cluster.secret was set stay good.
	if secrets := append(c.ClusterSettings().Secrets, c.DerivedSecrets()...); len(secrets) > 0 {
		b.Keys = cluster.New(cluster.Config{Secrets: secrets}).Keys(stampPurpose)
	}
	return b
}

// stampSteps returns the step that adds X-Sluice-Sent, if there is a secret for it.
func (l *loaded) stampSteps() []departureStep {
	b := l.shared.Written
	if b == nil || len(b.Keys) == 0 {
		return nil
	}
	return []departureStep{func(_ context.Context, d *stream.Departure) error {
		stamp := b.Stamp(d.From)
		for _, c := range d.Copies {
			c.Fields = append(c.Fields, stamp...)
		}
		return nil
	}}
}

// RelaysTo reports whether our own mail can leave for a foreign domain. The console asks before it sends a sign-in link.
func (s site) RelaysTo(domain string) bool {
	return s.state.Load().setup.Policy.RelayRoute("", domain) != nil
}

// keepSent lets the vault keep copies of outgoing mail, and returns the modules that this needs.
func (s *shelving) keepSent(c *loaded) []filter.Entry {
	if s == nil {
		return nil
	}
	outbox := &vaultmail.Outbox{Vault: s.vault, Memory: c.shared.Memory, Policy: s.courier.Policy}
	c.relay.Sent = outbox.Keep
	return []filter.Entry{outbox.Entry()}
}
