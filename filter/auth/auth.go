// Package auth determines which domains authenticate a message: by SPF (RFC 7208), by DKIM (package
// dkim) and, for the domain that readers see in From, by DMARC (RFC 9989).
//
//	MAIL           CheckSender --> SPF (spf.go) --> a finding, an Identity
//	data           scanner (scanner.go) --> dkim.Message
//	  header's end   From (author.go) and signs of lists and forwarders (passed.go) are read
//	                 look-ups begin: keys, the policy of From's domain (tree.go), SPF behind a relay
//	  message's end  signatures --> judge.go, dmarc.go, origin.go --> findings, Identities
//
// All findings are about the sender, so allow lists and mail to postmasters override them. If DNS
// does not answer, a result counts neither for nor against a message.
//
// Each result is added to the message's Authentication-Results field (judge.go) and published on
// the topic filter.Identities. ARC is not supported, as it is being abandoned.
package auth

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"time"

	"sluice/filter"
	"sluice/filter/sites"
	"sluice/internal/deadline"
	"sluice/mail/dkim"
	"sluice/policy"
)

// A Resolver queries DNS, as *net.Resolver does. Errors are *net.DNSError, with IsNotFound if there
// is no such name or record.
type Resolver interface {
	LookupTXT(ctx context.Context, name string) ([]string, error)
	LookupMX(ctx context.Context, name string) ([]*net.MX, error)
	LookupIPAddr(ctx context.Context, host string) ([]net.IPAddr, error)
	LookupAddr(ctx context.Context, addr string) ([]string, error)
}

// DefaultDeadline bounds the look-ups about one sender, and those about one message: 5 s, enough
// for a resolver to ask twice.
const DefaultDeadline = 5 * time.Second

// A Module authenticates senders. It serves all sessions at once.
type Module struct {
	Resolver Resolver // required
	// Exempt are networks that SPF does not apply to: one's own, and servers that forward mail.
	// For a message from there, the first other client in its Received fields is judged, if any.
	Exempt []netip.Prefix
	// Deadline bounds the look-ups about a sender, and those about a message. Zero:
	// DefaultDeadline.
	Deadline time.Duration
	// Sites has the providers at which anybody gets an address. Nil: sites.Default.
	Sites *sites.List
	// Now is the clock for the validity of signatures. Nil: time.Now.
	Now func() time.Time
}

var (
	_ filter.SenderChecker = Module{}
	_ filter.ContentModule = Module{}
	_ filter.Previewer     = (*scanner)(nil)
)

func (Module) Name() string { return "auth" }

// Entry returns the module's entry in a chain. Its deadline has room for the look-ups that begin at
// the header and for those that follow from them, and 2 s more. If the module fails, mail passes.
func (m Module) Entry() filter.Entry {
	return filter.Entry{Module: staged{m}, Deadline: 2*m.deadline() + 2*time.Second, OnFailure: policy.Open}
}

// A staged is a Module whose check of SPF can wait for the DNS lists.
type staged struct{ Module }

// Postpone returns CheckSender, except for mail in the name of a shared provider. Only SPF shows that the client is
// the provider's server, whose reputation one customer must not spoil.
func (m staged) Postpone(s *filter.Session, e *filter.Envelope, ch *filter.Channel) func(context.Context) {
	if m.Sites.IsShared(dkim.Domain(cmp.Or(e.From.Domain(), s.Helo))) {
		return nil
	}
	return func(ctx context.Context) { m.CheckSender(ctx, s, e, ch) }
}

func (m Module) deadline() time.Duration { return cmp.Or(m.Deadline, DefaultDeadline) }

// exempts reports whether SPF does not apply, as the client is exempt or there is none (a file).
func (m Module) exempts(client netip.Addr) bool {
	return !client.IsValid() || filter.Within(m.Exempt, client)
}

// IsPrompt reports whether CheckSender has nothing to look up for a session.
func (m Module) IsPrompt(s *filter.Session) bool { return m.exempts(s.Address()) }

// limited returns a context for a group of look-ups, with the module's deadline.
func (m Module) limited(ctx context.Context) (context.Context, context.CancelFunc) {
	return deadline.After(ctx, m.deadline())
}
