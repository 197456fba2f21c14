package traffic

import (
	"bytes"
	"strings"
	"testing"
)

func TestMakeMail(t *testing.T) {
	for _, kind := range []MailKind{KindOrdinary, KindGTUBE, kindBareLF, KindStranger} {
		m, again := MakeMail(3, 4, 60e3, kind, 2), MakeMail(3, 4, 60e3, kind, 2)
		if !bytes.Equal(m.Content, again.Content) {
			t.Fatal("the same arguments gave two messages")
		}
		if !bytes.HasPrefix(m.Content, []byte(ledgerField)) || !bytes.HasSuffix(m.Content, []byte("\r\n")) {
			t.Errorf("%s: begins %q, ends %q", kind, m.Content[:20], m.Content[len(m.Content)-4:])
		}
		for line := range strings.SplitSeq(string(m.Content), "\r\n") {
			if len(line) > 998 {
				t.Errorf("%s: a line of %d octets", kind, len(line))
			}
			if bare := strings.ContainsAny(line, "\r\n"); bare && kind != kindBareLF {
				t.Errorf("%s: a bare CR or LF", kind)
			}
		}
		if n := len(m.Content); n < 60e3 || n > 60e3+1000 {
			t.Errorf("%s: %d octets for 60000", kind, n)
		}
		if !bytes.Contains(m.Content, []byte("\r\n.\r\n")) && !bytes.Contains(m.Content, []byte("\r\n..")) {
			t.Errorf("%s: no line begins with a dot, so dot-stuffing is not tested", kind)
		}
		if bytes.Count(m.Data, []byte("\r\n.\r\n")) != 1 || !bytes.HasSuffix(m.Data, []byte("\r\n.\r\n")) {
			t.Errorf("%s: want one end of data, at the end", kind)
		}
		for _, to := range m.Recipients {
			if IDIn(to) != m.ID || IDIn(m.From) != m.ID {
				t.Errorf("the id of %s is not in its addresses", m.ID)
			}
		}
	}
}

func TestStuff(t *testing.T) {
	for in, want := range map[string]string{"": ".\r\n", ".\r\n": "..\r\n.\r\n", "a\r\n.b\r\n..\r\n": "a\r\n..b\r\n...\r\n.\r\n", "a.\r\n": "a.\r\n.\r\n"} {
		if got := string(Stuff([]byte(in))); got != want {
			t.Errorf("Stuff(%q) = %q, want %q", in, got, want)
		}
	}
}
