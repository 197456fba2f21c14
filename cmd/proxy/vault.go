package main

import (
	"context"
	"fmt"
	"time"

	"sluice/filter"
	"sluice/filter/antivirus"
	"sluice/internal/vault"
	"sluice/internal/vault/spool"
	"sluice/internal/vault/vaultmail"
	"sluice/policy"
	"sluice/stream"
	"sluice/stream/wire"
)

// A shelving is the vault on the path of mail. A program without a vault has none, and methods accept nil.
type shelving struct {
	vault   *vault.Vault
	courier *vaultmail.Courier
	spool   *spool.Spool
}

// openVault sets p.shelving if there is a vault. p.stores must be open.
func (p *program) openVault(conf *loaded) error {
	if !conf.HasVault() {
		return nil
	}
	v, err := vault.New(vault.Options{Stores: p.stores, Settings: conf.VaultSettings(), SealTo: site{p}.sealTo, Log: p.log})
	if err != nil {
		return fmt.Errorf("vault: %w", err)
	}
	p.shelving = &shelving{vault: v, courier: &vaultmail.Courier{
		Vault: v,
		Send: func(ctx context.Context, m stream.Sending) ([]wire.Reply, error) {
			return p.server.(*stream.Server).Send(ctx, m) // tests that replace the server have no vault
		},
		Policy:  func() *policy.Snapshot { return p.state.Load().setup.Policy },
		Engines: func() *filter.Chain { return p.state.Load().secondScan },
		Sender:  conf.ConsoleSender,
	}}
	p.openSpool()
	return nil
}

// entries returns the modules that the vault needs in the chain.
func (s *shelving) entries() []filter.Entry {
	if s == nil {
		return nil
	}
	return []filter.Entry{vaultmail.Module{Also: s.maySpool}.Entry()}
}

// secondScan returns the chain that inspects mail when it leaves the vault, or nil. It shares the engines with the
// chain of other mail, which starts and retires them.
func (s *shelving) secondScan(conf *loaded, engines *antivirus.Module) (*filter.Chain, error) {
	if s == nil || engines == nil {
		return nil, nil
	}
	return filter.New(
		filter.Entry{Module: conf.contentModule()},
		filter.Entry{Module: engines, Deadline: engines.Deadline(), OnFailure: engines.OnFailure()},
	)
}

// join puts the vault into a Setup that is not in use yet, and returns that.
func (s *shelving) join(setup *stream.Setup) *stream.Setup {
	if s == nil {
		return setup
	}
	setup.Destinations = map[string]func(*stream.Parcel) stream.Destination{
		policy.InVault: func(p *stream.Parcel) stream.Destination { return vaultmail.Hold(s.vault, p) },
	}
	setup.Wrap = func(p *stream.Parcel, server stream.Destination) stream.Destination {
		return s.spool.Wrap(p, vaultmail.Copy(s.vault, p, server)) // spooled mail gets its copy when it is delivered
	}
	return setup
}

// follow gives the vault the settings of a configuration.
func (s *shelving) follow(conf *loaded) {
	if s == nil {
		return
	}
	if err := s.vault.Reload(conf.VaultSettings()); err != nil { // not reached: checkVault has seen them
		conf.shared.Log.Error("the vault keeps its old settings", "error", err)
	}
}

// lateWritesWait is how long a stop waits for the vault's writes to slow stores: 5 s. Care makes up for the rest.
const lateWritesWait = 5 * time.Second

// run does the vault's care until ctx ends.
func (s *shelving) run(ctx context.Context) {
	if s != nil {
		s.vault.Run(ctx)
	}
}

// close lets the vault finish its writes. Call it when no message is under way any more.
func (s *shelving) close() {
	if s == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), lateWritesWait)
	defer cancel()
	s.vault.Close(ctx)
}

// promise returns what a 250 means, for the log.
func (s *shelving) promise() string {
	if s == nil {
		return "stores nothing: messages pass in memory only, and a 250 comes after the server's own"
	}
	return "has a vault: a 250 comes after the server's own, or when most stores have the sealed message"
}
