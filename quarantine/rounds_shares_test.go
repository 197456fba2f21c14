package quarantine

import (
	"fmt"
	"testing"

	"sluice/cluster/shard"
)

// Version 3b7d52a5 has computed these. Each digit is the pod of a mailbox.
func TestSharesAreAsReleased(t *testing.T) {
	const want = "10210110002202202001010120220020"
	pods, got := shard.Pods{"pod-0", "pod-1", "pod-2"}, ""
	for i := range len(want) {
		for n, pod := range pods {
			if assigns(pods, fmt.Sprintf("user%d@y.test", i), pod) {
				got += fmt.Sprint(n)
			}
		}
	}
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
