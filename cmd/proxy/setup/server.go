package setup

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/smtp"
	"net/textproto"
	"strconv"
	"strings"
	"time"

	"sluice/internal/manual"
	"sluice/mail/dns"
	"sluice/stream/upstream"
)

// A server is the mail server behind Sluice, with the route's settings for it.
type server struct {
	Address  string
	TLS      string // empty: it offers no STARTTLS
	TLSName  string // of its certificate, if that is not the one in Address
	Pin      string
	Identity string // as the route's key
	Size     int64  // 0: it names no limit

	Source      string // the route's source_address, or ""
	Connections int    // its max_connections; 0: the default

	isExim        bool // and on this host
	offersXClient bool
	fault         string // what is wrong with a CA's certificate, and the remedy
}

// isMicrosoft reports whether the server is Microsoft 365, which takes mail with a changed subject for forged.
func (s *server) isMicrosoft() bool { return s.provider() == upstream.Microsoft }

func (s *server) provider() upstream.Provider { return upstream.FindProvider(s.Address, s.TLSName) }

// admissions say how a server is made to accept mail from Sluice.
var admissions = map[upstream.Provider]string{
	upstream.NoProvider: "Let the server accept this domain's mail from this host.",
	upstream.Microsoft:  "Microsoft needs a connector with this host's IPv4 address before the MX moves: see " + manual.Folder + "/mail-servers/microsoft-365.md.",
	upstream.Google:     "Google needs this host's addresses as its inbound gateway before the MX moves: see " + manual.Folder + "/mail-servers/google-workspace.md.",
}

// admission returns what the server's provider needs before it gets mail from Sluice, or "" if it has no provider.
func (s *server) admission() string {
	if s.provider() == upstream.NoProvider {
		return ""
	}
	return admissions[s.provider()]
}

// probeWait is how long one address of a server may take for the whole probe: 15 s, which outlasts usual delays of the greeting.
const probeWait = 15 * time.Second

// errSilent means that a server may wait for a PROXY header: it has said nothing, or given up with 421 4.3.x, as Postfix does.
// Exim greets, and then refuses each command with 503.
var errSilent = errors.New("no greeting")

// probeServer connects to a server to learn which settings a route to it needs. An empty identity is found out, too.
func probeServer(ctx context.Context, resolver *dns.Resolver, roots *x509.CertPool, address, hostname, identity string) (s server, err error) {
	host, port, _ := net.SplitHostPort(address)
	ip, err := netip.ParseAddr(host)
	addresses := []netip.Addr{ip}
	if err != nil {
		addresses, err = resolver.LookupServer(ctx, host)
	}
	if failure, is := errors.AsType[*net.DNSError](err); is { // its own text lacks the name
		return s, fmt.Errorf("look up %s: %s", host, failure.Err)
	}
	for _, ip := range addresses {
		s = server{Address: address, Identity: identity}
		err = s.greet(ctx, roots, ip, port, hostname)
		if errors.Is(err, errSilent) && identity == "" {
			if proxied := (server{Address: address, Identity: proxyV2}); proxied.greet(ctx, roots, ip, port, hostname) == nil {
				return proxied, nil
			}
		}
		if err == nil {
			break
		}
	}
	if s.offersXClient {
		s.Identity = cmp.Or(s.Identity, xclient)
	}
	s.Identity = cmp.Or(s.Identity, noIdentity)
	return s, err
}

var proxyVersions = map[string]byte{proxyV1: 1, proxyV2: 2}

func (s *server) needsHeader() bool { return proxyVersions[s.Identity] != 0 }

func (s *server) greet(ctx context.Context, roots *x509.CertPool, ip netip.Addr, port, hostname string) error {
	ctx, cancel := context.WithTimeout(ctx, probeWait)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(ip.String(), port))
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })()
	host, _, _ := net.SplitHostPort(s.Address)
	if s.needsHeader() {
		header, err := upstream.FormatOwnProxyHeader(proxyVersions[s.Identity], conn.LocalAddr(), conn.RemoteAddr())
		if err == nil {
			_, err = conn.Write(header)
		}
		if err != nil {
			return err
		}
	}
	c, err := smtp.NewClient(conn, host)
	if reply, hasReplied := errors.AsType[*textproto.Error](err); err != nil && (!hasReplied || reply.Code == 421 && strings.HasPrefix(reply.Msg, "4.3.")) {
		return fmt.Errorf("%w: %q", errSilent, err.Error())
	}
	if err == nil {
		err = c.Hello(hostname)
	}
	if reply, hasReplied := errors.AsType[*textproto.Error](err); hasReplied && reply.Code == 503 {
		return fmt.Errorf("%w: %q", errSilent, err.Error())
	}
	if err != nil {
		return fmt.Errorf("no greeting: %q", err.Error())
	}
	if offered, _ := c.Extension("STARTTLS"); isLoopback(host) {
		s.TLS = "none"
	} else if offered {
		// The certificate is looked at below: one that nobody has signed is pinned.
		if err := c.StartTLS(&tls.Config{ServerName: host, InsecureSkipVerify: true}); err != nil {
			return fmt.Errorf("STARTTLS fails: %q", err.Error())
		}
		state, _ := c.TLSConnectionState()
		s.chooseTLS(host, state.PeerCertificates, roots, time.Now())
	}
	s.offersXClient, _ = c.Extension("XCLIENT")
	_, size := c.Extension("SIZE")
	s.Size, _ = strconv.ParseInt(size, 10, 64)
	_ = c.Quit() // all is known
	return nil
}

func isLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

// chooseTLS pins only a key that no known CA has signed: a CA's certificate is renewed, often with a new key.
func (s *server) chooseTLS(host string, chain []*x509.Certificate, trusted *x509.CertPool, now time.Time) {
	leaf, o := chain[0], x509.VerifyOptions{Roots: trusted, Intermediates: x509.NewCertPool(), CurrentTime: now}
	for _, c := range chain[1:] {
		o.Intermediates.AddCert(c)
	}
	if now.After(leaf.NotAfter) {
		o.CurrentTime = leaf.NotAfter
	}
	_, err := leaf.Verify(o)
	s.TLS = "verify"
	switch {
	case err != nil && !upstream.IsFromPublicCA(leaf):
		sum := sha256.Sum256(leaf.RawSubjectPublicKeyInfo)
		s.TLS, s.Pin = "pin", hex.EncodeToString(sum[:])
	case now.After(leaf.NotAfter):
		s.fault = "expired on " + leaf.NotAfter.Format(time.DateOnly) + ". Renew it"
	case err != nil:
		s.fault = fmt.Sprintf("is from a public CA, but cannot be verified (%q). Check that ca-certificates is installed here. Then %s", err.Error(), manual.Locate(upstream.DescribeRootRemedy(chain)))
	case leaf.VerifyHostname(host) != nil:
		s.TLSName = chooseName(leaf)
		if s.TLSName == "" {
			s.fault = "has no host name. Get one with a name, or give --server an address that it has"
		}
	}
}

// chooseName returns a name for which a certificate is valid, or "".
func chooseName(c *x509.Certificate) string {
	for _, wildcard := range []string{"*", "mail"} { // first the names that need none
		for _, name := range c.DNSNames {
			if name, err := parseDomain(strings.Replace(name, "*", wildcard, 1)); err == nil {
				return name
			}
		}
	}
	return ""
}
