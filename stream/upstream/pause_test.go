package upstream

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sluice/policy"
	"sluice/test/smtptest"
)

// A narrow is a server with few connections, and a clock by which its clients are slow.
type narrow struct {
	*smtptest.Server
	t       *testing.T
	servers *Servers
	route   *policy.Route
	pass    func(time.Duration)
	clients atomic.Int32
}

func newNarrow(t *testing.T, connections int, hook func(smtptest.Command) smtptest.Answer) *narrow {
	s := &smtptest.Server{Hook: hook, Extensions: []string{"PIPELINING", "CHUNKING", "XCLIENT ADDR PORT"}}
	if err := s.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	clock, pass := shareClock(new(time.Now()))
	n := &narrow{Server: s, t: t, servers: New(clock, nil, nil), route: testRoute(s.Addr()), pass: pass}
	n.route.Servers[0].MaxConnections = connections
	t.Cleanup(n.servers.Close)
	return n
}

// sender returns the Delivery of a new client.
func (n *narrow) sender() *Delivery {
	c, i := testClient(), n.clients.Add(1)
	c.Addr, c.Net = netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, byte(i)}), 4711), fmt.Sprint(i)
	settings := testSettings()
	settings.Timeouts.PoolSlot, settings.Timeouts.Recipient, settings.Timeouts.Data = time.Minute, time.Minute, time.Minute
	d := n.servers.Deliver(settings, n.route, testMail(n.t), c)
	n.t.Cleanup(d.Close)
	return d
}

// want performs steps (see do), each followed by its result. The client is slow after each.
func (n *narrow) want(d *Delivery, steps ...string) {
	n.t.Helper()
	for step := range slices.Chunk(steps, 2) {
		if got := do(n.t, d, step[0]); got != step[1] {
			n.t.Errorf("%s: %q, want %q", step[0], got, step[1])
		}
		n.pass(pauseGrace)
	}
}

// interrupt lets another client deliver a message.
func (n *narrow) interrupt() {
	n.t.Helper()
	n.want(n.sender(), "open other", "250", "data", "", "commit x", "250", "close", "")
}

func TestSlowSendersShareFewConnections(t *testing.T) {
	n := newNarrow(t, 4, nil)
	n.route.Identity = policy.IdentityXCLIENT
	var slow []*Delivery
	for i := range 20 {
		slow = append(slow, n.sender())
		n.want(slow[i], fmt.Sprint("open p", i+1), "250")
	}
	for i, d := range slow {
		if !d.Chunks() {
			t.Error("CHUNKING is forgotten")
		}
		n.want(d, []string{"data", "bdat"}[i%2], "", "commit x", "250", "close", "")
	}
	got := n.Messages()
	for i, m := range got {
		client := fmt.Sprintf("ADDR=192.0.2.%d ", i+1)
		if want := fmt.Sprintf("p%d@y.test", i+1); !slices.Equal(m.To, []string{want}) || !strings.Contains(m.Client[len(m.Client)-1], client) {
			t.Errorf("message %d is for %q, after %q", i+1, m.To, m.Client)
		}
	}
	if _, _, most := n.Connections(); len(got) != 20 || most > 4 {
		t.Errorf("%d messages on %d connections", len(got), most)
	}
}

func TestNothingIsRepeatedWhileThereIsRoom(t *testing.T) {
	n := newNarrow(t, 2, nil)
	d := n.sender()
	n.want(d, "open b", "250")
	n.interrupt()
	n.want(d, "data", "", "commit x", "250")
	if got := told(n.Server, "MAIL"); got != 2 {
		t.Errorf("%d envelopes for two messages", got)
	}
}

func TestWaiterTakesASessionAfterItsGrace(t *testing.T) {
	n := newNarrow(t, 1, nil)
	d := n.sender()
	do(t, d, "open b")
	var other sync.WaitGroup
	other.Go(n.interrupt)
	smtptest.Await(t, smtptest.Patience, "a client that waits", func() bool { return queued(d.host) })
	n.pass(pauseGrace)
	other.Wait()
	n.want(d, "data", "", "commit x", "250")
}

