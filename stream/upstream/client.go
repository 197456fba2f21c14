package upstream

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/pires/go-proxyproto"

	"sluice/internal/conn"
	"sluice/mail/wire"
	"sluice/policy"
)

// A Client is the SMTP client that sent us the mail. A route may pass its identity on to the
// server. All clients of one network together get only a share of a server's connections.
type Client struct {
	Addr, Local netip.AddrPort
	PTR         string // verified name, or empty
	Helo        string // as claimed: foreign text
	Proto       string // SMTP or ESMTP
	Net         string // key of its network; empty: not counted
	Exempt      bool   // the network has no limit
	PTRUnknown  bool   // the look-up of PTR has failed, or has not ended yet

	holds atomic.Int32 // connections, or waits for one
}

// mustNotWait reports whether c holds a connection besides those being opened. Such a client must
// not wait for another one: two clients that did could wait for each other.
func (c *Client) mustNotWait(opening int32) bool { return c != nil && c.holds.Load() > opening }

// same reports whether servers are told the same about c and d.
func (c *Client) same(d *Client) bool {
	if c == nil || d == nil {
		return c == d
	}
	return c.Addr == d.Addr && c.Local == d.Local && c.PTR == d.PTR && c.PTRUnknown == d.PTRUnknown &&
		c.Helo == d.Helo && c.Proto == d.Proto
}

// hasAddresses reports whether a PROXY header can name c.
func (c *Client) hasAddresses() bool { return c != nil && c.Addr.IsValid() && c.Local.IsValid() }

// heloOr returns the name with which c has greeted, or ours if it has none that can be sent.
func (c *Client) heloOr(ours string) string {
	if _, err := wire.ParseHelo([]byte(c.Helo)); err != nil {
		return ours
	}
	return c.Helo
}

// hostName matches labels of letters, digits and underscores, with hyphens only inside.
var hostName = regexp.MustCompile(`^\w+(?:(?:\.|-+)\w+)*$`)

// chooseName returns the verified name, or "" if Postfix would refuse XCLIENT for it at each
// attempt. The DNS allows more than a host name does, such as a slash, or only digits.
func (c *Client) chooseName() string {
	if !hostName.MatchString(c.PTR) || strings.Trim(c.PTR, "0123456789.") == "" {
		return ""
	}
	return c.PTR
}

const (
	// identityValue is the longest encoded value that we send in XCLIENT and XFORWARD, in octets.
	// Two such values and the rest fit a line of 512 octets.
	identityValue = 200
	// unavailable is the value of an unknown attribute, in XCLIENT and XFORWARD.
	unavailable = "[UNAVAILABLE]"
)

// appendAttribute adds " NAME=value" if the server knows the attribute.
func appendAttribute(b []byte, known []string, name, value string) []byte {
	if !slices.Contains(known, name) {
		return b
	}
	b = append(append(append(b, ' '), name...), '=')
	at := len(b)
	if value != "" {
		b = wire.AppendXtext(b, value)
	}
	if value == "" || len(b)-at > identityValue {
		b = append(b[:at], unavailable...)
	}
	return b
}

// appendTo adds the attributes that XCLIENT and XFORWARD have in common.
func (c *Client) appendTo(b []byte, known []string) []byte {
	b = appendAttribute(b, known, "NAME", c.chooseName())
	addr := c.Addr.Addr().Unmap()
	text := ""
	switch {
	case addr.Is4():
		text = addr.String()
	case addr.Is6():
		text = "IPV6:" + addr.WithZone("").String()
	}
	b = appendAttribute(b, known, "ADDR", text)
	b = appendAttribute(b, known, "PORT", strconv.Itoa(int(c.Addr.Port())))
	b = appendAttribute(b, known, "PROTO", c.Proto)
	return appendAttribute(b, known, "HELO", c.Helo)
}

// appendXForward adds the XFORWARD command if the route asks for it and the server offers
// it, and returns b and how many replies to expect. The command holds for one transaction.
func (u *session) appendXForward(b []byte) ([]byte, int) {
	if u.pool.route.Identity != policy.IdentityXFORWARD || !u.ehlo.Ext.Has(wire.XForward) || u.holder == nil {
		return b, 0
	}
	at := len(b)
	b = append(b, "XFORWARD"...)
	head := len(b)
	b = u.holder.appendTo(b, u.ehlo.XForwardAttrs)
	if len(b) == head {
		return b[:at], 0
	}
	return append(b, "\r\n"...), 1
}

// proxyHeader returns the PROXY header for a connection on behalf of a client. Without a
// client it declares the connection our own.
func proxyHeader(version byte, client *Client, ours *conn.Conn) ([]byte, error) {
	if !client.hasAddresses() {
		return FormatOwnProxyHeader(version, ours.LocalAddr(), ours.RemoteAddr())
	}
	from := netip.AddrPortFrom(client.Addr.Addr().Unmap().WithZone(""), client.Addr.Port())
	to := netip.AddrPortFrom(client.Local.Addr().Unmap().WithZone(""), client.Local.Port())
	return proxyproto.HeaderProxyFromAddrs(version, net.TCPAddrFromAddrPort(from), net.TCPAddrFromAddrPort(to)).Format()
}

