package upstream

import (
	"bytes"
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"time"

	"sluice/policy"
)

// newsOf returns the lines of a log without their times, and empties the log.
func newsOf(b *bytes.Buffer) string {
	var lines []string
	for line := range strings.Lines(b.String()) {
		_, rest, _ := strings.Cut(line, "level=")
		lines = append(lines, strings.TrimSpace(rest))
	}
	b.Reset()
	return strings.Join(lines, "\n")
}

// The log has the reason why a server cannot be reached, once until that changes.
func TestNews(t *testing.T) {
	ca := newTestCA(t)
	now := time.Now()
	clock, pass := shareClock(&now)
	p := New(clock, nil, nil)
	defer p.Close()
	var log bytes.Buffer
	p.Log = slog.New(slog.NewTextHandler(&log, nil))
	refuses := []string{"554 5.7.1 no <joe@y.test> here", "eof"}
	clear := script(hello, []string{"eof"})
	good := script(helloTLS, []string{"tls"}, underTLS, []string{"eof"})
	s := startTLSScripted(t, ca.server(t, "y.test"), refuses, refuses, clear, clear, good, refuses, good, refuses, good)
	rt := testRoute(s.addr())
	rt.TLS, rt.Roots = policy.TLSVerify, ca.pool()
	const refused = `WARN msg="server not reachable" route=y.test server=ADDR address=ADDR reason="server refused the connection: 554 5.7.1 no <[address]> here"`
	const again = `INFO msg="server reachable again" route=y.test server=ADDR`
	for i, step := range []struct {
		after time.Duration
		want  string
	}{
		{0, refused},
		{time.Minute, ""}, // no change
		{0, `WARN msg="server not reachable" route=y.test server=ADDR address=ADDR reason="server does not offer STARTTLS"`},
		{time.Minute, ""},
		{0, again},
		{0, refused},
		{0, again},
		{time.Second, ""}, // fails now and then
		{0, ""},
	} {
		pass(step.after)
		if u, err := acquireOne(p, testSettings(), rt); err == nil {
			p.abort(u)
		}
		if got := strings.ReplaceAll(newsOf(&log), s.addr(), "ADDR"); got != step.want {
			t.Errorf("step %d: %s\nwant %s", i, got, step.want)
		}
	}
}

// The log quotes the server's reply, if there was one.
func TestReasons(t *testing.T) {
	for _, c := range []struct {
		script []string
		want   string
	}{
		{[]string{"554 5.7.1 you are listed"}, "server refused the connection: 554 5.7.1 you are listed"},
		{[]string{"421 too busy"}, "server refused the connection: 421 4.0.0 too busy"},
		{[]string{"220 x", "> EHLO", "550 5.7.1 who are you", "close"}, "server refused EHLO: 550 5.7.1 who are you"},
		{[]string{"220 x", "> EHLO", "550 bad name", "> HELO", "550 5.7.1 who are you", "close"}, "server refused EHLO: 550 5.7.1 who are you"},
		{[]string{"close"}, "server ended the session: EOF"},
		{[]string{"hello there"}, "server's reply garbled or out of place"},
	} {
		p := testServers(t)
		var log bytes.Buffer
		p.Log = slog.New(slog.NewTextHandler(&log, nil))
		if _, err := acquireOne(p, testSettings(), testRoute(startScripted(t, c.script).addr())); err == nil {
			t.Error("a session")
		}
		if got := newsOf(&log); !strings.HasSuffix(got, fmt.Sprintf(" reason=%q", c.want)) {
			t.Errorf("%q: %s\nwant %s", c.script, got, c.want)
		}
	}
}

// The log names the fault of a certificate, but never a host from an MX answer, which may reveal a
// recipient's domain. The number of lines about such hosts is limited.
func TestNewsOfMX(t *testing.T) {
	ca := newTestCA(t)
	var log bytes.Buffer
	var scripts [][]string
	for range mxNews + 5 {
		scripts = append(scripts, script(helloTLS, []string{"tls fails"}))
	}
	s := startTLSScripted(t, ca.server(t, "other.test"), scripts...)
	z := &zone{a: map[string][]string{}, fails: map[string]bool{"secret.test": true}}
	p := New(nil, z, nil)
	defer p.Close()
	p.Log = slog.New(slog.NewTextHandler(&log, nil))
	p.mxPort = netip.MustParseAddrPort(s.addr()).Port()
	rt := &policy.Route{Name: "all", Domains: []string{"*"}, MX: true, TLS: policy.TLSVerify, Roots: ca.pool()}
	for i := range mxNews + 5 {
		domain := fmt.Sprintf("secret%d.test", i)
		z.a[domain] = []string{"127.0.0.1"}
		openFor(p, testSettings(), rt, nil, testMail(t), testRcpts(t, "b@"+domain))
	}
	openFor(p, testSettings(), rt, nil, testMail(t), testRcpts(t, "b@secret.test"))
	lines := strings.Split(strings.ReplaceAll(newsOf(&log), s.addr(), "ADDR"), "\n")
	want := `WARN msg="server not reachable" route=all address=ADDR reason="TLS handshake failed: tls: failed to verify certificate: x509: certificate is valid for other.test, not [host]"`
	if len(lines) != mxNews || lines[0] != want {
		t.Errorf("%d lines: %s\nwant %s", len(lines), lines[0], want)
	}
}

func TestNewsOfLookups(t *testing.T) {
	var log bytes.Buffer
	z := &zone{mx: map[string][]MX{"null.test": {{}}}, fails: map[string]bool{"y.test": true}}
	p := New(nil, z, nil)
	defer p.Close()
	p.Log = slog.New(slog.NewTextHandler(&log, nil))
	rt := &policy.Route{Name: "y.test", MX: true}
	for range 3 {
		p.targets(t.Context(), testSettings(), rt, "y.test")
	}
	z.fails = nil
	p.targets(t.Context(), testSettings(), rt, "y.test")
	want := `WARN msg="mail exchangers not found" route=y.test reason="MX lookup failed: SERVFAIL"
INFO msg="mail exchangers found again" route=y.test`
	if got := newsOf(&log); got != want {
		t.Errorf("%s\nwant %s", got, want)
	}
}
