package policy

import (
	"crypto/tls"
	"crypto/x509"
	"net/netip"
	"strings"
	"time"
)

// A Route says which servers take the mail of some recipient domains, and how to reach them.
// It must not change once it is in a Snapshot.
type Route struct {
	Name     string   // stable, for logs and metrics: the first domain, or as configured
	Tenant   string   // owner; server sessions are never shared across tenants
	Domains  []string // "y.test" exact, ".y.test" subdomains, "*" any; none: only a target of rules
	Servers  []Server // empty when MX is set
	MX       bool     // servers come from the recipient domain's MX records
	Protocol Protocol
	TLS      TLSMode
	TLSName  string         // name the certificate must carry; empty: the server's host name
	Roots    *x509.CertPool // nil: the system's
	Pins     [][32]byte     // SHA-256 of the SubjectPublicKeyInfo, for TLSPin
	// ClientCert is our certificate for servers that ask for one; nil: none.
	ClientCert *tls.Certificate
	Identity   Identity
	Username   string // SASL to the server, only over TLS; empty: none
	Password   string
	// ImplicitTLS starts TLS before the greeting, as RFC 8314 section 3.3 does for submission.
	// TLS says how the certificate is checked.
	ImplicitTLS bool
	// SourceAddress is the local address connections leave from; invalid: any.
	SourceAddress netip.Addr
	EHLOName      string // empty: the installation's host name
	MaxMessage    int64  // octets; 0: the installation's limit
	// MaxConnections is Server.MaxConnections for each host that MX finds.
	MaxConnections int

	// Typed has the addresses of the servers that people typed into the console, and that the
	// configuration file does not name for this route. They get neither Password nor ClientCert.
	Typed []string
	// PublicOnly has those of Typed that no operator chose. They are dialled only at IP addresses
	// that IsPublic accepts.
	PublicOnly []string

	// Recipient gets all mail that rules send here, instead of the message's own recipients:
	// the mailbox of a quarantine. Zero: none. Only for a route without Domains.
	Recipient Mailbox

	Soft    bool   // our 5xx is a 4xx for this mail
	Shadow  bool   // no finding changes anything for this mail
	Contact string // instead of Settings.Contact

	Spool *Spool // nil: while the servers are down, mail stays with its senders

	// Template is the name of the route of which this is a copy for provisioned domains, or "".
	Template string
}

// A Spool says when mail is taken although the servers of its route are down, and what happens if it fails later.
type Spool struct {
	After  time.Duration // for which all servers must have been unreachable
	Keep   time.Duration // for which a message waits
	Bounce string        // the route for notices to senders; empty: the relay routes, if any
}

// Largest returns the size limit for messages on the route, in octets: the smaller of the
// installation's limit and the route's. rt can be nil or without a limit of its own.
func (rt *Route) Largest(installation int64) int64 {
	if rt == nil || rt.MaxMessage == 0 {
		return installation
	}
	return min(installation, rt.MaxMessage)
}

// Named returns the route's server with this address, and whether there is one. rt can be nil.
func (rt *Route) Named(address string) (Server, bool) {
	if rt != nil {
		for _, s := range rt.Servers {
			if strings.EqualFold(s.Address, address) {
				return s, true
			}
		}
	}
	return Server{}, false
}

// A Server is one host of a Route.
type Server struct {
	Address        string // host:port
	Priority       int    // lower is tried first
	Weight         int    // share inside one priority, at least 1; 0 in Settings: 1
	MaxConnections int    // cap of simultaneous connections, at least 1; 0 in Settings: DefaultMaxConnections
}

// DefaultMaxConnections is the default of Server.MaxConnections: 50, as many as Postfix accepts
// from one client by default.
const DefaultMaxConnections = 50

// Protocol is what a route's servers speak.
type Protocol uint8

const (
	SMTP Protocol = iota
	LMTP
)

// TLSMode is what a route demands of its servers (docs/reference/protocol.md#starttls).
type TLSMode uint8

const (
	TLSVerify TLSMode = iota // STARTTLS with a verified certificate, or no delivery
	TLSNone                  // clear text
	TLSMay                   // STARTTLS if it works, else clear text
	TLSPin                   // STARTTLS with a certificate whose key is in Pins
	TLSDANE                  // STARTTLS as the domain's TLSA records say
	TLSAuto                  // for outgoing mail: DANE if the host has it, else MTA-STS, else TLSMay
)

// Identity is the way in which a server learns the client's address.
type Identity uint8

const (
	IdentityNone Identity = iota
	IdentityXCLIENT
	IdentityXFORWARD
	IdentityProxyV1
	IdentityProxyV2
)
