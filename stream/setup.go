package stream

import (
	"cmp"
	"net/netip"
	"time"

	"sluice/filter"
	"sluice/policy"
	"sluice/stream/upstream"
)

// A Setup has all settings that a reload replaces. It does not change, and a transaction keeps the
// one it began with. WithDefaults fills in durations, sizes and counts that are zero.
type Setup struct {
	Hostname string // for the greeting, EHLO and the Received field; required
	ID       string // hash of the configuration, for the log

	Policy *policy.Snapshot // required
	Chain  *filter.Chain    // nil: no modules
	Local  *Local           // takes the mail of some recipients in this process; nil: of none

	Relay Relay // for outgoing mail

	// Destinations has, by the name of a route, what takes that route's mail in place of servers.
	Destinations map[string]func(*Parcel) Destination
	// Wrap returns what stands in for the recipients' own server: server itself, or a Destination
	// that uses it. One that confirms a message which the server does not have yet replies with
	// wire.ReplySpooled. Nil: nothing does.
	Wrap func(p *Parcel, server Destination) Destination

	// Lookahead is the number of octets of a message that are held back, so that it can be judged
	// before the server gets any of it. Negative: only the header.
	Lookahead     int64
	BareNewline   BareNewline
	ReceivedFor   bool // name the recipient in Received if there is only one
	KeepSubjects  bool // the Record of every message has its Subject
	AuthresForged AuthresForged
	RefusalURL    string        // page that explains a refusal, to which the message's id is added; empty: none
	BannerDelay   time.Duration // wait before the greeting, unless the installation is in shadow mode; 0: none
	Tarpit        time.Duration // delay of refusals by policy (delay.go); 0: none

	// ServerAliases has the aliases that the recipients' servers follow themselves, which are not rewritten. Nil: none.
	ServerAliases *policy.Snapshot

	Limits   Limits
	Timeouts Timeouts
	// Servers are the settings for recipients' servers. WithDefaults also copies into
	// them the settings above that they need.
	Servers  upstream.Settings
	Shutdown Shutdown

	outward *policy.Route // of all recipients of outgoing mail (outgoing.go); set by WithDefaults
}

// BareNewline says what happens to a message with a CR or LF that is not part of a CRLF
// (RFC 5321 section 2.3.8).
type BareNewline uint8

const (
	RejectBareNewline    BareNewline = iota // 550 5.5.2 after the true end of data
	NormaliseBareNewline                    // LF and the CRs before it become CRLF, other CRs a space
)

// AuthresForged says what happens to an Authentication-Results field that a sender wrote in our
// name (RFC 8601 section 5).
type AuthresForged uint8

const (
	KeepAuthres   AuthresForged = iota // it stays, and ours goes above it
	RejectAuthres                      // 550 5.7.1
	RemoveAuthres                      // removed, which changes the message
)

// Limits bound what senders may use.
type Limits struct {
	MaxMessage         int64          // octets of one message; default 50 MiB
	Memory             int64          // octets of all windows together; default 1 GiB
	Sessions           int            // default 20000
	SessionsPerAddress int            // default 50; an IPv6 /64 counts as one address
	Exempt             []netip.Prefix // no per-address limits; nil: loopback
	Recipients         int            // RCPTs of one transaction; default 100
	Errors             int            // refused commands before 421; default 10
	Unknown            int            // unknown recipients before 421, since the last delivery; default 20
	IdleCommands       int            // NOOP, RSET, VRFY, HELP and EHLO before 421, without a message between them; default 100
	DataRate           int            // octets a second that a sender must reach; default 512
}

// Timeouts bound every wait for a sender, and for the modules. Each comment ends with the default.
type Timeouts struct {
	SenderTLS     time.Duration // handshake; 30 s
	SenderCommand time.Duration // next command; 300 s
	SenderData    time.Duration // any octet of data; 180 s
	SenderMessage time.Duration // a whole message; 60 min
	Scan          time.Duration // modules after the terminator; 30 s
}

// Shutdown has the time limits for stopping the server.
type Shutdown struct {
	Delay  time.Duration // how long connections are still accepted; default 0
	Grace  time.Duration // how long transactions may go on; default 30 s
	Commit time.Duration // added to Grace if a server has the end of data; default 25 s
}

// loopback is the default of Limits.Exempt.
var loopback = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("::1/128")}

// Defaults returns a Setup with all limits and time-outs at their defaults, which are also those
// of the configuration file.
func Defaults() Setup {
	return Setup{
		Lookahead: 256 << 10, // most mail is judged whole
		Limits: Limits{
			MaxMessage: 50 << 20, Memory: 1 << 30,
			Sessions: 20000, SessionsPerAddress: 50, Exempt: loopback,
			Recipients: 100, Errors: 10, Unknown: 20, IdleCommands: 100,
			DataRate: 512,
		},
		Timeouts: Timeouts{
			SenderTLS: 30 * time.Second, SenderCommand: 300 * time.Second,
			SenderData: 180 * time.Second, SenderMessage: time.Hour, Scan: 30 * time.Second,
		},
		Servers:  upstream.Defaults,
		Shutdown: Shutdown{Grace: 30 * time.Second, Commit: 25 * time.Second},
	}
}

// WithDefaults returns a copy of s in which fields that are zero have their defaults.
func (s Setup) WithDefaults() *Setup {
	d := Defaults()
	s.Lookahead = cmp.Or(s.Lookahead, d.Lookahead)
	upstream.FillZero(&s.Limits, d.Limits)
	upstream.FillZero(&s.Timeouts, d.Timeouts)
	upstream.FillZero(&s.Shutdown, d.Shutdown)
	s.outward = &policy.Route{Name: policy.OutgoingRoute, MaxMessage: s.Limits.largestOutgoing()}
	s.Servers = s.Servers.WithDefaults()
	s.Servers.Hostname, s.Servers.MaxMessage = s.Hostname, s.Limits.MaxMessage
	s.Servers.RejectBareNewline = s.BareNewline == RejectBareNewline
	if s.Policy != nil {
		s.Servers.Routes = s.Policy.Routes()
	}
	return &s
}
