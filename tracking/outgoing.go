package tracking

import (
	"slices"
	"strings"

	"sluice/policy"
)

// A Relay has what only outgoing mail has.
type Relay struct {
	Client    string // name of the relay client; "": our own mail, or that of a stranger at a relay listener
	OwnSender bool   // the reverse-path is in a domain of the client's tenant
	Signed    bool   // with DKIM
	// Forwarded means that the message has our trace fields, so it has come in before. Origin is the id that it had then,
	// or "". The client can write these fields too, so that id may be of anybody's message, or of none.
	Forwarded bool
	Origin    string
}

// IsOutgoing reports whether the message came to a relay listener, or is our own and left by the relay routes. Tenant is
// the sender's then.
func (o *Outcome) IsOutgoing() bool { return o.Route == policy.OutgoingRoute }

// admitOutgoing is admit for outgoing mail. What a tenant has tried to send is not its recipients' to see. Nor is it for
// the owner of a reverse-path that a stranger, or another tenant's client, has only claimed.
func (m *matcher) admitOutgoing(o *Outcome) bool {
	return m.hasTenant(o.Tenant, o.Time.UnixMilli()) || o.Relay.OwnSender && m.hasOwner(o.From, o.Tenant, o.Time)
}

// Like the author (author.go), the facts of outgoing mail are stored as findings without a score. They follow the real
// ones, and their module is relayModule, which has the version:
//
//	rule             detail             file
//	relay.client     Relay.Client       the words own, signed, forwarded and origin=ID, as they apply
//	relay.recipient  Recipient.Reply    Recipient.TLS; one for each recipient, in order
const (
	relayModule   = "relay.1"
	clientRule    = "relay.client"
	recipientRule = "relay.recipient"
	originPrefix  = "origin="
	// maxReply is the length to which a recipient's reply is cut: 200 bytes, so that 1,000 fit into a segment.
	maxReply = 200
)

// relayFindings returns how many findings relay writes.
func relayFindings(o *Outcome, to []Recipient) int {
	if !o.IsOutgoing() {
		return 0
	}
	return 1 + len(to)
}

func (p *encoder) relay(o *Outcome, to []Recipient) {
	if !o.IsOutgoing() {
		return
	}
	write := func(rule, detail, file string) {
		p.finding(&Finding{Module: relayModule, Rule: rule, Detail: detail, File: file})
	}
	words := make([]string, 0, 4)
	if o.Relay.OwnSender {
		words = append(words, "own")
	}
	if o.Relay.Signed {
		words = append(words, "signed")
	}
	if o.Relay.Forwarded {
		words = append(words, "forwarded")
	}
	if parseID(o.Relay.Origin).serial != 0 {
		words = append(words, originPrefix+o.Relay.Origin)
	}
	write(clientRule, o.Relay.Client, strings.Join(words, " "))
	for i := range to {
		write(recipientRule, to[i].Reply[:min(len(to[i].Reply), maxReply)], to[i].TLS)
	}
}

// takeRelay moves the facts of outgoing mail from the findings of a decoded entry to their fields. An earlier version that
// rewrites the entry may drop the last ones.
func (o *Outcome) takeRelay() {
	o.Relay = (Relay{})
	if !o.IsOutgoing() {
		return
	}
	first := slices.IndexFunc(o.Findings, func(f Finding) bool { return f.Module == relayModule })
	if first < 0 {
		return
	}
	client, replies := o.Findings[first], o.Findings[first+1:]
	o.Relay.Client = client.Detail
	for word := range strings.FieldsSeq(client.File) {
		switch {
		case word == "own":
			o.Relay.OwnSender = true
		case word == "signed":
			o.Relay.Signed = true
		case word == "forwarded":
			o.Relay.Forwarded = true
		case strings.HasPrefix(word, originPrefix):
			o.Relay.Origin = word[len(originPrefix):]
		}
	}
	// An earlier version also removes recipients whom its visitor may not see, so that the order would mislead.
	for i := 0; len(replies) == len(o.To) && i < len(replies); i++ {
		o.To[i].Reply, o.To[i].TLS = replies[i].Detail, replies[i].File
	}
	o.Findings = o.Findings[:first]
}
