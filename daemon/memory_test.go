package daemon

import (
	"math"
	"slices"
	"strings"
	"testing"

	"sluice/daemon/site"
)

func TestSoftMemoryLimitIsBelowTheCgroups(t *testing.T) {
	for _, c := range []struct{ need, hard, want int64 }{
		{3300, 3000, 2700},
		{2900, 3000, 2700},
		{2000, 3000, 2000},
		{math.MaxInt64, 3000, 2700},
		{3300, math.MaxInt64, 3300},
		{3300, 0, 3300},
	} {
		if got := capMemory(c.need, c.hard); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

func TestEachConfigurationFollowsTheContainer(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "off") // the other tests keep their memory
	p := newTestProgram(t, goodConfig(t, ""))
	watch := p.services[slices.IndexFunc(p.services, func(r row) bool { return r.name == "container" })]
	for _, c := range []struct {
		container, want int64 // MiB
		problem         string
	}{{256, 102, "358 MiB"}, {1024, 320, ""}, {0, 1024, ""}} {
		conf := mustLoad(t, goodConfig(t, ""))
		conf.ContainerMemory = c.container << 20
		state, err := p.use(site.Config{Loaded: conf})
		if err != nil {
			t.Fatal(err)
		}
		if got := state.Setup.Limits.Memory >> 20; got != c.want {
			t.Errorf("%+v: %d MiB", c, got)
		}
		if got := watch.problems(); (got == nil) != (c.problem == "") || got != nil && !strings.Contains(got[0].What, c.problem) {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
