package cluster

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/netip"
	"runtime"
	"sync"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// In these tests the pods communicate over loopback and find each other by memberlist, also under
// the race detector. The tests wait for results, however long they take on this machine.

// loopTime is how long a test waits for a result: a minute, more than anything takes on a busy
// machine.
const loopTime = time.Minute

// checkLeaks is smtptest.CheckLeaks, but also waits for memberlist: a probe that was under way at
// its shutdown runs until its time-out.
func checkLeaks(t testing.TB) {
	smtptest.CheckLeaks(t)
	t.Cleanup(func() {
		stacks := make([]byte, 1<<20)
		smtptest.Await(t, loopTime, "end of memberlist's probes", func() bool {
			return !bytes.Contains(stacks[:runtime.Stack(stacks, true)], []byte("hashicorp/memberlist"))
		})
	})
}

// startLoop runs a pod until the test ends or stop is called. stop returns when the pod has
// stopped.
func startLoop(t testing.TB, c Config, known ...*Peer) (p *Peer, stop func()) {
	t.Helper()
	c.Address = "127.0.0.1:0"
	c.Peers = []string{"127.0.0.1:9"} // discard: nobody listens
	for _, other := range known {
		c.Peers = append(c.Peers, other.Members()[0].Address)
	}
	if c.Secrets == nil {
		c.Secrets = [][]byte{testSecret}
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	c.Memory = cmp.Or(c.Memory, 32<<20)
	p = New(c)
	if len(known) == 0 {
		p.searchTime = 0 // there is no other pod
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- p.Run(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("Run: %v", err)
		}
	})
	t.Cleanup(stop)
	smtptest.Await(t, loopTime, "pod that is ready", func() bool { return p.Ready() == nil })
	return p, stop
}

func TestLoopback(t *testing.T) {
	smtptest.Long(t)
	checkLeaks(t)
	first, _ := startLoop(t, Config{Name: "pod"})
	pods := []*Peer{first}
	for range 4 {
		p, _ := startLoop(t, Config{Name: "pod"}, first)
		pods = append(pods, p)
	}
	smtptest.Await(t, loopTime, "stream between all", func() bool {
		for _, p := range pods {
			for _, m := range p.Members() {
				if m.State != Ready {
					return false
				}
			}
			if len(p.Members()) != len(pods) {
				return false
			}
		}
		return true
	})

	var working sync.WaitGroup
	for i, p := range pods {
		working.Go(func() {
			chance := rand.New(rand.NewPCG(uint64(i), 0))
			for range 500 {
				busy(p, chance, 300)
			}
			p.Handle(1, func(_ context.Context, b []byte) []byte { return fmt.Append(b, i) })
		})
	}
	working.Wait()
	apart := "not compared"
	defer func() {
		if t.Failed() {
			t.Log(apart)
		}
	}()
	smtptest.Await(t, loopTime, "same knowledge", func() bool {
		apart = ""
		for _, p := range pods[1:] {
			apart = cmp.Or(apart, difference(first, p, 0.01), difference(p, first, 0.01))
		}
		return apart == ""
	})
	n := 0
	for m, b := range first.Call(t.Context(), 1, []byte("x")) {
		if n++; string(b) == "" {
			t.Errorf("%s does not answer", m.Name)
		}
	}
	if n != 4 {
		t.Errorf("%d pods were asked", n)
	}
}

// TestSameNameElsewhere starts a pod with the name of another one at a new address, before the
// others know that the old one has gone. They must treat it as a different pod.
func TestSameNameElsewhere(t *testing.T) {
	smtptest.Long(t)
	checkLeaks(t)
	first, _ := startLoop(t, Config{Name: "a"})
	second, stop := startLoop(t, Config{Name: "b"}, first)
	second.Put(1, key(1), []byte("x"), time.Hour)
	third, _ := startLoop(t, Config{Name: "b"}, first)
	if v, ok := third.Get(1, key(1)); !ok || string(v) != "x" {
		t.Errorf("the new one has %q, %v", v, ok)
	}
	stop()
	smtptest.Await(t, loopTime, "pod that has gone", func() bool { return len(first.Members()) == 2 })
}

