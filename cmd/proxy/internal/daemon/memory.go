package daemon

import (
	"math"
	"os"
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"sluice/cmd/proxy/internal/site"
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
		debug.SetMemoryLimit(capMemory(p.countMemory(state), memlimit.FromCgroup))
	}
}

// capMemory returns need, or less if the container or unit has less: above its limit, the kernel would
// kill the process before Go collects more often.
func capMemory(need int64, cgroupLimit func() (uint64, error)) int64 {
	hard, err := cgroupLimit()
	if err != nil { // there is no limit, or no cgroup
		return need
	}
	return int64(min(uint64(need), hard/100*cgroupPercent))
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
		if limit += more; more < 0 || limit < 0 {
			return math.MaxInt64
		}
	}
	return limit
}
