// Package connection checks senders by what is known before any mail: how often they connect, their
// HELO name, and the host name of their address.
//
//	connect   CheckSession     sessions (rate.go), host name (hostname.go)
//	HELO      CheckSession     the name given (helo.go)
//	MAIL      CheckSender      messages; no HELO at all
//	RCPT      CheckRecipient   recipients
//
// Each pod counts rates by itself, in a table of fixed size (table.go). Senders above a rate are
// deferred; all other rules only score (rules.go). Package stream counts simultaneous sessions,
// early talkers and unknown recipients, because it can close the connection.
package connection

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"time"

	"sluice/filter"
	"sluice/filter/internal/stage"
	"sluice/internal/deadline"
	"sluice/policy"
)

// A Resolver queries DNS. Errors are *net.DNSError, with IsNotFound if there is no such name or
// record.
type Resolver interface {
	LookupAddr(ctx context.Context, addr string) ([]string, error)
	LookupIPAddr(ctx context.Context, host string) ([]net.IPAddr, error)
	// HostName returns the confirmed name of an address, or "".
	HostName(ctx context.Context, addr netip.Addr) (string, error)
}

// Settings are the module's configuration.
type Settings struct {
	Hostname string   // ours, which nobody else should give at HELO
	Resolver Resolver // required
	// Timeout bounds the look-ups of one check. Zero means DefaultTimeout.
	Timeout time.Duration
	// Exempt are networks whose names are not checked: one's own, and servers that forward mail.
	Exempt []netip.Prefix

	PerAddress, PerNet Rates
	// Unlimited are networks without rates.
	Unlimited []netip.Prefix
}

// DefaultTimeout is 2 s. Even for honest senders the name servers are often slow or down, and their
// answers do not justify a longer wait.
const DefaultTimeout = 2 * time.Second

// margin is the time that a check has beyond the timeout of its look-ups: 1 s, for a busy machine.
const margin = time.Second

// A Module checks connections. It serves all sessions at once.
type Module struct {
	settings Settings
	table    *table // nil: there are no rates
}

var (
	_ filter.SessionChecker   = (*Module)(nil)
	_ filter.SenderChecker    = (*Module)(nil)
	_ filter.Successor        = (*Module)(nil)
	_ filter.RecipientChecker = recipientCounter{}
)

// New makes a module. The settings must be valid.
func New(s Settings) *Module {
	s.Timeout = cmp.Or(s.Timeout, DefaultTimeout)
	m := &Module{settings: s}
	if s.PerAddress != (Rates{}) || s.PerNet != (Rates{}) {
		m.table = newTable()
	}
	return m
}

func (*Module) Name() string { return "connection" }

// Entry returns the module's entry in a chain. Its failures do not hold up mail: otherwise anybody
// could delay mail by disturbing DNS.
func (m *Module) Entry() filter.Entry {
	e := filter.Entry{Module: staged{m}, Deadline: m.settings.Timeout + margin, OnFailure: policy.Open}
	if m.settings.PerAddress[Recipients].Most+m.settings.PerNet[Recipients].Most > 0 {
		e.Module = recipientCounter{staged{m}}
	}
	return e
}

// A staged is a Module that tells the chain at which stages it only counts.
type staged struct{ *Module }

func (m staged) IsPromptAt(at stage.Stage, s *filter.Session, _ *filter.Channel) bool {
	return at >= stage.Mail || m.IsPrompt(s)
}

// Postpone counts a session at once, and returns the look-ups of CheckSession.
func (m staged) Postpone(s *filter.Session, _ *filter.Envelope, ch *filter.Channel) func(context.Context) {
	m.countSession(s, ch)
	return func(ctx context.Context) { m.checkNames(ctx, s, ch) }
}

// A recipientCounter is a Module with a rate for recipients. Modules without one are not called for
// each recipient.
type recipientCounter struct{ staged }

// CheckRecipient counts a recipient.
func (c recipientCounter) CheckRecipient(_ context.Context, s *filter.Session, _ *filter.Envelope, _ filter.Recipient, ch *filter.Channel) {
	c.count(Recipients, s, ch)
}

// Succeed takes over the counts of the old module.
func (m *Module) Succeed(before filter.Module) {
	if b, is := before.(interface{ counts() *table }); is && b.counts() != nil && m.table != nil {
		m.table = b.counts()
	}
}

func (m *Module) counts() *table { return m.table }

// Retire does nothing: nothing runs in the background.
func (*Module) Retire() {}

// CheckSession counts a session and checks the sender's host name, or at HELO the HELO name.
func (m *Module) CheckSession(ctx context.Context, s *filter.Session, ch *filter.Channel) {
	m.countSession(s, ch)
	m.checkNames(ctx, s, ch)
}

func (m *Module) countSession(s *filter.Session, ch *filter.Channel) {
	if s.Helo == "" {
		m.count(Sessions, s, ch)
	}
}

func (m *Module) checkNames(ctx context.Context, s *filter.Session, ch *filter.Channel) {
	if !m.judges(s) {
		return
	}
	ctx, cancel := deadline.After(ctx, m.settings.Timeout)
	defer cancel()
	if s.Helo == "" {
		m.checkHostName(ctx, s.Address(), ch)
	} else {
		m.checkHelo(ctx, s.Helo, s.Address(), ch)
	}
}

// CheckSender counts a message, and publishes a finding if there was no HELO before it.
//
// QUIRK: scripts and devices send MAIL without HELO, and so do programs that send spam.
func (m *Module) CheckSender(_ context.Context, s *filter.Session, _ *filter.Envelope, ch *filter.Channel) {
	m.count(Messages, s, ch)
	if s.Helo == "" && m.judges(s) {
		ch.Publish(Rules.Finding(ruleHeloMissing, ""))
	}
}

// IsPrompt reports whether the module only counts, without looking up names.
func (m *Module) IsPrompt(s *filter.Session) bool { return !m.judges(s) }

// judges reports whether the names of a sender are checked.
func (m *Module) judges(s *filter.Session) bool {
	a := s.Address()
	return a.IsValid() && !filter.Within(m.settings.Exempt, a)
}

// isNotFound reports whether DNS answered that there is no such name or record.
func isNotFound(err error) bool {
	e, is := errors.AsType[*net.DNSError](err)
	return is && e.IsNotFound
}
