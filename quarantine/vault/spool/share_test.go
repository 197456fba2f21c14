package spool

import (
	"fmt"
	"testing"

	"sluice/cluster/shard"
)

// Version 3b7d52a5 has computed these. Each x is a mailbox of the first pod.
func TestSharesAreAsReleased(t *testing.T) {
	const want = "--x----x-x--xxx-x---x-xx----x-xx"
	pods, got := shard.Pods{"pod-0", "pod-1", "pod-2"}, ""
	for i := range len(want) {
		if isOurs(pods, fmt.Sprint("box", i)) {
			got += "x"
		} else {
			got += "-"
		}
	}
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
