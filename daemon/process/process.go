package process

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"syscall"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"golang.org/x/sys/unix"

	"sluice/mail/dns"
)

// noCore is the limit for core dumps: 1 byte. With 0 the kernel would still start a handler behind a pipe
// (core(5)).
const noCore = 1

// ForbidCores keeps messages in memory from being written to a file: there are no core dumps, and no debugger can
// attach.
func ForbidCores() error {
	if err := unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0); err != nil {
		return os.NewSyscallError("prctl", err)
	}
	return os.NewSyscallError("setrlimit", syscall.Setrlimit(unix.RLIMIT_CORE, &syscall.Rlimit{Cur: noCore, Max: noCore}))
}

// otherDescriptors is the number of descriptors needed besides those of sessions: one for each DNS
// query of a module, and 256 for listeners, admin and server sessions that are being closed.
const otherDescriptors = 256 + dns.ModuleQuestions

// DescriptorsFor returns how many file descriptors the process needs for this many sessions.
func DescriptorsFor(sessions int) uint64 { return uint64(sessions)*2 + otherDescriptors }

// RaiseDescriptors raises the soft limit of file descriptors to the hard limit, and returns it.
func RaiseDescriptors() (uint64, error) {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return 0, os.NewSyscallError("getrlimit", err)
	}
	if limit.Cur < limit.Max {
		limit.Cur = limit.Max
		if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
			return 0, os.NewSyscallError("setrlimit", err)
		}
	}
	return limit.Cur, nil
}

// QuietLibraries logs messages of libraries at level debug. One of them says that package metrics
// cannot read /proc/self/io, which is normal for a process that forbids core dumps.
func QuietLibraries(to *slog.Logger) {
	log.SetFlags(0)
	log.SetOutput(slog.NewLogLogger(to.Handler(), slog.LevelDebug).Writer())
}

// Notify sends a state to systemd, if that started us (sd_notify). Errors do not matter.
func Notify(state string) {
	_, _ = daemon.SdNotify(false, state)
}

// NotifyReloading tells systemd that a reload has begun, with the time of the monotonic clock.
// READY=1 ends the reload.
func NotifyReloading() {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &now); err != nil {
		return
	}
	Notify(fmt.Sprintf("%s\nMONOTONIC_USEC=%d", daemon.SdNotifyReloading, now.Nano()/1000))
}

// Watchdog reports to systemd's watchdog while alive returns true, until ctx ends.
func Watchdog(ctx context.Context, alive func() bool) {
	interval, err := daemon.SdWatchdogEnabled(false)
	if err != nil || interval == 0 {
		return
	}
	Notify(daemon.SdNotifyWatchdog) // after two live upgrades in a row, the first interval would end too late
	Every(ctx, interval/2, func() {
		if alive() {
			Notify(daemon.SdNotifyWatchdog)
		}
	})
}

// Go's garbage collector lets the heap grow by a fixed factor. A busy proxy with few sessions has a live
// heap of some megabytes and would collect a hundred times a second; with ten thousand waiting senders
// the same factor wastes memory. So the factor is adjusted after each collection.
const (
	// heapFloor is the heap size below which nothing is collected: 64 MiB, which every mail server has.
	heapFloor = 64 << 20
	// leastGrowth is how much a large heap may grow before the next collection: 40 %.
	leastGrowth = 40
	// mostGrowth is the growth from Go's smallest heap, 4 MiB, to heapFloor, in percent.
	mostGrowth = heapFloor / (4 << 20) * 100
	// idleCollection is how often garbage is collected in an idle process: every 10 s. Each time
	// the stacks of idle sessions shrink by half.
	idleCollection = 10 * time.Second
)

// growthFor returns by how many percent a live heap of this size may grow before a collection.
func growthFor(live uint64) int {
	if live == 0 {
		return mostGrowth
	}
	if live >= heapFloor {
		return leastGrowth
	}
	return int(min(max((heapFloor-live)*100/live, leastGrowth), mostGrowth))
}

// A pacer adjusts the growth after each collection, by a finalizer that renews itself.
type pacer struct {
	live   []metrics.Sample
	growth int
}

// PaceCollector starts a pacer, unless GOGC is set.
func PaceCollector() {
	if os.Getenv("GOGC") == "" {
		p := &pacer{live: []metrics.Sample{{Name: "/gc/heap/live:bytes"}}}
		p.collected()
	}
}

func (p *pacer) collected() {
	metrics.Read(p.live)
	growth := growthFor(p.live[0].Value.Uint64())
	// Setting it stops all goroutines for a moment.
	if d := growth - p.growth; d > p.growth/8 || -d > p.growth/8 {
		debug.SetGCPercent(growth)
		p.growth = growth
	}
	runtime.SetFinalizer(p, (*pacer).collected)
}

// CollectIdle collects garbage if the heap is large and nothing else has caused a collection for a while,
// until ctx ends. It returns the free memory to the system at once: the runtime would take minutes, and
// keep as much as the heap may grow.
func CollectIdle(ctx context.Context) {
	used := []metrics.Sample{
		{Name: "/gc/cycles/total:gc-cycles"},
		{Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/memory/classes/heap/stacks:bytes"},
		{Name: "/gc/heap/live:bytes"},
	}
	last, idleRounds := uint64(0), 0
	Every(ctx, idleCollection, func() {
		metrics.Read(used)
		cycles := used[0].Value.Uint64()
		// A heap that is mostly settings gains nothing by a second one, and each collection takes a second.
		settled := used[3].Value.Uint64() > 2*heapFloor+8*used[2].Value.Uint64() && used[1].Value.Uint64() < used[3].Value.Uint64()+heapFloor
		if cycles == last && !(settled && idleRounds > 0) && used[1].Value.Uint64()+used[2].Value.Uint64() > heapFloor {
			debug.FreeOSMemory()
			cycles, idleRounds = cycles+1, idleRounds+1
		} else if cycles != last {
			idleRounds = 0
		}
		last = cycles
	})
}

// Every calls f at each interval until ctx ends.
func Every(ctx context.Context, interval time.Duration, f func()) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			f()
		}
	}
}
