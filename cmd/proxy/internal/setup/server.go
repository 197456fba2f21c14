package setup

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"net"
	"net/netip"
	"net/smtp"
	"strconv"
	"time"

	"sluice/dns"
)

// A server is the mail server behind Sluice, with the route's settings for it.
type server struct {
	Address string
	TLS     string // empty: it offers no STARTTLS
	Pin     string
	XClient bool
	Size    int64 // 0: it names no limit
}

// probeWait is how long one address of a server may take for the whole probe: 15 s, which outlasts usual delays of the greeting.
const probeWait = 15 * time.Second

// probeServer connects to a server to learn which settings a route to it needs.
func probeServer(ctx context.Context, resolver *dns.Resolver, address, hostname string) (s server, err error) {
	host, port, _ := net.SplitHostPort(address)
	ip, err := netip.ParseAddr(host)
	addresses := []netip.Addr{ip}
	if err != nil {
		addresses, err = resolver.LookupServer(ctx, host)
	}
	for _, ip := range addresses {
		s = server{Address: address}
		if err = s.greet(ctx, ip, port, hostname); err == nil {
			break
		}
	}
	return s, err
}

func (s *server) greet(ctx context.Context, ip netip.Addr, port, hostname string) error {
	ctx, cancel := context.WithTimeout(ctx, probeWait)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(ip.String(), port))
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })()
	host, _, _ := net.SplitHostPort(s.Address)
	c, err := smtp.NewClient(conn, host)
	if err == nil {
		err = c.Hello(hostname)
	}
	if err != nil {
		return fmt.Errorf("no greeting: %q", err.Error())
	}
	if offered, _ := c.Extension("STARTTLS"); host == "localhost" || net.ParseIP(host).IsLoopback() {
		s.TLS = "none"
	} else if offered {
		// The certificate is looked at below: one that nobody has signed is pinned.
		if err := c.StartTLS(&tls.Config{ServerName: host, InsecureSkipVerify: true}); err != nil {
			return fmt.Errorf("STARTTLS fails: %q", err.Error())
		}
		state, _ := c.TLSConnectionState()
		s.chooseTLS(host, state.PeerCertificates)
	}
	s.XClient, _ = c.Extension("XCLIENT")
	_, size := c.Extension("SIZE")
	s.Size, _ = strconv.ParseInt(size, 10, 64)
	_ = c.Quit() // all is known
	return nil
}

func (s *server) chooseTLS(host string, chain []*x509.Certificate) {
	between := x509.NewCertPool()
	for _, c := range chain[1:] {
		between.AddCert(c)
	}
	s.TLS = "verify"
	if _, err := chain[0].Verify(x509.VerifyOptions{DNSName: host, Intermediates: between}); err != nil {
		sum := sha256.Sum256(chain[0].RawSubjectPublicKeyInfo)
		s.TLS, s.Pin = "pin", hex.EncodeToString(sum[:])
	}
}
