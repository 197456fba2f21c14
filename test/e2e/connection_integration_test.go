//go:build integration

package e2e

import (
	"fmt"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"sluice/stream"
	"sluice/test/smtptest"
)

// A balancer that hides the clients' addresses has one address for all senders. Their
// mail is accepted, the log says what is wrong, and other senders are judged as usual.
func TestBalancerHidesSenders(t *testing.T) {
	smtptest.Long(t)
	smtptest.CheckLeaks(t)
	swaks := smtptest.NeedPeer(t, "swaks")
	server := smtptest.StartDNS(t)
	s := startStandIn(t, fmt.Sprintf(fromOutside, server.Addr)+`
connection: {per_address: {sessions: 120/1h}}
rules: {connection.helo_form: {action: reject}}
`)
	var delivered atomic.Int32
	done, stop := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		for {
			select {
			case r := <-s.records:
				if r.Verdict == stream.Delivered {
					delivered.Add(1)
				}
			case <-stop:
				return
			}
		}
	}()
	defer func() { close(stop); <-done }()

	front := smtptest.StartHAProxy(t, s.addr, "")
	smtptest.SMTPSource(t, front, "-m", "300", "-s", "5", "-M", "mail.x.test", "-f", "a@x.test", "-t", "b@y.test")
	if log := s.log.String(); strings.Count(log, "level=ERROR") != 1 || !strings.Contains(log, "docs/cluster.md#load-balancer") {
		t.Errorf("log: %s", log)
	}
	send := func(addr, from string) error {
		return exec.CommandContext(t.Context(), swaks, "--server", addr, "--local-interface", from,
			"--from", "a@x.test", "--to", "b@y.test", "--helo", "localhost").Run()
	}
	if err := send(front, "127.0.0.9"); err != nil {
		t.Errorf("behind the balancer: %v", err)
	}
	if send(s.addr, "127.0.0.9") == nil {
		t.Error("who is not behind it is not judged any more")
	}
	smtptest.Await(t, patience, "all messages", func() bool { return delivered.Load() == 301 })
}