// mayServe reports whether the session can carry a client's mail: either the server
// already takes the session for that client's, or it can be told whose it is now. Postfix
// offers XCLIENT only to addresses that it trusts, and judges by the new address
// afterwards: if that is not trusted, the session stays that client's.
func (u *session) mayServe(client *Client) bool {
	switch u.pool.route.Identity {
	case policy.IdentityProxyV1, policy.IdentityProxyV2:
		return u.introduced.same(client)
	case policy.IdentityXCLIENT:
		if u.ehlo.Ext.Has(wire.XClient) {
			return client != nil || u.introduced == nil
		}
		// If it was never offered, the server regards all mail as ours.
		return u.introduced == nil || u.introduced.same(client)
	default:
		return true
	}
}

// reintroduce tells the server of a kept session that another client follows.
func (u *session) reintroduce(ctx context.Context, r *request) error {
	if u.pool.route.Identity == policy.IdentityXCLIENT && u.ehlo.Ext.Has(wire.XClient) && !u.introduced.same(r.client) {
		limited, cancel := context.WithDeadline(ctx, r.deadline)
		defer cancel()
		u.bind(limited)
		if fault := u.introduce(r.settings); fault != nil {
			return fault
		}
	}
	u.bind(ctx)
	return nil
}

// introduce sends XCLIENT if the route asks for it, and AUTH if the route has credentials.
func (u *session) introduce(settings *Settings) *dialError {
	if u.pool.route.Identity == policy.IdentityXCLIENT {
		if fault := u.xclient(settings); fault != nil {
			return fault
		}
	}
	if u.pool.route.Username != "" {
		return u.authenticate(settings)
	}
	return nil
}

// proxy sends the PROXY header, in clear and before everything else.
func (u *session) proxy(settings *Settings) error {
	version := byte(0)
	switch u.pool.route.Identity {
	case policy.IdentityProxyV1:
		version = 1
	case policy.IdentityProxyV2:
		version = 2
	default:
		return nil
	}
	header, err := proxyHeader(version, u.holder, u.c)
	if err != nil {
		return fmt.Errorf("make PROXY header: %w", err)
	}
	if err := u.c.SetDeadline(time.Now().Add(settings.Timeouts.Greeting)); err != nil {
		return err
	}
	u.introduced = u.holder
	_, err = u.c.Write(header)
	return err
}

// xclient sends XCLIENT, which tells the server for which client the session is from now on. The
// server then expects a new EHLO, which xclient sends in the client's name.
func (u *session) xclient(settings *Settings) *dialError {
	if u.holder == nil || !u.ehlo.Ext.Has(wire.XClient) {
		return nil
	}
	line := string(u.holder.appendTo([]byte("XCLIENT"), u.ehlo.XClientAttrs))
	if u.holder.PTRUnknown { // else the server may refuse the client for good, as one without a name
		line = strings.Replace(line, " NAME="+unavailable, " NAME=[TEMPUNAVAIL]", 1)
	}
	if line == "XCLIENT" {
		return nil
	}
	u.introduced = u.holder
	r, fault := u.ask(settings, line)
	if fault != nil {
		return fault
	}
	if r.Code != 220 {
		return refused("XCLIENT", r)
	}
	if fault := u.hello(settings, u.holder.heloOr(u.ehloName(settings))); fault != nil {
		return fault
	}
	u.on(reset)
	return nil
}

// authenticate sends AUTH PLAIN (RFC 4616) or LOGIN, but only to a server whose
// certificate was verified.
func (u *session) authenticate(settings *Settings) *dialError {
	if !u.verified {
		return insecure(errPlainAuth)
	}
	user, password := u.pool.route.Username, u.pool.route.Password
	code := func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }
	var steps []string
	switch mechs := u.ehlo.AuthMechs; {
	case slices.Contains(mechs, "PLAIN"):
		steps = []string{"AUTH PLAIN " + code("\x00"+user+"\x00"+password)}
	case slices.Contains(mechs, "LOGIN"):
		steps = []string{"AUTH LOGIN", code(user), code(password)}
	default:
		return dialFault(dialBanner, wire.ReplyUnreachable, errNoAuth)
	}
	for i, step := range steps {
		r, fault := u.ask(settings, step)
		if fault != nil {
			return fault
		}
		if last := i == len(steps)-1; last && r.Class() != 2 || !last && r.Code != 334 {
			return refused(ourCredentials, r)
		}
	}
	return nil
}

const ourCredentials = "our credentials"

var (
	errNoAuth    = errors.New("server offers neither AUTH PLAIN nor LOGIN")
	errPlainAuth = errors.New("credentials are sent over verified TLS only")
)
