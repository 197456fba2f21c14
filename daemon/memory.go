package daemon

import (
	"fmt"
	"log/slog"
	"math"
	"os"
	"runtime/debug"

	"sluice/daemon/site"
	"sluice/policy/problem"
)

const (
	// memoryHeadroom is what limitMemory adds for everything except messages and sessions: 320 MiB.
	memoryHeadroom = 320 << 20
	// tenantMemory is what a tenant with a route needs while a reload has it twice: 16 KiB.
	tenantMemory = 16 << 10
	// tenantStep is the number of tenants by which the limit grows at a time.
	tenantStep = 1000
	// cgroupPercent is how much of a cgroup's memory Go may take. The rest is for the program's code,
	// socket buffers and the garbage collector's lag.
	cgroupPercent = 90
)

// limitMemory sets Go's soft memory limit, unless GOMEMLIMIT is set.
func (p *Proxy) limitMemory(state *site.State) {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(capMemory(p.countMemory(state), state.Config.ContainerMemory))
	}
}

// capMemory returns need, or less if the container or unit has less: above its limit, the kernel would
// kill the process before Go collects more often.
func capMemory(need, hard int64) int64 {
	if hard == 0 { // there is no limit, or no cgroup
		return need
	}
	return min(need, hard/100*cgroupPercent)
}

// countMemory returns the octets that the proxy may need in a state.
func (p *Proxy) countMemory(state *site.State) int64 {
	in := state.Setup.Policy
	limit := memoryHeadroom + int64(max(len(in.Tenants()), len(in.Routes()))/tenantStep*tenantStep)*tenantMemory
	for _, s := range p.services {
		if s.memory == nil {
			continue
		}
		more := s.memory(state.Config)
		limit += more
		if more < 0 || limit < 0 {
			return math.MaxInt64
		}
	}
	return limit
}

// watchContainer tells what the container's memory limit means for an unset limits.memory.
func watchContainer(here *site.Site, log *slog.Logger) service {
	return service{
		apply: func(next *site.State) {
			if c := next.Config; c.FollowsContainer() {
				log.Info("limits.memory follows the container's memory limit", "container_mib", c.ContainerMemory>>20, "memory_mib", c.MessageMemory()>>20)
			}
			for _, p := range checkContainer(next.Config) {
				log.Warn("the container is too small", "problem", p.What, "remedy", p.Remedy)
			}
		},
		problems: func() []problem.Problem { return checkContainer(here.Config()) },
	}
}

// checkContainer returns a problem if the container is too small for the largest messages.
func checkContainer(c site.Config) []problem.Problem {
	missing := c.CountMissingMemory()
	if missing == 0 {
		return nil
	}
	return []problem.Problem{{
		Code: problem.MemoryShort, Subject: "container", Severity: problem.Advice,
		What: fmt.Sprintf("Large messages can take Sluice to %d MiB of memory, but its container or unit is killed at %d MiB",
			(c.ContainerMemory+missing)>>20, c.ContainerMemory>>20),
		Remedy: "Raise that limit, or lower limits.max_message and content.unpack.memory. See docs/install.md#sizing.",
	}}
}
