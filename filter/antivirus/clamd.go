package antivirus

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strconv"
	"sync"
	"time"
)

// A clamd is an engine that speaks clamd's protocol (clamd(8), INSTREAM and IDSESSION), to one
// daemon or several equivalent ones.
//
//	zIDSESSION\0 once, then for each scan (z: what follows ends with NUL)
//	  zINSTREAM\0  { length (4 octets, big-endian)  octets }  0000
//	  <n>: stream: OK\0 | <n>: stream: NAME FOUND\0 | ... ERROR\0
//
// A connection has one scan in flight. After an error clamd closes it.
type clamd struct {
	endpoints
	name string

	mu         sync.Mutex              // guards signatures
	signatures map[*endpoint]time.Time // when each daemon's were made
}

func newClamd(s *EngineSettings) *clamd {
	c := &clamd{name: s.Name, signatures: make(map[*endpoint]time.Time)}
	for _, a := range s.Addresses {
		e := newEndpoint(a)
		e.probe = func(to *connection) (string, error) {
			version, made, err := to.version()
			if !made.IsZero() {
				c.noteAge(e, made)
			}
			return version, err
		}
		e.talk = instream
		e.due = func() bool { return true } // its signatures age
		c.endpoints = append(c.endpoints, e)
	}
	return c
}

// Run checks the daemons until ctx ends, and provides a metric for the age of their signatures.
func (c *clamd) Run(ctx context.Context) {
	defer forgetAge(c.name)
	c.endpoints.Run(ctx)
}

// noteAge notes when a daemon's signatures were made, and sets the metric to the age of the oldest.
func (c *clamd) noteAge(of *endpoint, made time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.signatures[of] = made
	oldest := made
	for _, t := range c.signatures {
		if t.Before(oldest) {
			oldest = t
		}
	}
	setAge(c.name, time.Since(oldest))
}

// Scan lets one of the daemons scan content.
func (c *clamd) Scan(ctx context.Context, content *Content) Vote {
	return c.scan(ctx, content, instream)
}

// instream is the dialogue that scans content with the command INSTREAM.
func instream(ctx context.Context, c *connection, content *Content) (Vote, bool, error) {
	sent := c.sendContent(ctx, content)
	if content.err != nil && content.err != io.EOF {
		return Vote{}, false, nil // the content broke off, which is not the daemon's fault; see verdict
	}
	c.hurry(sent)
	c.room = maxLine
	line, err := c.until(0)
	if err != nil {
		return failed(cmp.Or(sent, err))
	}
	vote, err := parseClamd(line, c.used+1)
	if sent != nil && vote.Result != Unscannable {
		return failed(sent) // after a failed write the daemon cannot have seen everything
	}
	return vote, vote.Result != Failed && vote.Reason != TooLarge, err
}

var endStream = []byte{0, 0, 0, 0}

// mailMark is put before a message. clamd recognises mail only if it begins with certain fields in
// a certain spelling, or has a few of them within 2 KiB. A message that begins with DKIM-Signature
// or "from:" may count as plain text, of which clamd decodes nothing. The recipient's server gets
// the message with a Received field on top, too.
const mailMark = "Received: by sluice\r\n"

// sendContent sends the content, one frame for each chunk, and the mark that ends it. Each frame
// takes one write.
func (c *connection) sendContent(ctx context.Context, content *Content) error {
	head := make([]byte, 0, 64)
	if c.used == 0 {
		head = append(head, "zIDSESSION\x00"...)
	}
	head = append(head, "zINSTREAM\x00"...)
	if content.source.mail != nil {
		head = binary.BigEndian.AppendUint32(head, uint32(len(mailMark)))
		head = append(head, mailMark...)
	}
	size, sent := content.Size(), int64(0)
	for ended := false; ; {
		b, err := content.Next(ctx)
		switch {
		case err == io.EOF && ended:
			return nil
		case err == io.EOF:
			return c.writev(head, endStream)
		case err != nil:
			return err
		}
		head = binary.BigEndian.AppendUint32(head, uint32(len(b)))
		var end []byte
		sent += int64(len(b))
		if sent == size {
			ended, end = true, endStream
		}
		if err := c.writev(head, b, end); err != nil {
			return fmt.Errorf("send content: %w", err)
		}
		head = head[:0]
	}
}

// parseClamd returns the vote in the answer to scan number n of a connection; the first is 1. An
// error is the daemon's fault, and the connection cannot be used again.
func parseClamd(line []byte, n int) (Vote, error) {
	if text, is := bytes.CutSuffix(line, []byte(" ERROR")); is {
		// As in clamd/scanner.c and session.c; with or without the number.
		if bytes.Contains(text, []byte("size limit exceeded")) {
			return unscannable(TooLarge), nil
		}
		return fail(Refused), errRefused
	}
	if said, ok := bytes.CutPrefix(line, []byte(strconv.Itoa(n)+": stream: ")); ok {
		if string(said) == "OK" {
			return clean(), nil
		}
		if name, ok := bytes.CutSuffix(said, []byte(" FOUND")); ok {
			return infected(name), nil
		}
	}
	return fail(Garbled), errGarbled
}

// version asks a daemon for its version and ends the session. The results are parseVersion's.
func (c *connection) version() (text string, signatures time.Time, err error) {
	pong, err := c.command("zIDSESSION\x00zPING\x00")
	if err == nil && string(pong) != "1: PONG" {
		err = errGarbled
	}
	if err != nil {
		return "", signatures, err
	}
	line, err := c.command("zVERSION\x00")
	if err != nil && !errors.Is(err, io.EOF) {
		return "", signatures, err
	}
	// With "EnableVersionCommand no" it says COMMAND UNAVAILABLE, or closes the connection. PONG is enough.
	text, signatures = parseVersion(bytes.TrimPrefix(line, []byte("2: ")))
	if text == "" {
		text = "answers, but does not tell its version"
	}
	_ = c.SetWriteDeadline(time.Now().Add(farewell)) // it is closed either way
	_ = c.writev([]byte("zEND\x00"))
	return text, signatures, nil
}

// command sends a command and returns the answer, which is valid until the next read.
func (c *connection) command(command string) ([]byte, error) {
	c.room = maxLine
	if err := c.writev([]byte(command)); err != nil {
		return nil, err
	}
	return c.until(0)
}

// clamdDate is the format in which clamd writes the time of its signatures. It does not name its
// time zone; read as UTC, the time is wrong by half a day at most.
const clamdDate = "Mon Jan _2 15:04:05 2006"

// parseVersion parses "ClamAV 1.4.6/27800/Thu Jan  1 10:00:00 2026". It returns a text for logs, or
// "" if line is not from clamd, and the time at which the signatures were made, or the zero time if
// clamd has no official ones.
func parseVersion(line []byte) (text string, signatures time.Time) {
	if !bytes.HasPrefix(line, []byte("ClamAV ")) {
		return "", signatures
	}
	if parts := bytes.Split(line, []byte("/")); len(parts) == 3 {
		signatures, _ = time.Parse(clamdDate, string(parts[2]))
	}
	return sanitise(line), signatures
}
