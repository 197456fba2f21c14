package prepared

import (
	"math/rand/v2"
	"testing"
)

func TestTenantPushesOutOnlyItsOwn(t *testing.T) {
	const room = 1 << 20
	c, random, builds := NewCache[int, int](room), rand.New(rand.NewPCG(1, 2)), map[int]int{}
	get := func(tenant string, key, octets int) {
		if got := c.Get(tenant, key, func() (int, int) { builds[key]++; return key, octets }); got != key {
			t.Fatalf("%d has the value %d", key, got)
		}
		if c.all.octets > room {
			t.Fatalf("it has %d octets", c.all.octets)
		}
	}
	get("quiet", 0, room/2)
	for key := 1; key < 1000; key++ {
		get("busy", key, random.IntN(room/10))
	}
	get("quiet", 0, room/2)
	if get("busy", 1, 0); builds[0] != 1 || builds[1] != 2 {
		t.Errorf("the quiet tenant's value was built %d times, the busy one's first %d times", builds[0], builds[1])
	}
	if get("huge", -1, 2*room); len(c.tenants) != 0 || c.all.octets != 0 {
		t.Errorf("%d tenants with %d octets are left", len(c.tenants), c.all.octets)
	}
}
