package spool

import (
	"time"

	"sluice/cluster/shard"
)

// helpAfter is how long mail is left to its own pod: 5 minutes. That pod may be the only one that does not reach the
// server, or of a version without a spool.
const helpAfter = 5 * time.Minute

// isOurs reports whether a mailbox is the share of this pod, the first of those that are ready. Shares only keep pods
// out of each other's way. The claims see to it that mail is delivered once, even if pods count different ones.
// Only while full stores refuse claims does that depend on the shares.
func isOurs(ready shard.Pods, box string) bool { return ready.Rank(ready[0], box, shard.SHA256) == 0 }
