package daemon

import (
	"testing"

	"sluice/policy"
	"sluice/test/released"
)

// The removal of the mailbox jo@store.test is in the checkpoint, and that of eva@store.test in the journal. max@store.test
// was removed too, but was only a further address.
func TestReleasedRemovedMailboxesStayApart(t *testing.T) {
	released.Eleventh.Bubble(t, func(t *testing.T, _ released.Tokens) {
		inForce := startOnBucket(t, released.Eleventh, "bucket", "").site.Policy()
		for name, want := range map[string]bool{"jo": false, "eva": false, "max": true, "sue": true} {
			if _, got := inForce.MainAddress(policy.Mailbox{Local: name, Domain: "store.test"}); got != want {
				t.Errorf("%s@store.test is joined: %v, want %v", name, got, want)
			}
		}
	})
}
