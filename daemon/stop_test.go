package daemon

import (
	"context"
	"strings"
	"testing"
	"time"

	"sluice/filter"
	"sluice/stream"
	"sluice/test/smtptest"
)

// A blocker is a module whose scanner does not return from Write until the test has ended.
type blocker struct{ entered, release chan struct{} }

func (blocker) Name() string { return "blocker" }

func (b blocker) Open(*filter.Session, *filter.Envelope, *filter.Channel) filter.Scanner { return b }

func (b blocker) Write([]byte) {
	select {
	case b.entered <- struct{}{}:
		<-b.release
	case <-b.release:
	}
}

func (blocker) Finish(context.Context) error { return nil }
func (blocker) Close()                       {}

// Neither the mail server nor a service waits for a session that is stuck in a scanner.
func TestStopLeavesStuckSessionBehind(t *testing.T) {
	smtptest.Long(t)
	up := &smtptest.Server{}
	if err := up.Start(); err != nil {
		t.Fatal(err)
	}
	defer up.Close()
	src := goodConfig(t, "")
	writeFile(t, src.File, `hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
admin: {address: "127.0.0.1:0"}
routes: [{domains: [y.test], servers: [{address: "`+up.Addr()+`"}], tls: none}]
dns: {servers: ["`+smtptest.StartDNS(t).Addr+`"], timeout: 1m}
shutdown: {delay: 0s, grace: 1ms, commit: 1ms}
`)
	log := &logBuffer{}
	p, err := New(t.Context(), mustLoad(t, src), Options{Source: src, Log: log})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()

	stuck := blocker{entered: make(chan struct{}), release: make(chan struct{})}
	setup := *p.site.State().Setup
	if setup.Chain, err = filter.New(filter.Entry{Module: stuck}); err != nil {
		t.Fatal(err)
	}
	p.server.(*stream.Server).Setup = func() *stream.Setup { return &setup }
	defer smtptest.Await(t, smtptest.Patience, "end of the session", func() bool { return p.server.Sessions() == 0 })
	defer close(stuck.release)

	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	served := make(chan error, 1)
	go func() { served <- p.Serve(ctx) }()
	c := smtptest.Dial(t, p.mailSockets()[0].Addr().String())
	c.Hello()
	c.Envelope("a@x.test", "b@y.test")
	c.Send("DATA")
	c.Want("354 *")
	c.Write("Subject: x\r\n\r\nText\r\n.\r\n")
	<-stuck.entered

	stop()
	select {
	case err := <-served:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(smtptest.Patience):
		t.Fatalf("the stop waits for the scanner:\n%s", log)
	}
	smtptest.Await(t, smtptest.Patience, "warning", func() bool { return strings.Contains(log.String(), "some sessions were dropped") })
}
