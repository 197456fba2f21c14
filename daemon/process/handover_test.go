package process

import (
	"io"
	"log/slog"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"sluice/cluster"
)

func TestSlowSuccessorGetsTheData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := slog.New(slog.DiscardHandler)
		old := cluster.New(cluster.Config{Name: "pod", Log: log})
		old.FirstSeen(t.Context(), []byte("sender"))
		ours, theirs := net.Pipe()
		defer theirs.Close()
		go attachSuccessor(old, ours)
		time.Sleep(handoverWait - time.Second)

		young := cluster.New(cluster.Config{Name: "pod", Secrets: old.Secrets(), Log: log})
		if err := young.Attach(theirs); err != nil {
			t.Fatal(err)
		}
		if _, known := young.FirstSeen(t.Context(), []byte("sender")); !known {
			t.Error("the new process has forgotten a sender")
		}
	})
}

func TestSuccessorThatDiesIsNotAwaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		theirs.Close()
		attachSuccessor(cluster.New(cluster.Config{Log: slog.New(slog.DiscardHandler)}), ours)
		if _, err := ours.Read(nil); err != io.ErrClosedPipe {
			t.Errorf("our end is still open: %v", err)
		}
	})
}
