// Package shard answers which pod does a piece of work, such as a mailbox's digest, without asking the other pods.
//
// A caller chooses the pods that count, with Ready or Alive, and a Hash, and ranks the pods for the work's key. If a pod
// comes or goes, only its share moves (rendezvous hashing). Pods of different versions run side by side and must
// compute the same, so no caller can change its choices.
package shard

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"github.com/zeebo/xxh3"

	"sluice/cluster"
)

// Pods are the names of the pods that share some work.
type Pods []string

// Ready returns this pod, which is the first of members, and then the others that are ready. It is for work that may
// be done twice: the share of a pod that cannot be reached is taken over.
func Ready(members []cluster.Member) (all Pods) {
	for i, m := range members {
		if i == 0 || m.State == cluster.Ready {
			all = append(all, m.Name)
		}
	}
	return all
}

// Alive returns the pods that are ready or cannot be reached, sorted, so that pods can compare their results. It is for
// work that must not be done twice: a pod that cannot be reached keeps its share.
func Alive(members []cluster.Member) (all Pods) {
	for _, m := range members {
		if m.State == cluster.Ready || m.State == cluster.Unreachable {
			all = append(all, m.Name)
		}
	}
	slices.Sort(all)
	return all
}

// A Hash turns the name of a pod and a key into the pod's weight for that key.
type Hash func(string) uint64

// SHA256 is a Hash: the first 64 bits.
func SHA256(text string) uint64 {
	sum := sha256.Sum256([]byte(text))
	return binary.BigEndian.Uint64(sum[:])
}

// XXH3 is a Hash.
func XXH3(text string) uint64 { return xxh3.HashString(text) }

// Rank returns how many of the pods come before pod for a key. The work is that of the pod with rank 0.
func (p Pods) Rank(pod, key string, hash Hash) (before int) {
	own := hash(pod + "\x00" + key)
	for _, other := range p {
		if other != pod && hash(other+"\x00"+key) > own {
			before++
		}
	}
	return before
}
