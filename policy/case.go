package policy

import "net/netip"

// A Case is what is known about a message, for Decide. Leave unknown fields zero.
type Case struct {
	// Stage says how much is known. Zero means AtEnd.
	Stage Stage
	Route *Route // the recipients' own; nil: not known yet
	Scope *Scope // of the recipients to decide for; nil: the installation's
	// Domain is the domain of these recipients. It is only needed if a finding has a
	// Domain.
	Domain string
	// Provenance is that of the session.
	Provenance Provenance
	// Sender is the reverse-path.
	Sender Mailbox
	Peer   netip.Addr
	PTR    string // the confirmed host name of Peer, or ""
	Helo   string
	TLS    bool // the connection from Peer is encrypted
	// Author is the address in From. If that has several, they are in Coauthors instead.
	Author    Author
	Coauthors []Mailbox
	// Recipients are all recipients of the transaction, including those of other Scopes.
	Recipients []Mailbox
	Size       int64 // octets of content received so far
	// Personal is what the recipients' mailbox has decided (Snapshot.Personal).
	Personal Personal
	// Released: a person has released the message to these recipients (Snapshot.Released).
	Released bool
	// Findings are those of the modules. Decide only reads them.
	Findings []Finding
	// Added is set by Decide: the findings of lists and user rules for this Scope, in a new
	// slice each time.
	Added []Finding
	// Weight is set by Decide. Its method Under returns the action that other thresholds would have
	// led to.
	Weight Weight
	// Forecast is set by Decide. If shadow mode has spared the message a delay, Weight is that of the Forecast.
	Forecast Forecast
	// Header returns the values of the header fields with this name, whose case does not matter.
	// They are in order, unfolded and decoded to UTF-8. Nil: there is no header yet. Only user
	// rules call it.
	Header func(name string) []string

	hopes hopes
}

// A Stage is a moment at which Decide is called. A later one is greater.
type Stage int8

const (
	// AtRCPT: the session, the sender and this one recipient are known. There
	// is no header, no size and no other recipient.
	AtRCPT Stage = iota - 2
	// AtWindow: the message has outgrown its window. The header and all
	// recipients are known; the size and the findings may still grow.
	AtWindow
	// AtEnd is the end of data: everything is known.
	AtEnd
)

// scope returns the Scope that applies to c.
func (c *Case) scope(s *Snapshot) *Scope {
	switch {
	case c.Scope != nil:
		return c.Scope
	case s.global != nil:
		return s.global
	}
	return noScope
}
