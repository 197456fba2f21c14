package stream_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"
)

// A habit is the way in which a sender makes an attempt.
type habit struct {
	net       int
	most      int // recipients of a transaction
	chunks    int // by BDAT; 0: DATA
	pipelined bool
	sizes     string // see size
	shuffles  bool   // names the recipients in another order each time
	leaves    string // "": waits for the reply; "early": breaks off; "late": does not wait for the reply
}

// size returns the size that the sender declares. Most declare the right one, some none, and some
// add a line at each attempt.
func (h habit) size(l *letter) string {
	switch h.sizes {
	case "none":
		return ""
	case "growing": // so each letter declares what the next one did an attempt before
		return fmt.Sprintf(" SIZE=%d", len(l.content)+l.attempts)
	case "other":
		return fmt.Sprintf(" SIZE=%d", len(l.content)+100*len(l.history))
	}
	return fmt.Sprintf(" SIZE=%d", len(l.content))
}

// attempt makes one attempt, in as many transactions as it needs. It ends early if the connection
// breaks.
func (h *sluice) attempt(t *testing.T, from string, l *letter, how habit) {
	l.attempts++
	l.isParted = l.isParted || len(l.left) > how.most
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, byte(how.net), 1)}}
	c, err := d.DialContext(t.Context(), "tcp", h.addr)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(promiseGuard))
	s := &senderSession{c: c, in: bufio.NewReader(c)}
	s.reply()
	if s.ask("EHLO " + l.helo()); s.failed {
		return
	}
	for to := range slices.Chunk(slices.Clone(l.left), how.most) {
		h.transaction(s, from, l, to, how)
		if s.failed || how.leaves != "" {
			return
		}
	}
	s.ask("QUIT")
}

func (h *sluice) transaction(s *senderSession, from string, l *letter, to []string, how habit) {
	lines := []string{fmt.Sprintf("MAIL FROM:<%s> ENVID=%d%s", from, l.id, how.size(l))}
	for _, who := range to {
		lines = append(lines, "RCPT TO:<"+addressOf(who)+">")
	}
	var replies []string
	if how.pipelined {
		s.write(strings.Join(lines, "\r\n") + "\r\n")
	}
	for _, line := range lines {
		if !how.pipelined {
			s.write(line + "\r\n")
		}
		replies = append(replies, s.reply())
	}
	history := ""
	defer func() { l.history = append(l.history, history) }()
	var accepted []string
	for i, r := range replies[1:] {
		history += to[i] + " " + r[:3] + ", "
		switch r[0] {
		case '2':
			accepted = append(accepted, to[i])
		case '5':
			l.settle(r, to[i])
		}
	}
	if s.failed || len(accepted) == 0 {
		s.ask("RSET")
		return
	}
	rest, r := l.content, "250"
	for n := 1; n < how.chunks && r[0] == '2'; n++ {
		size := len(rest) * 19 / 20 // so that a large letter outgrows its window in the first
		s.write(fmt.Sprintf("BDAT %d\r\n%s", size, rest[:size]))
		rest, r = rest[size:], s.reply()
	}
	if r[0] != '2' {
		history += "chunk " + r[:3]
		l.settle(r, accepted...)
		s.ask("RSET")
		return
	}
	octets := fmt.Sprintf("BDAT %d LAST\r\n%s", len(rest), rest)
	if how.chunks == 0 {
		if s.ask("DATA")[0] != '3' {
			return
		}
		octets = l.content + ".\r\n"
	}
	switch how.leaves {
	case "early":
		s.write(octets[:len(octets)/2])
		return
	case "late":
		l.unheard++
		s.write(octets)
		return
	}
	s.write(octets)
	r = s.reply()
	history += "end of data " + r[:3]
	l.settle(r, accepted...)
}

// settle notes a reply for some recipients, if it is final.
func (l *letter) settle(reply string, to ...string) {
	if reply[0] == '4' {
		return
	}
	for _, who := range to {
		l.told[who], l.took[who] = reply, l.attempts
	}
	l.left = slices.DeleteFunc(l.left, func(who string) bool { return slices.Contains(to, who) })
}

// helo returns the name by which the records of a letter are found.
func (l *letter) helo() string { return fmt.Sprintf("letter%d.x.test", l.id) }

// A senderSession treats the end of the connection as a 4xx.
type senderSession struct {
	c      net.Conn
	in     *bufio.Reader
	failed bool
}

func (s *senderSession) write(octets string) { _, _ = io.WriteString(s.c, octets) }

func (s *senderSession) ask(line string) string {
	s.write(line + "\r\n")
	return s.reply()
}

func (s *senderSession) reply() string {
	for {
		line, err := s.in.ReadString('\n')
		if err != nil || strings.HasPrefix(line, "421") {
			s.failed = true
			return "421"
		}
		if line[3] == ' ' {
			return line
		}
	}
}
