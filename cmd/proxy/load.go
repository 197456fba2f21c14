package main

import (
	"context"
	"errors"
	"fmt"

	"sluice/cluster"
	"sluice/cmd/proxy/internal/assemble"
	"sluice/config"
	"sluice/filter"
	"sluice/internal/filter/sender"
	"sluice/internal/outgoing/signing"
	"sluice/internal/tenant/oidc"
	"sluice/policy"
	"sluice/stream"
)

// A loaded is a configuration with the data that the modules and the program have read from files.
type loaded struct {
	assemble.Loaded

	keyring     *signing.Keyring       // of relay.dkim
	issuers     map[string]oidc.Source // by tenant
	ciphers     *ciphers
	directories fileDirectories

	// These are set when the chains are built.
	shared assemble.Shared
	built  assemble.Built
	relay  stream.Relay
}

// load reads a configuration, which must not be used if there is an error among the problems.
func load(s config.Source) (*loaded, config.Problems) {
	l := new(loaded)
	found := l.Load(s, l.check)
	return l, found
}

// check checks the settings that belong to no module, and reads their files.
func (l *loaded) check() {
	for i, c := range l.Listeners {
		if c.Name == adminSocket {
			l.Errorf(fmt.Sprintf("listeners[%d].name", i), "%q is the name of the admin socket", c.Name)
		}
	}
	// Package config checks the secrets.
	if e, wrong := errors.AsType[*cluster.ConfigError](l.clusterSettings().Check()); wrong && e.Part != "secrets" {
		l.Report("cluster.", policy.Errors{{Path: e.Part, Problem: e.Err.Error()}})
	}
	l.checkStores()
	l.checkVault()
	l.checkSigning()
	l.checkEncryption()
	l.checkIssuers()
	l.checkDirectories()
}

// buildChains builds the modules with l.shared, and sets l.built: see assemble.Loaded.Build.
func (l *loaded) buildChains(ctx context.Context) (err error) {
	l.built, err = l.Build(ctx, l.shared)
	return err
}

func (l *loaded) contentModule() filter.Content { return l.NewContent(l.shared.Unpacking) }

func (l *loaded) knownSenders() *sender.Known { return l.NewKnownSenders(l.shared.Memory) }

// isKnown reports whether a domain or an address is that of a known sender, whatever the tenant.
func (l *loaded) isKnown(address string) bool {
	return l.knownSenders().Is("", sender.NameOf(address, l.KnownSites))
}
