package cluster

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"runtime"
	"syscall"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// TestHandOver replaces the process of a single pod by another one. While both run, they have the
// same entries, and the new one keeps them.
func TestHandOver(t *testing.T) {
	smtptest.CheckLeaks(t)
	before := New(Config{Name: "pod", Log: slog.New(slog.DiscardHandler)})
	before.FirstSeen(t.Context(), []byte("x"))
	before.Passed([]byte("friend"), netOf(1), "a.test")
	before.Put(1, key(1), []byte("old"), time.Hour)
	before.Handle(1, func(context.Context, []byte) []byte { return []byte("history") })

	after := New(Config{Name: "pod", Secrets: before.Secrets(), Log: slog.New(slog.DiscardHandler)})
	a, b := socketPair(t)
	learned := make(chan error, 1)
	go func() { learned <- before.Attach(a) }()
	if err := errors.Join(after.Attach(b), <-learned); err != nil {
		t.Fatal(err)
	}
	if _, known := after.FirstSeen(t.Context(), []byte("x")); !known || !after.Known([]byte("friend")) {
		t.Error("the new process has forgotten somebody")
	}
	for m, history := range after.Call(t.Context(), 1, nil) {
		if string(history) != "history" || m.Address != "" {
			t.Errorf("%v answers %q", m, history)
		}
	}
	for _, p := range []*Peer{before, after} {
		p.FirstSeen(t.Context(), []byte(p.name))
	}
	if _, known := after.FirstSeen(t.Context(), []byte(before.name)); !known {
		t.Error("the new process does not know what the old one saw last")
	}
	if _, known := before.FirstSeen(t.Context(), []byte(after.name)); !known {
		t.Error("the old process does not know what the new one saw")
	}
	before.Put(1, key(2), []byte("last"), time.Hour)
	before.Flush()
	if v, _ := after.Get(1, key(2)); string(v) != "last" {
		t.Error("the new process lacks what the old one told it at the end")
	}
	a.Close() // the old process ends
	smtptest.Await(t, loopTime, "end of the stream", func() bool { return len(after.Members()) == 1 })
	if v, ok := after.Get(1, key(1)); !ok || string(v) != "old" {
		t.Errorf("the value is %q, %v", v, ok)
	}
	if err := after.Attach(b); err == nil {
		t.Error("a closed connection is no error")
	}
}

// socketPair returns both ends of a socket pair, like those of two processes.
func socketPair(t *testing.T) (a, b net.Conn) {
	t.Helper()
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	var ends [2]net.Conn
	for i, fd := range fds {
		f := os.NewFile(uintptr(fd), "pair")
		if ends[i], err = net.FileConn(f); err != nil {
			t.Fatal(err)
		}
		f.Close()
		t.Cleanup(func() { ends[i].Close() })
	}
	return ends[0], ends[1]
}

// TestAloneCostsNothing checks that a single pod has no goroutine, and hardly any memory until it
// has entries.
func TestAloneCostsNothing(t *testing.T) {
	smtptest.CheckLeaks(t)
	goroutines, before := runtime.NumGoroutine(), smtptest.Heap()
	p := New(Config{Log: slog.New(slog.DiscardHandler)})
	if p.Ready() != nil || len(p.Members()) != 1 {
		t.Errorf("ready: %v, members: %v", p.Ready(), p.Members())
	}
	for n := range 100 {
		p.FirstSeen(t.Context(), triplet(n))
		p.Count(triplet(n), 1, 0, 0)
		p.Put(1, key(n), []byte("x"), time.Hour)
	}
	if n := runtime.NumGoroutine(); n > goroutines {
		t.Errorf("%d goroutines more", n-goroutines)
	}
	if n := smtptest.Heap() - before; n > 2<<20 {
		t.Errorf("it takes %d octets", n)
	}
	if n := p.ring.lastNumber(); n != 0 {
		t.Errorf("%d changes are kept for nobody", n)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := p.Run(ctx); err != nil {
		t.Error(err)
	}
}

// TestFullLocalState checks that memberlist never sends entries, even if all tables are full.
func TestFullLocalState(t *testing.T) {
	p := New(Config{Memory: 1 << 20, Log: slog.New(slog.DiscardHandler)})
	for n := range 100_000 {
		p.tables.greylist.update(now, subjectOf(n), func(v *firstSeen) { v.at = now })
	}
	g := &gossip{card: p.card}
	if n := len(g.LocalState(true)) + len(g.GetBroadcasts(0, 1400)); n != 0 {
		t.Errorf("%d octets of state", n)
	}
	if n := len(g.NodeMeta(512)); n > 128 {
		t.Errorf("%d octets about the pod", n)
	}
}