// TestRunAgain lets a pod leave and come back, as it does when the process that was to replace it
// fails. Entries that it got meanwhile are known to all pods.
func TestRunAgain(t *testing.T) {
	smtptest.Long(t)
	checkLeaks(t)
	first, _ := startLoop(t, Config{Name: "a"})
	second, stop := startLoop(t, Config{Name: "b"}, first)
	stop()
	smtptest.Await(t, loopTime, "pod that has gone", func() bool { return len(first.Members()) == 1 })
	first.Put(1, key(1), []byte("x"), time.Hour)
	second.Put(1, key(2), []byte("y"), time.Hour)

	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if err := second.Run(ctx); err != nil {
			t.Errorf("Run: %v", err)
		}
	})
	for i, p := range []*Peer{first, second} {
		smtptest.Await(t, loopTime, "value of the other pod", func() bool { _, ok := p.Get(1, key(2-i)); return ok })
	}
	cancel()
	running.Wait()
}

func TestConfigCheck(t *testing.T) {
	good := Config{Peers: []string{"pods.test"}, Secrets: [][]byte{testSecret}}
	for name, c := range map[string]struct {
		change func(c *Config)
		ok     bool
	}{
		"nothing":             {func(c *Config) { *c = Config{} }, true},
		"a name":              {func(c *Config) {}, true},
		"a name with port":    {func(c *Config) { c.Peers = []string{"pods.test:7000"} }, true},
		"IPv6":                {func(c *Config) { c.Peers = []string{"fd00::1", "[fd00::1]", "[fd00::1]:7000"} }, true},
		"both addresses":      {func(c *Config) { c.Address, c.Advertise = "[::]:7000", "fd00::1" }, true},
		"no secret":           {func(c *Config) { c.Secrets = nil }, false},
		"short secret":        {func(c *Config) { c.Secrets = [][]byte{testSecret, testSecret[:31]} }, false},
		"bad port":            {func(c *Config) { c.Peers = []string{"pods.test:smtp"} }, false},
		"empty peer":          {func(c *Config) { c.Peers = []string{""} }, false},
		"name to listen on":   {func(c *Config) { c.Address = "localhost:7000" }, false},
		"no port":             {func(c *Config) { c.Address = "127.0.0.1" }, false},
		"any IPv6 address":    {func(c *Config) { c.Address = "[::]:7000" }, true},
		"name to be known by": {func(c *Config) { c.Advertise = "pod.test" }, false},
	} {
		config := good
		c.change(&config)
		if err := config.Check(); (err == nil) != c.ok {
			t.Errorf("%s: %v", name, err)
		}
	}
	bad := good
	bad.Secrets = nil
	if err := New(bad).Run(t.Context()); err == nil || errors.Is(err, context.Canceled) {
		t.Errorf("Run with a bad configuration: %v", err)
	}
}

// TestPortTaken checks that Run returns if it cannot listen on one of its ports.
func TestPortTaken(t *testing.T) {
	smtptest.CheckLeaks(t)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	taken := l.Addr().(*net.TCPAddr).Port
	for _, port := range []int{taken, taken - 1} { // the port of memberlist, and that of the streams
		p := New(Config{
			Address: fmt.Sprintf("127.0.0.1:%d", port), Peers: []string{"127.0.0.1"}, Redis: "redis://127.0.0.1:9",
			Secrets: [][]byte{testSecret}, Log: slog.New(slog.DiscardHandler),
		})
		if err := p.Run(t.Context()); err == nil {
			t.Errorf("port %d is taken, and there was no error", port)
		}
	}
}

// About one in 60 of the ports that are free for TCP is taken for UDP here.
func TestAnyPortIsFreeForBothProtocols(t *testing.T) {
	for range 500 {
		taken, err := net.ListenPacket("udp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer taken.Close()
	}
	for range 500 {
		both, err := newTransport(t.Context(), netip.MustParseAddrPort("127.0.0.1:0"), log.New(io.Discard, "", 0))
		if err != nil {
			t.Fatal(err)
		}
		_ = both.Shutdown() // it never fails
	}
}
