//go:build integration

package stream_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sluice/policy"
	"sluice/stream"
	"sluice/test/smtptest"
)

// peerGuard ends a test in which a real program hangs.
const peerGuard = smtptest.Patience

// A between is a Sluice in front of a real server, with its log and records.
type between struct {
	addr  string
	notes smtptest.Notes
	setup atomic.Pointer[stream.Setup]

	mu      sync.Mutex // guards records
	records []stream.Record

	stop func() // stops it gracefully; called when the test ends, or before
}

// serverAt sets the recipients' server.
func serverAt(addr string) func(*config) {
	return func(c *config) { c.Route.Servers = []policy.Server{{Address: addr}} }
}

// startBetween starts a Sluice in front of server, which gets the mail for y.test in clear text.
func startBetween(t *testing.T, server string, change ...func(*config)) *between {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	c := config{
		Setup:    stream.Setup{Hostname: "mx.test"},
		Listener: stream.Listener{Listener: l},
		Route:    policy.Route{Domains: []string{"y.test"}, TLS: policy.TLSNone},
	}
	for _, f := range change {
		f(&c)
	}
	b := &between{addr: l.Addr().String()}
	b.route(t, c, server)
	s := &stream.Server{
		Setup:  b.setup.Load,
		Record: b.record,
		Notes:  &b.notes,
		Log:    slog.New(slog.DiscardHandler),
	}
	served := make(chan error, 1)
	go serve(s, &c.Listener, served)
	b.stop = sync.OnceFunc(func() {
		ctx, cancel := context.WithTimeout(context.Background(), peerGuard)
		defer cancel()
		if err := s.Shutdown(ctx); err != nil {
			t.Errorf("shutdown: %v", err)
		}
		if err := <-served; err != nil {
			t.Errorf("serve: %v", err)
		}
	})
	t.Cleanup(b.stop)
	return b
}

// route puts c in force, with server behind it.
func (b *between) route(t *testing.T, c config, server string) {
	t.Helper()
	c.Route.Servers = []policy.Server{{Address: server, Weight: 1, MaxConnections: 50}}
	snapshot, err := policy.New(policy.Settings{Routes: []policy.Route{c.Route}})
	if err != nil {
		t.Fatal(err)
	}
	c.Setup.Policy = snapshot
	b.setup.Store(c.Setup.WithDefaults())
}

func (b *between) record(r *stream.Record) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.records = append(b.records, *r)
}

// delivered stops the Sluice and returns the records of delivered messages.
func (b *between) delivered() []stream.Record {
	b.stop()
	b.mu.Lock()
	defer b.mu.Unlock()
	var found []stream.Record
	for _, r := range b.records {
		if r.Verdict == stream.Delivered {
			found = append(found, r)
		}
	}
	return found
}

// A client sends exactly what a test says.
type client struct {
	t testing.TB
	net.Conn
	in *bufio.Reader
}

// dial connects from a loopback address and reads the greeting.
func dial(t testing.TB, addr, from string) *client {
	t.Helper()
	d := net.Dialer{LocalAddr: net.TCPAddrFromAddrPort(netip.AddrPortFrom(netip.MustParseAddr(from), 0))}
	conn, err := d.DialContext(t.Context(), "tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	conn.SetDeadline(time.Now().Add(peerGuard))
	c := &client{t: t, Conn: conn, in: bufio.NewReader(conn)}
	c.want("220")
	return c
}

// reply reads one reply with all its lines.
func (c *client) reply() (string, error) {
	var all strings.Builder
	for {
		line, err := c.in.ReadString('\n')
		all.WriteString(line)
		if err != nil || len(line) < 4 || line[3] != '-' {
			return all.String(), err
		}
	}
}

// want reads a reply, which must begin with prefix, and returns it.
func (c *client) want(prefix string) string {
	c.t.Helper()
	reply, err := c.reply()
	if err != nil || !strings.HasPrefix(reply, prefix) {
		c.t.Fatalf("got reply %q, %v, want %s", reply, err, prefix)
	}
	return reply
}

// say sends a command, and expects a reply that begins with prefix.
func (c *client) say(command, prefix string) string {
	c.t.Helper()
	if _, err := io.WriteString(c, command+"\r\n"); err != nil {
		c.t.Fatal(err)
	}
	return c.want(prefix)
}

// envelope begins a transaction to b@y.test.
func (c *client) envelope(parameters string) {
	c.t.Helper()
	c.say("EHLO client.test", "250")
	c.say("MAIL FROM:<a@x.test>"+parameters, "250")
	c.say("RCPT TO:<b@y.test>", "250")
}

// data sends a message with DATA and returns the reply to the end of data.
func (c *client) data(message string) string {
	c.t.Helper()
	c.say("DATA", "354")
	stuffed := strings.ReplaceAll("\r\n"+message, "\r\n.", "\r\n..")[2:]
	if _, err := io.WriteString(c, stuffed+".\r\n"); err != nil {
		c.t.Fatal(err)
	}
	return c.want("")
}

// chunks sends a message with BDAT in pieces and returns the last reply.
func (c *client) chunks(message string, size int) string {
	c.t.Helper()
	for len(message) > size {
		fmt.Fprintf(c, "BDAT %d\r\n%s", size, message[:size])
		c.want("250")
		message = message[size:]
	}
	fmt.Fprintf(c, "BDAT %d LAST\r\n%s", len(message), message)
	return c.want("")
}

// tlsFor returns a listener's TLS function for one certificate.
func tlsFor(certificate tls.Certificate) func() *tls.Config {
	return func() *tls.Config { return &tls.Config{Certificates: []tls.Certificate{certificate}} }
}
