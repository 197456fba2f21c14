//go:build integration

package settings

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"syscall"
	"testing"

	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/test/smtptest"
)

// TestRealStore keeps changes in a real S3 server, and has another process find them there.
func TestRealStore(t *testing.T) {
	server := smtptest.StartS3(t, "key", "secret", "mail")
	s, err := store.Open(store.Config{
		URL: server.URL, Bucket: "mail", Region: "us-east-1", AccessKey: "key", SecretKey: "secret",
	})
	if err != nil {
		t.Fatal(err)
	}
	start := func() (*Book, func()) {
		b := Open(Config{Stores: []store.Store{s}, Keys: seal.New([]byte("a secret")), Log: slog.New(slog.DiscardHandler)})
		return b, run(t, b)
	}
	b, stop := start()
	var putting sync.WaitGroup
	for i := range 20 {
		putting.Go(func() {
			if err := b.Put(context.Background(), Author{Name: "ann"}, allow("ann@school.test", fmt.Sprintf("a%d@y.test", i))); err != nil {
				t.Error(err)
			}
		})
	}
	putting.Wait()
	if err := b.journals[0].writeCheckpoint(t.Context()); err != nil {
		t.Error(err)
	}
	server.Signal(syscall.SIGKILL)
	if err := b.Put(t.Context(), Author{Name: "ann"}, allow("ann@school.test", "early@y.test")); err != ErrNotSaved {
		t.Errorf("without the server: %v", err)
	}
	server.Start()
	if err := b.Put(t.Context(), Author{Name: "ann"}, allow("ann@school.test", "last@y.test")); err != nil {
		t.Errorf("with the server again: %v", err)
	}
	stop()
	b, stop = start()
	defer stop()
	if n := len(b.Of("ann@school.test", Allow)); n != 21 || b.Incomplete() {
		t.Errorf("%d of 21 entries are there, incomplete: %v", n, b.Incomplete())
	}
}
