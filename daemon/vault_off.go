package daemon

import (
	"context"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cluster/store"
	"sluice/internal/pace"
	"sluice/policy/problem"
	"sluice/quarantine/vault"
)

const (
	sayMailLeft = "The stores still have mail that waits for its server, but there is no vault to deliver it"
	// leftEvery is how often the stores are asked again, while they have such mail or do not answer: every 10 minutes.
	leftEvery = 10 * time.Minute
)

// watchMailLeft returns the service of a proxy without a vault, whose stores may be those of one that was turned off.
func watchMailLeft(stores store.Set, log *slog.Logger) service {
	var left atomic.Bool
	return service{
		run: func(ctx context.Context) {
			for {
				waits, err := vault.HasWaitingMail(ctx, stores.Stores())
				if waits && !left.Load() {
					log.Warn("the stores still have waiting mail, but there is no vault to deliver it")
				}
				left.Store(waits || err != nil && left.Load())
				if !waits && err == nil || !pace.Sleep(ctx, leftEvery) {
					return
				}
			}
		},
		problems: func() []problem.Problem {
			if !left.Load() {
				return nil
			}
			return []problem.Problem{{
				Code: problem.SpoolStranded, Subject: "vault.key",
				What: sayMailLeft, Remedy: "Sluice has accepted this mail, so nobody will send it again. Put vault.key back and restart, until no mail waits. The routes need no spool for that.",
			}}
		},
		gauges: func(w io.Writer) {
			if left.Load() { // it is not counted, but raises the alert
				metrics.WriteGaugeUint64(w, "sluice_spool_stranded", 1)
			}
		},
	}
}
