package assemble

import (
	"sluice/filter"
	"sluice/filter/greylist"
	"sluice/filter/learned"
	"sluice/filter/sender"
)

// NewKnownSenders returns who is known to all pods. It is nil, and knows nobody, without a memory.
func (l *Loaded) NewKnownSenders(m Memory) *sender.Known {
	if m == nil {
		return nil
	}
	return &sender.Known{Memory: m, After: l.Learned.KnownAfter, Relays: l.SendsMail()}
}

// SendsMail reports whether outgoing mail passes this installation. Other pods may have the listeners for its clients.
func (l *Loaded) SendsMail() bool { return l.Relays() || len(l.Relay.Clients) > 0 }

// buildSender returns the module that tells the others who sent a message, and whether he is known.
func (b *builder) buildSender() []filter.Entry {
	if b.outgoing {
		return []filter.Entry{sender.Module{Alone: true}.Entry()}
	}
	return []filter.Entry{sender.Module{Exempt: b.Auth.Exempt, Alone: !b.authenticates(), Known: b.NewKnownSenders(b.Memory), Sites: b.KnownSites}.Entry()}
}

// buildLearned returns the module that scores by the model.
func (b *builder) buildLearned() []filter.Entry {
	if b.Learned.Model == "" {
		return nil
	}
	m := learned.New(b.model)
	m.OnlyKnown = true
	return []filter.Entry{m.Entry()}
}

// buildReplies returns the module that notes whom mailboxes write to, or the one that finds their correspondents.
func (b *builder) buildReplies() []filter.Entry {
	switch {
	case b.Written == nil:
		return nil
	case b.outgoing:
		return []filter.Entry{b.Written.Outgoing()}
	}
	return []filter.Entry{b.Written.Incoming()}
}

// buildGreylist returns the module that greylists. It spares correspondents.
func (b *builder) buildGreylist() []filter.Entry {
	if b.Memory == nil {
		return nil
	}
	m := greylist.Module{Memory: b.Memory, Exempt: b.Auth.Exempt}
	if b.Written != nil {
		m.Recipients = b.Written
	}
	return []filter.Entry{m.Entry()}
}
