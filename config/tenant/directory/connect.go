package directory

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-ldap/ldap/v3"
)

const (
	// dialTime is how long one address of a server may take to accept a connection: 5 s.
	dialTime = 5 * time.Second
	// answerTime is how long a server may take for the handshake, the bind, or one page: 30 s.
	answerTime = 30 * time.Second
	// readTime is how long a whole reading may take: 2 minutes.
	readTime = 2 * time.Minute
	// maxAnswer is the size of the largest page: 32 MiB, or 400,000 members of groups.
	maxAnswer = 32 << 20
	// maxReading is the size of all pages together: 256 MiB.
	maxReading = 256 << 20
)

var (
	errSilent  = errors.New("no answer within 30 s")
	errSlow    = errors.New("the sync takes more than 2 minutes")
	errClosed  = errors.New("the server has closed the connection")
	errHuge    = errors.New("the server sends more than 32 MiB for a page, or 256 MiB in all")
	errGarbled = errors.New("the answer is cut off, or is not LDAP")
)

// A Dialer opens a TCP connection to host:port.
type Dialer func(ctx context.Context, address string) (net.Conn, error)

// DialBy returns a Dialer that finds hosts by lookup, and tries their addresses in turn: the name of
// an Active Directory domain has those of all its controllers.
func DialBy(lookup func(ctx context.Context, host string) ([]netip.Addr, error)) Dialer {
	return func(ctx context.Context, address string) (c net.Conn, err error) {
		host, port, _ := net.SplitHostPort(address)
		ip, notIP := netip.ParseAddr(host)
		all := []netip.Addr{ip}
		if notIP != nil {
			if all, err = lookup(ctx, host); err != nil {
				return nil, err
			}
		}
		err = errors.New("the name has no address")
		for _, ip := range all {
			if c, err = (&net.Dialer{Timeout: dialTime}).DialContext(ctx, "tcp", net.JoinHostPort(ip.String(), port)); err == nil {
				break
			}
		}
		return c, err
	}
}

// A meter is a connection that fails if the server sends too much. It keeps the first error, of which
// the library passes on only a text.
type meter struct {
	net.Conn
	answer, total atomic.Int64
	err           atomic.Pointer[error]
}

func (m *meter) Read(p []byte) (int, error) {
	n, err := m.Conn.Read(p)
	if m.total.Add(int64(n)) > maxReading || m.answer.Add(int64(n)) > maxAnswer {
		n, err = 0, errHuge
	}
	if err != nil {
		m.keep(err)
	}
	return n, err
}

func (m *meter) Write(p []byte) (int, error) {
	n, err := m.Conn.Write(p)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		m.keep(err)
	}
	return n, err
}

func (m *meter) keep(err error) {
	if !errors.Is(err, net.ErrClosed) && !errors.Is(err, io.ErrClosedPipe) { // else we have closed it
		m.err.CompareAndSwap(nil, &err)
	}
}

// expectAnswer begins the limits of one answer.
func (m *meter) expectAnswer() {
	m.answer.Store(0)
	_ = m.SetDeadline(time.Now().Add(answerTime)) // if it is closed, the request fails
}

// A session is a connection after the bind.
type session struct {
	*Source
	ctx   context.Context
	meter *meter
	ldap  *ldap.Conn // nil before the handshake of ldaps
	stop  func() bool
}

// open connects and signs in. The connection ends with ctx, or by close.
func (s *Source) open(ctx context.Context, dial Dialer) (*session, error) {
	address, implicit, _ := s.server()
	raw, err := dial(ctx, address)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", address, err)
	}
	c := &session{Source: s, ctx: ctx, meter: &meter{Conn: raw}, stop: context.AfterFunc(ctx, func() { raw.Close() })}
	if err = c.startTLS(address, implicit); err != nil {
		err = fmt.Errorf("start TLS with %s: %w", address, explainCertificate(err))
	} else if s.Bind != "" {
		c.meter.expectAnswer()
		if err = c.ldap.Bind(s.Bind, s.Password); err != nil {
			err = fmt.Errorf("bind: %w", c.explain(err))
		}
	}
	if err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

func (c *session) startTLS(address string, implicit bool) error {
	host, _, _ := net.SplitHostPort(address)
	settings := &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12}
	if c.CA != "" {
		settings.RootCAs = x509.NewCertPool()
		settings.RootCAs.AppendCertsFromPEM([]byte(c.CA))
	}
	c.meter.expectAnswer()
	if !implicit {
		c.ldap = ldap.NewConn(c.meter, false)
		c.ldap.Start()
		err := c.ldap.StartTLS(settings)
		if e, ok := errors.AsType[*ldap.Error](err); ok && e.ResultCode == ldap.ErrorNetwork && c.failure() == nil {
			return e.Err // of the handshake
		} else if err != nil {
			return c.explain(err)
		}
		return nil
	}
	secured := tls.Client(c.meter, settings)
	if err := secured.Handshake(); err != nil {
		if c.failure() != nil {
			return c.failure()
		}
		return err
	}
	c.ldap = ldap.NewConn(secured, true)
	c.ldap.Start()
	return nil
}

// explainCertificate says what to do about a certificate without alternative names, such as the one that Samba
// makes for itself. After STARTTLS the library passes on only the text of the error.
func explainCertificate(err error) error {
	if text := err.Error(); strings.Contains(text, "legacy Common Name") || strings.Contains(text, "not valid for any names") {
		return errors.New("the server's certificate has no alternative names (subjectAltName), and a name in its subject does not count: give the server one that has the name in url")
	}
	return err
}

func (c *session) close() {
	c.stop()
	c.meter.Close()
	if c.ldap != nil {
		c.ldap.Close()
	}
}

// failure returns what has happened to the connection, or nil.
func (c *session) failure() error {
	switch err := c.meter.err.Load(); {
	case c.ctx.Err() != nil:
		return context.Cause(c.ctx)
	case err == nil:
		return nil
	case errors.Is(*err, os.ErrDeadlineExceeded):
		return errSilent
	case *err == errHuge:
		return errHuge
	}
	return errClosed
}

// hints say what to do about the results that people meet.
var hints = map[uint16]string{
	ldap.LDAPResultOperationsError:              "the server may need bind and password",
	ldap.LDAPResultProtocolError:                "the server may not offer STARTTLS",
	ldap.LDAPResultSizeLimitExceeded:            "let the account read all entries in pages of 500",
	ldap.LDAPResultAdminLimitExceeded:           "let the account read all entries in pages of 500",
	ldap.LDAPResultReferral:                     "base is on another server, and referrals are not followed",
	ldap.LDAPResultNoSuchObject:                 "base does not exist, or the account may not read it",
	ldap.LDAPResultInvalidCredentials:           "check bind and password",
	ldap.LDAPResultInappropriateAuthentication:  "the server needs bind and password",
	ldap.LDAPResultUnavailableCriticalExtension: "the server cannot answer in pages",
}

// explain returns an error of the library without the server's own words, which may name people.
func (c *session) explain(err error) error {
	if e, ok := errors.AsType[*ldap.Error](err); ok && e.ResultCode < ldap.ErrorNetwork {
		text := fmt.Sprintf("the server answers %q (%d)", ldap.LDAPResultCodeMap[e.ResultCode], e.ResultCode)
		if hint := hints[e.ResultCode]; hint != "" {
			text += ": " + hint
		}
		return errors.New(text)
	}
	if err := c.failure(); err != nil {
		return err
	}
	return errGarbled
}