func TestSlowRecipientsAreAskedTwiceAtMost(t *testing.T) {
	n := newNarrow(t, 1, func(c smtptest.Command) (a smtptest.Answer) {
		if strings.Contains(c.Line, "<nobody@") {
			a.Reply = "550 5.1.1 unknown"
		}
		return a
	})
	d := n.sender()
	n.want(d, "open p0", "250")
	n.interrupt()
	for i := 1; i < 10; i++ {
		n.want(d, fmt.Sprint("add p", i), "250")
		n.interrupt()
	}
	n.want(d, "add nobody", "550", "data", "", "commit x", strings.Repeat("250 ", 9)+"250")
	if got, asked := n.Messages()[10].To, told(n.Server, "RCPT")-10; len(got) != 10 || asked != 21 {
		t.Errorf("delivered to %q after %d RCPTs", got, asked)
	}
}

func TestSecondAnswerThatDiffersDefers(t *testing.T) {
	for _, c := range [][2]string{{"<c@", "550 5.1.1 gone"}, {"<c@", "450 4.7.1 too often"}, {"MAIL", "550 5.7.1 no more"}} {
		var changed atomic.Bool
		n := newNarrow(t, 1, func(got smtptest.Command) (a smtptest.Answer) {
			if changed.Load() && strings.Contains(got.Line, c[0]) {
				a.Reply = c[1]
			}
			return a
		})
		d := n.sender()
		n.want(d, "open b c", "250 250")
		n.interrupt()
		changed.Store(true)
		n.want(d, "data", "error 451 4.4.2")
		if told(n.Server, "DATA") != 1 {
			t.Errorf("%s: the server got DATA", c[1])
		}
	}
}

// Asked apart, each recipient would be accepted at every attempt, and the message never.
func TestServerThatCountsRecipientsIsAskedForAll(t *testing.T) {
	var named atomic.Int32
	n := newNarrow(t, 1, func(c smtptest.Command) (a smtptest.Answer) {
		if c.Verb == "MAIL" {
			named.Store(0)
		} else if c.Verb == "RCPT" && named.Add(1) > 1 {
			a.Reply = "452 4.5.3 too many"
		}
		return a
	})
	for _, rest := range [][]string{{"add c", "250", "data", "error 451 4.4.2"}, {"add c", "452", "data", "", "commit x", "250"}} {
		d := n.sender()
		n.want(d, "open b", "250")
		n.interrupt()
		n.want(d, rest...)
		d.Close()
	}
}

func TestYieldingLeavesTheReplay(t *testing.T) {
	var cut atomic.Bool
	n := newNarrow(t, 1, func(c smtptest.Command) smtptest.Answer {
		return smtptest.Answer{Cut: c.Verb == "DATA" && cut.Swap(false)}
	})
	d := n.sender()
	n.want(d, "open b", "250")
	n.interrupt()
	cut.Store(true)
	n.want(d, "data", "", "commit x", "250")
}

func TestMessagesOfOneNetworkWaitForItsShare(t *testing.T) {
	n := newNarrow(t, 2, nil)
	var slow []*Delivery
	for range 8 {
		d := n.sender()
		d.client.Net = "one"
		n.want(d, "open b", "250")
		slow = append(slow, d)
	}
	var clients sync.WaitGroup
	for _, d := range slow {
		clients.Go(func() { n.want(d, "data", "", "commit x", "250", "close", "") })
	}
	clients.Wait()
}

// Under the race detector this shows that a session has one owner at a time.
func TestManySendersTakeEachOthersSessions(t *testing.T) {
	n := newNarrow(t, 3, nil)
	var clients sync.WaitGroup
	for i := range 20 {
		clients.Go(func() {
			n.want(n.sender(), fmt.Sprint("open p", i), "250", fmt.Sprint("add q", i), "250", "data", "", "commit x", "250 250", "close", "")
		})
	}
	clients.Wait()
	for _, m := range n.Messages() {
		if len(m.To) != 2 || m.To[0][1:] != m.To[1][1:] {
			t.Errorf("a message for %q", m.To)
		}
	}
	h := n.servers.allHosts()[0]
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.busy() != 0 || len(h.nets) != 0 || len(h.paused) != 0 {
		t.Errorf("%d busy, %d paused, networks %v", h.busy(), len(h.paused), h.nets)
	}
}
