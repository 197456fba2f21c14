package main

import (
	"context"

	"sluice/stream"
)

// prepareRelay sets c.relay but for its chain, and what that chain needs in c.shared.
func (p *program) prepareRelay(c *loaded) {
	c.relay = stream.Relay{Prepare: inTurn(p.departureSteps(c))}
	if len(c.Relay.Encrypt) > 0 {
		c.relay.CopyFor = c.Ciphers.Directory.FindName
	}
	if c.Relays() {
		c.relay.Release = p.guard.Release
		c.shared.Guard, c.shared.VaultOutgoing = p.guard, p.shelving.keepSent(c)
	}
}

// A departureStep changes the copies of a message that is about to leave: see stream.Relay.Prepare.
type departureStep func(context.Context, *stream.Departure) error

// departureSteps returns the steps in their order. One that replaces content must come before one that
// signs it.
func (p *program) departureSteps(c *loaded) (steps []departureStep) {
	if len(c.Relay.Encrypt) > 0 {
		steps = append(steps, c.Ciphers.Directory.EncryptCopies)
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
