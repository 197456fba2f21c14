package daemon

import (
	"context"
	"slices"

	"sluice/daemon/assemble"
	"sluice/daemon/site"
	"sluice/filter"
	"sluice/filter/correspondents"
	"sluice/mail/dkim/signing"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/quarantine/vault/vaultmail"
	"sluice/stream"
)

// prepareRelay returns the settings of outgoing mail but for its chain, and adds what that chain needs to shared.
func (p *Proxy) prepareRelay(c site.Config, shared *assemble.Shared) stream.Relay {
	relay := stream.Relay{Prepare: inTurn(departureSteps(c, shared.Written, p.site.Policy))}
	if len(c.Relay.Encrypt) > 0 {
		relay.CopyFor = c.Ciphers.Directory.FindName
	}
	if !c.Relays() {
		return relay
	}
	relay.Release, shared.Guard = p.guard.Release, p.guard
	if p.shelving != nil {
		outbox := &vaultmail.Outbox{Vault: p.shelving.vault, Memory: p.pod, Policy: p.site.Policy}
		relay.Sent, shared.VaultOutgoing = outbox.Keep, []filter.Entry{outbox.Entry()}
	}
	return relay
}

// A departureStep changes the copies of a message that is about to leave: see stream.Relay.Prepare.
type departureStep func(context.Context, *stream.Departure) error

// departureSteps returns the steps in their order. One that replaces content must come before one that
// signs it.
func departureSteps(c site.Config, written *correspondents.Book, inForce func() *policy.Snapshot) (steps []departureStep) {
	if len(c.Relay.Encrypt) > 0 {
		steps = append(steps, c.Ciphers.Directory.EncryptCopies)
	}
	steps = append(steps, stampSteps(written)...)
	if len(c.Relay.DKIM) > 0 || c.Provision.Route != "" {
		steps = append(steps, signWith(c.Keyring, inForce))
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

// signWith returns the departureStep that signs. It is the last.
func signWith(keys *signing.Keyring, inForce func() *policy.Snapshot) departureStep {
	isAway := func(to wire.Path) bool { return inForce().Route(to.Domain()) == nil }
	return func(ctx context.Context, d *stream.Departure) error {
		for _, c := range d.Copies {
			if c.Refusal.Code != 0 {
				continue
			}
			fields, err := keys.Sign(ctx, d.Author.Domain, append([][]byte{c.Fields}, c.Content...))
			if err != nil {
				return err
			}
			// A sign-in link or a digest for one of our own servers arrives without the key's record.
			if len(fields) > 0 && (d.Provenance.Direction != policy.OwnMail || slices.ContainsFunc(c.To, isAway)) {
				keys.NoteUse(d.Author.Domain)
			}
			c.Fields = append(fields, c.Fields...)
		}
		return nil
	}
}
