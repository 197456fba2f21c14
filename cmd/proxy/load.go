package main

import (
	"context"

	"sluice/cmd/proxy/internal/assemble"
	"sluice/config"
	"sluice/filter"
	"sluice/internal/filter/sender"
	"sluice/stream"
)

// A loaded is a configuration with the modules that were built from it.
type loaded struct {
	*assemble.Loaded

	shared assemble.Shared
	built  assemble.Built
	relay  stream.Relay
}

// load reads a configuration, which must not be used if there is an error among the problems.
func load(s config.Source) (*loaded, config.Problems) {
	l, found := assemble.Load(s)
	return &loaded{Loaded: l}, found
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
