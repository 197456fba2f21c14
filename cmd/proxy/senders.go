package main

import (
	"sluice/filter"
	"sluice/filter/learned"
	"sluice/internal/sender"
)

// knownSenders returns who is known to all pods. It is nil, and knows nobody, without a memory.
func (l *loaded) knownSenders() *sender.Known {
	if l.memory == nil {
		return nil
	}
	return &sender.Known{Memory: l.memory, After: l.Learned.KnownAfter, Relays: l.sendsMail()}
}

// isKnown reports whether a domain or an address is that of a known sender, whatever the tenant.
func (l *loaded) isKnown(address string) bool {
	return l.knownSenders().Is("", sender.NameOf(address, l.known))
}

// senderEntry returns the module that tells the others who sent a message, and whether he is known.
func (l *loaded) senderEntry() filter.Entry {
	return sender.Module{Exempt: l.Auth.Exempt, Alone: l.resolver == nil || !l.Auth.Enabled, Known: l.knownSenders()}.Entry()
}

// learnedEntry returns the module that scores by the model.
func (l *loaded) learnedEntry() filter.Entry {
	m := learned.New(l.model)
	m.OnlyKnown = true
	return m.Entry()
}
