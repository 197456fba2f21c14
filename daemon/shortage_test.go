package daemon

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/policy/problem"
)

func TestShortMemoryIsAProblemThatEnds(t *testing.T) {
	now := time.Now()
	p := &pod{Peer: cluster.New(cluster.Config{Memory: 1 << 20, Now: func() time.Time { return now }})}
	want := func(when string, kinds ...string) {
		t.Helper()
		var got []string
		for _, one := range watchMemory(p, nil).problems() {
			if got = append(got, one.Subject); one.Code != problem.MemoryShort || one.Remedy == "" {
				t.Errorf("%s: %+v", when, one)
			}
		}
		if !slices.Equal(got, kinds) {
			t.Errorf("%s: %q, want %q", when, got, kinds)
		}
	}
	put := func(kind byte, n int, value string) {
		for i := range n {
			p.Put(kind, [16]byte{byte(i), byte(i >> 8)}, []byte(value), 24*time.Hour)
		}
	}
	put(numbering.VoteRegister, 200, "x")
	p.Put(numbering.ListRegister, [16]byte{}, make([]byte, 513), time.Hour)
	want("with room, and a value that is too long")
	put(numbering.VoteRegister, 250, "x")
	put(numbering.ListRegister, 1000, "x")
	for n := range 20_000 {
		p.FirstSeen(t.Context(), fmt.Append(nil, n))
		p.Count(fmt.Append(nil, n), 1, 0, 0)
	}
	want("after a flood", "greylist", "register", "report", "reputation")
	put(numbering.VoteRegister, 50, "")
	want("after some undos", "greylist", "register", "reputation")
	now = now.Add(refusalShown)
	want("later", "reputation")
	now = now.Add(365 * 24 * time.Hour)
	want("much later")
}
