//go:build integration

package dkim

import (
	"slices"
	"testing"
)

// wantPassesInOpenDKIM fails the test unless OpenDKIM accepts the messages that it can read.
func wantPassesInOpenDKIM(t *testing.T, messages []string) {
	t.Helper()
	var forOpenDKIM []string
	for _, message := range messages {
		message = asStored(message)
		if _, ok := readable([]byte("X-" + message)); ok {
			forOpenDKIM = append(forOpenDKIM, message)
		}
	}
	t.Logf("%d messages, %d of them for OpenDKIM", len(messages), len(forOpenDKIM))
	if len(forOpenDKIM) < len(messages)/5 {
		t.Error("OpenDKIM can read too few")
	}
	for some := range slices.Chunk(forOpenDKIM, 500) {
		for i, theirs := range openDKIM(t, some) {
			if theirs == "failed" {
				t.Errorf("OpenDKIM refuses %.900q", some[i])
			}
		}
	}
}

func TestSignOddMessagesForOpenDKIM(t *testing.T) { wantPassesInOpenDKIM(t, signOddMessages(t)) }

func TestSignCorpusForOpenDKIM(t *testing.T) { wantPassesInOpenDKIM(t, signCorpus(t)) }
