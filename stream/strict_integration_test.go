//go:build integration

package stream_test

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"sluice/policy"
	"sluice/test/smtptest"
)

// startRelayTo starts a smart host for clients on this host, whose mail all goes to one server.
func startRelayTo(t *testing.T, server string) *smartHost {
	return startSmartHost(t, nil, func(c *config) { c.Listener.TLS = nil }, withSettings(func(s *policy.Settings) {
		s.Relay.Clients[0].Networks = hostOnly("127.0.0.1")
		s.Relay.Routes = []policy.Route{routeTo(server, "*")}
	}))
}

// farAway returns an address at which a server's replies take 30 ms. On loopback alone, sessions would hardly overlap.
func farAway(t *testing.T, server string) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	pass := func(near net.Conn) {
		defer near.Close()
		far, err := net.Dial("tcp", server)
		if err != nil {
			return
		}
		go func() { _, _ = io.Copy(far, near); far.Close() }()
		for buf := make([]byte, 4096); err == nil; {
			var n int
			n, err = far.Read(buf)
			time.Sleep(30 * time.Millisecond)
			_, _ = near.Write(buf[:n])
		}
	}
	go func() {
		for near, err := l.Accept(); err == nil; near, err = l.Accept() {
			go pass(near)
		}
	}()
	return l.Addr().String()
}

// runQueue gives a Postfix 100 messages for next, and returns how many have left after each of three queue runs.
func runQueue(t *testing.T, next string) (left []int) {
	var folder string
	addPickup := func(config string) { // postqueue wakes it
		folder = config
		master := filepath.Join(config, "master.cf")
		text, err := os.ReadFile(master)
		if err == nil {
			err = os.WriteFile(master, append(text, "pickup unix n - n 60 1 pickup\n"...), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	p := smtptest.StartPostfix(t, smtptest.PostfixOptions{Hostname: "mail.x.test", Relay: next, Prepare: addPickup, Settings: map[string]string{
		"defer_transports": "smtp", "queue_run_delay": "1h", "minimal_backoff_time": "1h", "maximal_backoff_time": "1h",
	}})
	tried := 0
	awaitAttempts := func(n int) {
		tried += n
		smtptest.Await(t, smtptest.Patience, "the end of a queue run", func() bool {
			active, _ := os.ReadDir(filepath.Join(folder, "../queue/active"))
			return strings.Count(p.Log(), " status=") >= tried && len(active) == 0
		})
	}
	smtptest.SMTPSource(t, p.Addr, "-d", "-m", "100", "-f", "a@x.test", "-t", "p@strict.test")
	awaitAttempts(100)
	for sent := 0; len(left) < 3; left = append(left, sent) {
		if out, err := exec.Command(smtptest.NeedPeer(t, "postqueue"), "-c", folder, "-f").CombinedOutput(); err != nil {
			t.Fatalf("postqueue: %v\n%s", err, out)
		}
		awaitAttempts(100 - sent)
		sent = strings.Count(p.Log(), " status=sent")
	}
	return left
}

func TestPostfixDeliversNoLessToAStrictPostfix(t *testing.T) {
	t.Parallel()
	start := func() *smtptest.Postfix {
		return smtptest.StartPostfix(t, smtptest.PostfixOptions{Settings: map[string]string{
			"virtual_mailbox_domains": "strict.test", "smtpd_client_connection_count_limit": "3", "smtpd_client_event_limit_exceptions": "",
		}})
	}
	first, second := start(), start()
	alone, through := runQueue(t, farAway(t, first.Addr)), runQueue(t, startRelayTo(t, farAway(t, second.Addr)).addr)
	const refusal = "Connection concurrency limit exceeded"
	t.Logf("Postfix alone: %v, %d connections turned away; through Sluice: %v, %d",
		alone, strings.Count(first.Log(), refusal), through, strings.Count(second.Log(), refusal))
	if got := len(second.AwaitDelivered(through[2])); got != through[2] || through[2] < max(alone[2], 90) {
		t.Errorf("%d delivered, %v confirmed; Postfix alone: %v", got, through, alone)
	}
}

func TestStrictEximGetsAllAtTheFirstAttempt(t *testing.T) {
	t.Parallel()
	exim := smtptest.StartExim(t, smtptest.EximOptions{Main: "smtp_accept_max_per_connection = 5\nsmtp_accept_max_per_host = 3\n"})
	h := startSmartHost(t, nil, func(c *config) {
		c.Setup.Servers.Timeouts.PoolSlot, c.Setup.Servers.Relay.Patience = promiseGuard, promiseGuard
	},
		withSettings(func(s *policy.Settings) { s.Relay.Routes = []policy.Route{routeTo(exim.Addr, "*")} }))
	var clients sync.WaitGroup
	for i := range 8 {
		c := h.dial(schoolHost)
		clients.Go(func() {
			for k := range 5 {
				wantReplies(t, "attempt", attemptBy(c, "a@x.test", agenda, fmt.Sprintf("p%d.%d@strict.test", i, k)), "250")
			}
		})
	}
	clients.Wait()
	if got := len(exim.AwaitDelivered(40)); got != 40 {
		t.Errorf("%d messages", got)
	}
}
