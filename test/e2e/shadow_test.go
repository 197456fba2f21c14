package e2e

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"testing"

	"sluice/cluster"
	"sluice/cmd/proxy/demo"
	"sluice/config"
	"sluice/daemon"
	"sluice/daemon/assemble"
	"sluice/filter/literal"
	"sluice/mail/dns"
	"sluice/policy"
	"sluice/stream"
	"sluice/test/smtptest"
)

// A standIn is the program between a socket and a scripted server, with a
// configuration of its own.
type standIn struct {
	addr    string
	server  *smtptest.Server
	records chan *stream.Record
	log     logBuffer
}

// noSuchUser makes a server refuse recipients whose name begins with "gone".
func noSuchUser(c smtptest.Command) (a smtptest.Answer) {
	if strings.HasPrefix(c.Line, "RCPT TO:<gone") {
		a.Reply = "550 5.1.1 No such user"
	}
	return a
}

// startStandIn starts a standIn; %s in conf is the server's address.
func startStandIn(t *testing.T, conf string) *standIn {
	t.Helper()
	s := &standIn{
		server:  &smtptest.Server{Extensions: []string{"PIPELINING", "8BITMIME", "SIZE"}, Hook: noSuchUser},
		records: make(chan *stream.Record, 16),
	}
	if err := s.server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.server.Close)
	loaded, found := assemble.Load(config.Source{File: "-", Stdin: strings.NewReader(fmt.Sprintf(conf, s.server.Addr()))})
	if errs, _ := found.Split(); len(errs) > 0 {
		t.Fatal(errs)
	}
	known, err := daemon.ReadFeeds(t.Context(), loaded)
	if err != nil {
		t.Fatal(err)
	}
	shared := assemble.Shared{Catalogue: known, Resolver: dns.New(loaded.DNSSettings()), Memory: cluster.New(cluster.Config{})}
	modules, err := chain(loaded, shared, nil)
	if err != nil {
		t.Fatal(err)
	}
	set := loaded.NewSetup(loaded.Policy, modules)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s.addr = l.Addr().String()
	front := &stream.Server{
		Setup:  func() *stream.Setup { return set },
		Notes:  &smtptest.Notes{},
		Record: func(r *stream.Record) { s.records <- r },
		DNS:    shared.Resolver,
		Log:    slog.New(slog.NewTextHandler(&s.log, nil)),
	}
	ended := make(chan error, 1)
	go func() { ended <- front.Serve(&stream.Listener{Listener: l}) }()
	t.Cleanup(func() {
		if err := front.Shutdown(context.Background()); err != nil {
			t.Errorf("shutdown: %v", err)
		}
		l.Close()
		<-ended
		modules.Retire()
		if err := modules.Wait(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return s
}

// send hands in a message and returns the reply and the record.
func (s *standIn) send(t *testing.T, message string) (string, *stream.Record) {
	t.Helper()
	c := smtptest.Dial(t, s.addr)
	defer c.Close()
	c.Hello()
	c.Envelope("sender@x.test", "rcpt@y.test")
	reply := c.Data(message)
	return reply, <-s.records
}

// severe is a configuration that refuses, defers or tags every message. Its
// only engine is dead.
const severe = `
hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
routes: [{domains: [y.test], servers: [{address: %q}], tls: none}]
thresholds: {tag: 0.1, reject: 50}
subject_mark: "[spam]"
ambiguity: reject
authres_forged: remove
antivirus: {engines: [{name: clamav, address: "127.0.0.1:1", in_memory: true, on_failure: closed}]}
`

// TestShadowIsAbsolute sends what would be refused, deferred or tagged: all of it
// arrives as it was sent, below one Received field.
func TestShadowIsAbsolute(t *testing.T) {
	smtptest.CheckLeaks(t)
	messages := []struct {
		name, text string
		would      policy.Action
	}{
		{"clean", scanned(plain), policy.Defer}, // the dead engine's
		{"exe", attached("run.exe", "application/octet-stream", aPE), policy.Reject},
		{"bomb", attached("a.zip", "application/zip", demo.ZipBomb()), policy.Reject},
		{"GTUBE", scanned("\r\n" + literal.GTUBE() + "\r\n"), policy.Reject},
		{"EICAR", attached("a.zip", "application/zip", demo.ZipWithEICAR()), policy.Reject},
		{"ambiguous", scanned(demo.HiddenProgram()), policy.Reject},
		{"larger than the window", scanned("\r\n" + strings.Repeat(strings.Repeat("0123456789", 90)+"\r\n", 400) + literal.GTUBE() + "\r\n"), policy.Reject},
		{"forged", "Authentication-Results: mx.test; spf=pass\r\n" + scanned(plain), policy.Defer},
	}
	for name, shadow := range map[string]string{
		"installation":   "shadow: true\n",
		"tenant":         "tenants: [{name: a, domains: [y.test], shadow: true}]\n",
		"mailbox":        "mailboxes: {rcpt@y.test: {shadow: true}}\n",
		"without window": "shadow: true\nlookahead: 0\n",
		"not in shadow":  "",
	} {
		t.Run(name, func(t *testing.T) {
			s := startStandIn(t, severe+shadow)
			for _, m := range messages {
				if smtptest.Race && m.name == "bomb" {
					continue // instrumented decoders may need more than the time they have
				}
				had := len(s.server.Messages())
				reply, record := s.send(t, m.text)
				all := s.server.Messages()[had:]
				if shadow == "" { // else none of this would show anything
					if len(all) > 0 || strings.HasPrefix(reply, "2") {
						t.Errorf("%s: %d committed, %s", m.name, len(all), reply)
					}
					continue
				}
				if len(all) != 1 || !strings.HasPrefix(reply, "250 ") {
					t.Errorf("%s: %d committed, %s", m.name, len(all), reply)
					continue
				}
				trace, same := strings.CutSuffix(string(all[0].Content), m.text)
				if !same || !strings.HasPrefix(trace, "Received: ") || strings.Count(trace, "\r\n") != strings.Count(trace, "\r\n\t")+1 {
					t.Errorf("%s: not as it was sent; above it stands\n%s", m.name, trace)
				}
				if record.Verdict != stream.Delivered || record.Shadow != m.would {
					t.Errorf("%s: %s, would %s, want %s", m.name, record.Verdict, record.Shadow, m.would)
				}
			}
		})
	}
}
