package main

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Stages at which an attempt can end. stageEnd is the reply to the end of data, or the lack
// of one after the end of data was sent.
const (
	stageConnect  = "connect"
	stageGreeting = "greeting"
	stageTLS      = "tls"
	stageEhlo     = "ehlo"
	stageMail     = "mail"
	stageRcpt     = "rcpt"
	stageData     = "data"
	stageBody     = "body" // the connection failed during the message
	stageEnd      = "end"
)

// replyWait is how long a client waits for a reply: 120 s, more than any proxy in the tests
// takes for a commit.
const replyWait = 120 * time.Second

// A dialer opens sessions.
type dialer struct {
	address  string
	header   string        // PROXY header, sent first; empty: none
	helo     string        // empty: generator.test
	tls      *tls.Config   // nil: no TLS
	implicit bool          // TLS before the greeting instead of STARTTLS
	lag      time.Duration // before each write
	quickACK bool          // delay no ACK
}

// A laggingConn is the connection of a slow sender.
type laggingConn struct {
	net.Conn
	lag time.Duration
}

func (c laggingConn) Write(p []byte) (int, error) {
	time.Sleep(c.lag)
	return c.Conn.Write(p)
}

// An ackingConn delays no ACK. Postfix writes its TLS session ticket and then its reply to EHLO, and by Nagle's algorithm
// holds the second until the first has its ACK. That wait of 40 ms is no work of the server's.
type ackingConn struct{ *net.TCPConn }

func (c ackingConn) Write(p []byte) (int, error) {
	n, err := c.TCPConn.Write(p)
	if raw, closed := c.SyscallConn(); closed == nil { // each write turns the option off
		raw.Control(func(fd uintptr) { syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_QUICKACK, 1) }) //nolint:errcheck // the next read fails as well
	}
	return n, err
}

// A client is one SMTP session. It is not safe for concurrent use.
type client struct {
	conn net.Conn
	r    *bufio.Reader
	helo string

	pipelining, chunking, starttls bool // offered by the server
	resumed                        bool // whether the TLS session was resumed
}

// A stageError is the stage at which a session failed, with the reply or the error.
type stageError struct {
	stage string
	code  int // 0: no reply
	text  string
	err   error
}

func (e *stageError) Error() string {
	if e.err != nil {
		return e.stage + ": " + e.err.Error()
	}
	return fmt.Sprintf("%s: %d %s", e.stage, e.code, e.text)
}

func (e *stageError) Unwrap() error { return e.err }

// dial opens a session and sends EHLO. Its errors are of type *stageError.
func (d *dialer) dial(ctx context.Context) (*client, error) {
	var nd net.Dialer
	conn, err := nd.DialContext(ctx, "tcp", d.address)
	if err != nil {
		return nil, &stageError{stage: stageConnect, err: err}
	}
	defer context.AfterFunc(interruption, func() { conn.Close() })()
	c := &client{helo: d.helo}
	switch {
	case d.lag > 0:
		c.setConn(laggingConn{conn, d.lag})
	case d.quickACK:
		c.setConn(ackingConn{conn.(*net.TCPConn)})
	default:
		c.setConn(conn)
	}
	if _, err = io.WriteString(conn, d.header); err == nil {
		err = c.open(ctx, d)
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return c, nil
}

// clientBuffer is enough for a few replies, since thousands of clients may be open at once: 1 KiB.
const clientBuffer = 1 << 10

func (c *client) setConn(conn net.Conn) {
	c.conn = conn
	c.r = bufio.NewReaderSize(conn, clientBuffer)
}

// open reads the greeting, sends EHLO, and starts TLS if d has it.
func (c *client) open(ctx context.Context, d *dialer) error {
	if d.tls != nil && d.implicit {
		if err := c.handshake(ctx, d.tls); err != nil {
			return err
		}
	}
	if err := c.expect(stageGreeting, 220); err != nil {
		return err
	}
	if err := c.ehlo(); err != nil {
		return err
	}
	if d.tls == nil || d.implicit {
		return nil
	}
	if !c.starttls {
		return &stageError{stage: stageTLS, err: errors.New("STARTTLS is not offered")}
	}
	if err := c.command(stageTLS, 220, "STARTTLS"); err != nil {
		return err
	}
	if err := c.handshake(ctx, d.tls); err != nil {
		return err
	}
	return c.ehlo()
}

func (c *client) handshake(ctx context.Context, config *tls.Config) error {
	conn := tls.Client(c.conn, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		return &stageError{stage: stageTLS, err: err}
	}
	c.resumed = conn.ConnectionState().DidResume
	c.setConn(conn)
	return nil
}

// ehlo sends EHLO and records the extensions that the server offers.
func (c *client) ehlo() error {
	if _, err := io.WriteString(c.conn, "EHLO "+cmp.Or(c.helo, "generator.test")+"\r\n"); err != nil {
		return &stageError{stage: stageEhlo, err: err}
	}
	code, text, err := c.reply()
	if err != nil || code != 250 {
		return &stageError{stage: stageEhlo, code: code, text: text, err: err}
	}
	c.pipelining, c.chunking, c.starttls = false, false, false
	for line := range strings.SplitSeq(text, "\n") {
		word, _, _ := strings.Cut(line, " ")
		switch strings.ToUpper(word) {
		case "PIPELINING":
			c.pipelining = true
		case "CHUNKING":
			c.chunking = true
		case "STARTTLS":
			c.starttls = true
		}
	}
	return nil
}

// command sends one line and returns an error unless the reply has the code want.
func (c *client) command(stage string, want int, line string) error {
	if _, err := io.WriteString(c.conn, line+"\r\n"); err != nil {
		return &stageError{stage: stage, err: err}
	}
	return c.expect(stage, want)
}

func (c *client) expect(stage string, want int) error {
	code, text, err := c.reply()
	if err != nil || code != want {
		return &stageError{stage: stage, code: code, text: text, err: err}
	}
	return nil
}

// reply reads one reply. LF separates the lines of its text.
func (c *client) reply() (code int, text string, err error) {
	if err := c.conn.SetReadDeadline(time.Now().Add(replyWait)); err != nil {
		return 0, "", err
	}
	for {
		line, err := c.r.ReadSlice('\n')
		if err != nil {
			return 0, "", err
		}
		s := strings.TrimRight(string(line), "\r\n")
		if len(s) < 3 {
			return 0, "", errors.New("reply line too short")
		}
		n, err := strconv.Atoi(s[:3])
		if err != nil || (code != 0 && n != code) {
			return 0, "", errors.New("reply without a code, or with two")
		}
		if code != 0 {
			text += "\n"
		}
		code = n
		text += strings.TrimLeft(s[3:], " -")
		if len(s) == 3 || s[3] != '-' {
			return code, text, nil
		}
	}
}

// quit sends QUIT and closes the connection. It waits at most 5 s for the reply.
func (c *client) quit() {
	c.conn.SetDeadline(time.Now().Add(5 * time.Second)) //nolint:errcheck // closing anyway
	io.WriteString(c.conn, "QUIT\r\n")                  //nolint:errcheck // closing anyway
	c.reply()                                           //nolint:errcheck // closing anyway
	c.conn.Close()
}
