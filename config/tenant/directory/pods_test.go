package directory

import (
	"fmt"
	"testing"

	"sluice/cluster/shard"
)

// Version 3b7d52a5 has computed these. Each digit is the first pod's place for a tenant.
func TestSharesAreAsReleased(t *testing.T) {
	const want = "11210211102100022202000000110210"
	pods, got := shard.Pods{"pod-0", "pod-1", "pod-2"}, ""
	for i := range len(want) {
		got += fmt.Sprint(place(pods, fmt.Sprint("tenant", i)))
	}
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
