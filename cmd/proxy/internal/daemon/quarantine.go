package daemon

import (
	"math"
	"time"

	"sluice/cmd/proxy/internal/site"
	"sluice/quarantine"
)

// openQuarantine sets p.held.
func (p *Proxy) openQuarantine(conf site.Config) (service, error) {
	watch := &digestWatch{now: time.Now}
	p.held = quarantine.New(quarantine.Config{
		Site: watchedSite{p.site, watch}, Mail: p.mail, Records: p.site.Book(), Pods: p.pod, Stores: p.stores, Vault: p.deskVault(),
		Registers: digestRegisters(conf), Keys: p.keys, Log: p.log, Deliver: p.server.Deliver,
	})
	return service{run: p.held.Run, problems: watch.problems, gauges: watch.writeGauges}, nil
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
