//go:build integration

package wire

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// A real Postfix with default settings accepts and refuses the same arguments.
func TestOddSendersPostfix(t *testing.T) {
	server := smtptest.StartPostfix(t, smtptest.PostfixOptions{})
	for _, test := range oddSenders {
		reply := postfixReply(t, server.Addr, "MAIL "+test.arg)
		if takes := reply[0] == '2'; (takes == (test.from != "")) != (test.differs == "") {
			t.Errorf("%q: Postfix says %s", test.arg, reply)
		}
	}
	for _, line := range []string{"HELO a b\tc", "HELO <a>", "EHLO " + strings.Repeat("a", 300), " NOOP"} {
		if reply := postfixReply(t, server.Addr, line); reply[0] != '2' {
			t.Errorf("%.20q: Postfix says %s", line, reply)
		}
	}
}

// postfixReply sends one command in a new session and returns the last line of the reply.
func postfixReply(t *testing.T, addr, line string) string {
	t.Helper()
	c, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	in := bufio.NewScanner(c)
	in.Scan() // the greeting
	fmt.Fprintf(c, "%s\r\n", line)
	for in.Scan() {
		if s := in.Text(); len(s) > 3 && s[3] == ' ' {
			return s
		}
	}
	t.Fatalf("%q: no reply: %v", line, in.Err())
	return ""
}
