package main

import (
	"math"
	"os"
	"runtime/debug"

	"sluice/cmd/proxy/internal/assemble"
	"sluice/cmd/proxy/internal/process"
	"sluice/policy"
)

const (
	// memoryHeadroom is what limitMemory adds for everything except messages and sessions: 320 MiB.
	memoryHeadroom = 320 << 20
	// sessionMemory is what a busy session needs for buffers and TLS, without its message: 64 KiB.
	sessionMemory = 64 << 10
	// tenantMemory is what a tenant with a route needs while a reload has it twice: 16 KiB.
	tenantMemory = 16 << 10
	// tenantStep is the number of tenants by which the limit grows at a time.
	tenantStep = 1000
)

// limitMemory sets Go's soft memory limit from the configuration, unless GOMEMLIMIT is set.
func limitMemory(c *loaded, in *policy.Snapshot) {
	if os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	limit := int64(c.Limits.Memory) + int64(c.Cluster.Memory) + int64(c.Tracking.Memory) + c.UnpackMemory() + memoryHeadroom + int64(c.Limits.Sessions)*sessionMemory
	if len(c.Stores) > 0 {
		limit += int64(c.Tracking.Memory) // for held mail that was read from them
	}
	if len(c.Antivirus.Engines) > 0 {
		limit += int64(c.Limits.Memory) / assemble.ScanShare
	}
	if limit >= 0 {
		limit += c.countLearningMemory() + int64(max(len(in.Tenants()), len(in.Routes()))/tenantStep*tenantStep)*tenantMemory
		limit += c.EventMemory()
	}
	if limit < 0 {
		limit = math.MaxInt64
	}
	debug.SetMemoryLimit(limit)
}

// listSockets returns the sockets that all listeners, admin and the console need.
func (l *loaded) listSockets() []process.Socket {
	wanted := make([]process.Socket, 0, len(l.Listeners)+1)
	for _, c := range l.Listeners {
		wanted = append(wanted, process.Socket{Name: c.Name, Address: string(c.Address)})
	}
	if l.Admin.Address != "" {
		wanted = append(wanted, process.Socket{Name: assemble.AdminSocket, Address: string(l.Admin.Address)})
	}
	if l.Console.Address != "" {
		wanted = append(wanted, process.Socket{Name: assemble.ConsoleSocket, Address: string(l.Console.Address)})
	}
	return wanted
}
