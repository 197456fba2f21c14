package settings

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"sync"
	"syscall"
	"testing"

	"sluice/cluster"
	"sluice/test/smtptest"
)

// TestTakeOver: a process gets the changes that no store has from the process before it, over the
// connection of a hand-over.
func TestTakeOver(t *testing.T) {
	smtptest.CheckLeaks(t)
	log := slog.New(slog.DiscardHandler)
	old := cluster.New(cluster.Config{Log: log})
	before := Open(Config{Pods: old, Log: log})
	stop := run(t, before)
	defer stop()
	if err := before.Put(t.Context(), Author{Name: "ann"}, allow("ann@school.test", "a0@y.test")); err != nil {
		t.Fatal(err)
	}

	young := cluster.New(cluster.Config{Secrets: old.Secrets(), Log: log})
	a, b := socketPair(t)
	go old.Attach(a)
	if err := young.Attach(b); err != nil {
		t.Fatal(err)
	}
	after := Open(Config{Pods: young, Log: log})
	defer run(t, after)()
	if len(after.Of("ann@school.test", Allow)) != 1 {
		t.Error("it is ready, and does not know what people changed")
	}
	if err := before.Put(t.Context(), Author{Name: "ann"}, allow("ann@school.test", "a1@y.test")); err != nil {
		t.Fatal(err)
	}
	if len(after.Of("ann@school.test", Allow)) != 2 {
		t.Error("it does not know the last change")
	}
	a.Close()
	b.Close()
}

// TestPods has three pods that found each other make 100 changes each at once.
func TestPods(t *testing.T) {
	smtptest.Long(t)
	log := slog.New(slog.DiscardHandler)
	var books []*Book
	known := []string{smtptest.FreeAddr(t)} // nobody listens
	for range 3 {
		peer := cluster.New(cluster.Config{Name: "pod", Secrets: [][]byte{[]byte("a secret that only these tests have")}, Address: "127.0.0.1:0", Peers: known, Log: log})
		ctx, cancel := context.WithCancel(context.Background())
		ended := make(chan error, 1)
		go func() { ended <- peer.Run(ctx) }()
		t.Cleanup(func() { cancel(); <-ended })
		smtptest.Await(t, patience, "pod that is ready", func() bool { return peer.Ready() == nil })
		known = append(known, peer.Members()[0].Address)
		b := Open(Config{Pods: peer, Log: log})
		t.Cleanup(run(t, b))
		books = append(books, b)
		smtptest.Await(t, patience, "connections", func() bool { return len(peer.Members()) == len(books) })
	}
	var putting sync.WaitGroup
	for i := range 300 {
		putting.Go(func() {
			if err := books[i%3].Put(context.Background(), Author{Name: "it"}, allow("ann@school.test", fmt.Sprintf("a%d@y.test", i))); err != nil {
				t.Error(err)
			}
		})
	}
	putting.Wait()
	for _, b := range books { // at once, but for a machine that is too busy
		smtptest.Await(t, patience, "all changes on all pods", func() bool { return len(b.Of("ann@school.test", Allow)) == 300 })
	}
}

// run runs a Book and waits until it is ready. The result ends it.
func run(t *testing.T, b *Book) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { defer close(done); b.Run(ctx) }()
	smtptest.Await(t, patience, "records", func() bool { return b.Ready() == nil })
	return func() { cancel(); <-done }
}

// socketPair returns both ends of a pair of sockets, as two processes have them.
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
	}
	return ends[0], ends[1]
}
