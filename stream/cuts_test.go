package stream_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sluice/filter"
	"sluice/filter/literal"
	"sluice/test/smtptest"
)

// commands draws commands that may be pipelined, or that are refused anywhere.
var commands = rapid.Custom(func(t *rapid.T) string {
	chunk := rapid.Custom(func(t *rapid.T) string {
		content := rapid.SampledFrom([]string{
			"", "x", "\r\n", "Subject: x\r\n\r\nbody\r\n", ".\r\n", "MAIL FROM:<c@x.test>\r\n", "a\nb\r\n", "\r",
			"\r\n" + literal.GTUBE() + "\r\n", strings.Repeat("0123456789\r\n", 300), strings.Repeat("x", 70_000),
		}).Draw(t, "content")
		last := rapid.SampledFrom([]string{"", " LAST", " last"}).Draw(t, "last")
		return fmt.Sprintf("BDAT %d%s\r\n%s", len(content), last, content)
	})
	line := rapid.SampledFrom([]string{
		"MAIL FROM:<%s>", "MAIL FROM:<>", "MAIL FROM:<%s> SIZE=100", "MAIL FROM:<%s> BODY=8BITMIME", "MAIL FROM:<broken",
		"RCPT TO:<b@y.test>", "RCPT TO:<b@y.test>", "RCPT TO:<c@y.test>", "RCPT TO:<gone@y.test>", "RCPT TO:<b@elsewhere.test>", "RCPT TO:b",
		"RSET", "RSET x", "NOOP", "VRFY b", "HELO again", "WHAT", "", "\x00", "mail from:<%s>",
	})
	if rapid.IntRange(0, 2).Draw(t, "kind") == 0 {
		return chunk.Draw(t, "chunk")
	}
	return line.Draw(t, "line") + "\r\n"
})

var ids = regexp.MustCompile(`\(id=[0-9A-Z.]+\)|id=[0-9A-Z]+`)

// TestI5CutsChangeNothing sends the same octets in one write and in pieces. The replies, and what
// the server gets, must be the same.
func TestI5CutsChangeNothing(t *testing.T) {
	smtptest.CheckLeaks(t)
	up := startServer(t, noSuchUser)
	s := startSluice(t, up, lookahead(2000), withModules(t, filter.Entry{Module: literal.Module{}}))
	n := 0
	rapid.Check(t, func(rt *rapid.T) {
		script := strings.Join(append(rapid.SliceOfN(commands, 1, 15).Draw(rt, "commands"), "QUIT\r\n"), "")
		var replies, messages [2]string
		for i := range 2 {
			n++
			from := fmt.Sprintf("s%d@x.test", n)
			octets := strings.ReplaceAll(script, "%s", from)
			var cuts []int
			if i == 1 {
				cuts = rapid.SliceOfN(rapid.IntRange(0, len(octets)), 0, 20).Draw(rt, "cuts")
			}
			before := len(up.Messages())
			replies[i] = strings.ReplaceAll(ids.ReplaceAllString(talk(t, s.addr, octets, cuts), ""), from, "")
			s.awaitSessions(0)
			for _, m := range up.Messages()[before:] {
				messages[i] += fmt.Sprintf("%q %q\n", m.To, stripTrace(t, m.Content))
			}
		}
		if replies[0] != replies[1] || messages[0] != messages[1] {
			rt.Fatalf("in one write:\n%s%.2000s\nin pieces:\n%s%.2000s", replies[0], messages[0], replies[1], messages[1])
		}
	})
}

// talk sends octets in pieces and returns everything that comes back.
func talk(t *testing.T, addr, octets string, cuts []int) string {
	c, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(promiseGuard))
	in := bufio.NewReader(c)
	if _, err := in.ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	io.WriteString(c, "EHLO client.test\r\n")
	for line := ""; !strings.HasPrefix(line, "250 "); {
		if line, err = in.ReadString('\n'); err != nil {
			t.Fatal(err)
		}
	}
	slices.Sort(cuts)
	at := 0
	for _, cut := range append(cuts, len(octets)) {
		io.WriteString(c, octets[at:cut])
		at = cut
	}
	all, _ := io.ReadAll(in)
	return string(all)
}
