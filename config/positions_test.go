package config

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

func TestPositionsActLikeAMap(t *testing.T) {
	random, want := rand.New(rand.NewPCG(3, 4)), map[string]Position{}
	var got positions
	items := []string{"tenants[0]", "tenants[2]", "tenants[02]", "routes[2]", "routes[]", "routes[1", "relay.routes[2]"}
	for i := range 20_000 {
		path := items[random.IntN(len(items))] + []string{"", ".name", fmt.Sprintf(".block[%d]", random.IntN(2*maxSpots))}[random.IntN(3)]
		if at, ok := got.get(path); at != want[path] || ok != (at != Position{}) {
			t.Fatalf("step %d: %s is at %v (%t), want %v", i, path, at, ok, want[path])
		}
		if random.IntN(4) == 0 {
			got.delete(path)
			delete(want, path)
		} else {
			want[path] = Position{fmt.Sprint("f", i%3), i, i % 7}
			got.set(path, want[path])
		}
	}
}
