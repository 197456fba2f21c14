package policy

import "sluice/mail/dnsname"

// A Direction says which way the mail of a session goes.
type Direction uint8

const (
	Incoming Direction = iota // from anybody, to the domains of the routes
	Outgoing                  // from a relay client, to any domain
	OwnMail                   // written by this installation
)

// A Provenance says in whose name a session sends. The zero Provenance is that of a stranger at an
// ordinary listener. (Origin has the addresses that lists are compared with.)
//
//	Direction  Client  the session
//	Incoming   ""      of anybody, at an ordinary listener
//	Incoming   set     with ourselves: it brings a relay client's mail to a domain of the routes
//	Outgoing   ""      at a relay listener, of nobody who is known as a client
//	Outgoing   set     of a relay client
//	OwnMail    ""      with ourselves, for a message that we have written
type Provenance struct {
	Direction Direction
	// Unproven is set while the client's last proof, a header field, is still to come. Anybody in its
	// networks can get this far, so nothing may be counted for or against the sender.
	Unproven bool
	Client   string // name of the relay client
	Tenant   string // of that client

	policy *Snapshot // that has the client
}

// IsHandedOver reports whether this is incoming mail that a relay client has sent. Its address and
// its HELO name prove nothing then, and it is never exempt: only Tenant's domains are authenticated.
func (p Provenance) IsHandedOver() bool { return p.Direction == Incoming && p.Client != "" }

// ProvenanceOf returns the Provenance of the outgoing mail of a client that has given all proofs.
func (s *Snapshot) ProvenanceOf(c *RelayClient) Provenance {
	return Provenance{Direction: Outgoing, Client: c.Name, Tenant: c.Tenant, policy: s}
}

// Holds reports whether a domain is one of the relay client's tenant, or below one without being another
// tenant's. It is false without a client, and while that is Unproven.
func (p Provenance) Holds(domain string) bool {
	if p.policy == nil || p.Unproven {
		return false
	}
	tenant, ours := dnsname.FindNearest(domain, p.policy.HolderOf)
	return ours && tenant == p.Tenant
}

// SenderScope returns the effective policy of the relay client's mail from a reverse-path, or nil
// without a client.
func (p Provenance) SenderScope(from Mailbox) *Scope {
	if p.policy == nil {
		return nil
	}
	return p.policy.SenderScope(p.Tenant, from)
}
