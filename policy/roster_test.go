package policy

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

// Lists are continued from any earlier one, and read in any order.
func TestListsOfSnapshotsStayApart(t *testing.T) {
	type state struct {
		names  *nameList
		routes *routeList
		has    map[string]bool
		want   []*Route
	}
	random := rand.New(rand.NewPCG(1, 2))
	states := []state{{&nameList{}, newRouteList(nil), map[string]bool{}, nil}}
	check := func(s state) {
		if want := slices.Sorted(maps.Keys(s.has)); !slices.Equal(s.names.all(), want) || s.names.len() != len(want) {
			t.Fatalf("%d names %v, want %v", s.names.len(), s.names.all(), want)
		}
		if !slices.Equal(s.routes.all(), s.want) {
			t.Fatal("the routes are those of another list")
		}
	}
	for range 2000 {
		s := states[max(0, len(states)-1-random.IntN(3))]
		name, added := fmt.Sprint("t", random.IntN(100)), []*Route{{}}
		next := state{s.names.toggle(name, !s.has[name]), s.routes.splice(nil, added), maps.Clone(s.has), slices.Concat(s.want, added)}
		if next.has[name] = true; s.has[name] {
			delete(next.has, name)
		}
		if states = append(states, next); random.IntN(20) == 0 {
			check(next)
		}
	}
	for _, s := range states {
		check(s)
	}
}
