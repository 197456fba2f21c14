//go:build integration

package spool

import (
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"sluice/policy"
	"sluice/test/smtptest"
)

// Postfix keeps mail for a stranger while Dovecot is away, and is rid of the other mail. All of it arrives once.
func TestPostfixAndDovecot(t *testing.T) {
	smtptest.Long(t)
	dovecot := smtptest.StartDovecot(t)
	var away atomic.Bool
	gate, cut := forward(t, dovecot.Addr, &away)
	r := startRig(t, func(rt *policy.Route) { rt.Servers, rt.Protocol = []policy.Server{{Address: gate}}, policy.LMTP })
	postfix := smtptest.StartPostfix(t, smtptest.PostfixOptions{Hostname: "client.test", Relay: r.addr})
	send := func(subject string, to ...string) {
		c := smtptest.Dial(t, postfix.Addr)
		defer c.Quit()
		c.Hello()
		c.Envelope("a@x.test", to...)
		c.Data("Subject: " + subject + "\r\n\r\n.dot\r\n")
	}
	r.run()
	send("before", "ann@y.test")
	smtptest.Await(t, smtptest.Patience, "the first message", func() bool { return strings.Contains(postfix.Log(), "status=sent") })
	away.Store(true)
	cut()
	send("meanwhile", "ann@y.test", "new@y.test")
	smtptest.Await(t, smtptest.Patience, "a spooled and a deferred recipient", func() bool {
		return strings.Contains(postfix.Log(), "status=sent ("+spooled) && strings.Contains(postfix.Log(), "status=deferred")
	})
	away.Store(false)
	smtptest.Await(t, smtptest.Patience, "empty queues", func() bool { return postfix.Queued() == 0 && r.waiting(".dot\r\n") == nil })
	for name, n := range map[string]int{"ann": 2, "new": 1} {
		got := dovecot.Mailbox(name).Delivered()
		if len(got) != n || slices.ContainsFunc(got, func(m []byte) bool {
			return !strings.HasPrefix(string(m), "Return-Path: <a@x.test>") || !strings.HasSuffix(string(m), "\n\n.dot\n") || strings.Count(string(m), "by mx.test") != 1
		}) {
			t.Errorf("%s has %q", name, got)
		}
	}
}

// forward passes connections on to addr, unless away is set. cut closes those that are open.
func forward(t *testing.T, addr string, away *atomic.Bool) (gate string, cut func()) {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	var open sync.Map
	var running sync.WaitGroup
	cut = func() { open.Range(func(c, _ any) bool { c.(net.Conn).Close(); return true }) }
	running.Go(func() {
		defer cut()
		for near, err := l.Accept(); err == nil; near, err = l.Accept() {
			far, err := net.Dial("tcp", addr)
			if err != nil {
				near.Close()
				continue
			}
			if open.Store(near, nil); away.Load() {
				near.Close()
			}
			running.Go(func() { _, _ = io.Copy(near, far); near.Close() })
			running.Go(func() { _, _ = io.Copy(far, near); far.Close() })
		}
	})
	t.Cleanup(func() { l.Close(); running.Wait() })
	return l.Addr().String(), cut
}
