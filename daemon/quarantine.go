package daemon

import (
	"log/slog"
	"math"
	"time"

	"sluice/daemon/site"
	"sluice/quarantine"
	"sluice/quarantine/vault/vaultaccess"
	"sluice/tracking"
)

// openQuarantine returns the desk for held mail.
func openQuarantine(conf site.Config, here *site.Site, mail *tracking.Log, pod *pod, stores *storage, vault *vaultaccess.Access, copies *reportedCopies, server mailServer, log *slog.Logger) (*quarantine.Desk, service) {
	watch := &digestWatch{now: time.Now}
	held := quarantine.New(quarantine.Config{
		Site: here, Mail: mail, Records: here.Book(), Pods: pod, Copies: copies, Watcher: watch, Stores: stores.Set, Vault: vault,
		Registers: digestRegisters(conf), Keys: stores.keys, Log: log, Deliver: server.Deliver,
	})
	return held, service{run: held.Run, problems: watch.problems, gauges: watch.writeGauges}
}

// memoryPerRegister is how much of cluster.memory allows one mailbox a register for its digests: 32 KiB.
// Registers get an eighth of it, one kind half of that, and some buckets are full at a quarter of that.
const memoryPerRegister = 32 << 10

// digestRegisters returns quarantine.Config.Registers.
func digestRegisters(c site.Config) int {
	if c.Cluster.Redis != "" {
		return math.MaxInt
	}
	return int(c.Cluster.Memory / memoryPerRegister)
}
