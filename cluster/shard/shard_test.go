package shard

import (
	"fmt"
	"slices"
	"testing"

	"sluice/cluster"
)

func TestWhichPodsCount(t *testing.T) {
	members := []cluster.Member{{Name: "this"}, {Name: "ready", State: cluster.Ready}, {Name: "cut off", State: cluster.Unreachable}, {Name: "starting"}}
	if got := Ready(members); !slices.Equal(got, Pods{"this", "ready"}) {
		t.Errorf("Ready: %q", got)
	}
	if got := Alive(members); !slices.Equal(got, Pods{"cut off", "ready"}) {
		t.Errorf("Alive: %q", got)
	}
}

// The packages that use this one test that their assignments are those of the released versions.
func TestOnlyTheShareOfALostPodMoves(t *testing.T) {
	before, after := Pods{"a", "b", "c"}, Pods{"a", "b"}
	for _, hash := range []Hash{SHA256, XXH3} {
		shares := map[string]int{}
		for i := range 300 {
			key := fmt.Sprint(i)
			owner := func(p Pods) string {
				first := slices.DeleteFunc(slices.Clone(p), func(pod string) bool { return p.Rank(pod, key, hash) > 0 })
				if len(first) != 1 {
					t.Fatalf("key %s belongs to %q", key, first)
				}
				return first[0]
			}
			was := owner(before)
			if shares[was]++; was != "c" && owner(after) != was {
				t.Errorf("key %s has moved from %s", key, was)
			}
		}
		if min(shares["a"], shares["b"], shares["c"]) < 70 {
			t.Errorf("shares: %v", shares)
		}
	}
}
