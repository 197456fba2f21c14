package spool

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"time"

	"sluice/cluster"
)

// helpAfter is how long mail is left to its own pod: 5 minutes. That pod may be the only one that does not reach the
// server, or of a version without a spool.
const helpAfter = 5 * time.Minute

// A crew is the pods that share the mailboxes: this one first, and the others that are ready. Shares only keep pods
// out of each other's way. The claims see to it that mail is delivered once, even if crews differ.
type crew []string

func crewOf(members []cluster.Member) (all crew) {
	for i, m := range members {
		if i == 0 || m.State == cluster.Ready {
			all = append(all, m.Name)
		}
	}
	return all
}

// isOurs reports whether a mailbox is this pod's. If a pod comes or goes, only its share moves (rendezvous hashing).
func (c crew) isOurs(box string) bool {
	own := weigh(c[0], box)
	return !slices.ContainsFunc(c[1:], func(pod string) bool { return weigh(pod, box) > own })
}

func weigh(pod, box string) uint64 {
	sum := sha256.Sum256([]byte(pod + "\x00" + box))
	return binary.BigEndian.Uint64(sum[:])
}
