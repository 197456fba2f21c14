package daemon

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cluster"
	"sluice/cluster/journal"
	"sluice/cluster/persist"
	"sluice/daemon/process"
	"sluice/daemon/site"
	"sluice/filter/reports/reported"
	"sluice/filter/sender"
)

// A pod is this process as a member of the cluster.
type pod struct {
	*cluster.Peer
	reports *reported.Index // modules ask it along with the labels and counts of a sender
	view    *persist.View   // nil without Redis

	mu    sync.Mutex // guards leave
	leave func()     // stops Run and waits for it; nil: it does not run
}

var _ sender.Reports = (*pod)(nil)

func (d *pod) LastReport(tenant, name string) (ham bool, age time.Duration, found bool) {
	return d.reports.LastReport(tenant, name)
}

func (d *pod) CountReports(tenant, name string) float32 { return d.reports.CountReports(tenant, name) }

// ReadAll is that of the Peer, but bridges the faults of Redis: see persist.IsStale.
func (d *pod) ReadAll(ctx context.Context, kind byte, f func(key [16]byte, value []byte, left time.Duration)) error {
	if d.view == nil {
		return d.Peer.ReadAll(ctx, kind, f)
	}
	return d.view.ReadAll(ctx, kind, f)
}

func (d *pod) ReadSince(ctx context.Context, kind byte, since journal.Position, f func(key [16]byte, value []byte, left time.Duration)) (journal.Reading, error) {
	if d.view == nil {
		return d.Peer.ReadSince(ctx, kind, since, f)
	}
	return d.view.ReadSince(ctx, kind, since, f)
}

func (d *pod) Save(ctx context.Context, kind byte, key [16]byte, value []byte, life time.Duration) error {
	if d.view == nil {
		return d.Peer.Save(ctx, kind, key, value, life)
	}
	return d.view.Save(ctx, kind, key, value, life)
}

func openPod(conf site.Config, inherited [][]byte, version string, inForce func() site.Config, log *slog.Logger) (*pod, service) {
	s := conf.ClusterSettings()
	s.Secrets = conf.PodSecrets(inherited)
	s.Log, s.Version = log, version
	s.ConfigHash = func() string { return inForce().Hash }
	s.SharedHash = func() string { return inForce().SharedHash }
	d := &pod{Peer: cluster.New(s)}
	if d.IsRemote() {
		d.view = &persist.View{Remote: d.Peer}
	}
	return d, service{
		ready: d.Ready,
		stop: func() {
			d.part()
			d.Flush() // to the new process after a hand-over
		},
		problems: d.redisProblems,
		gauges:   d.writeGauges,
		memory:   func(c site.Config) int64 { return int64(c.Cluster.Memory) },
	}
}

// join connects the pod to the others, unless it is connected already. It calls failed on an error.
func (d *pod) join(failed func(error)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.leave != nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if err := d.Run(ctx); err != nil {
			failed(fmt.Errorf("cluster: %w%s", err, process.ListenRemedy(err)))
		}
	})
	d.leave = func() {
		cancel()
		running.Wait()
	}
}

// part passes the pod's data to the others, disconnects it and releases its ports.
func (d *pod) part() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.leave != nil {
		d.leave()
		d.leave = nil
	}
}

func (d *pod) writeGauges(w io.Writer) {
	there, lag := 0, time.Duration(0)
	for _, m := range d.Members() {
		if m.State != cluster.Unreachable {
			there++
		}
		lag = max(lag, m.Lag)
	}
	metrics.WriteGaugeUint64(w, "sluice_gossip_members", uint64(there))
	metrics.WriteGaugeUint64(w, "sluice_gossip_members_expected", uint64(max(d.Expected(), 1)))
	metrics.WriteGaugeFloat64(w, "sluice_gossip_lag_seconds", lag.Seconds())
	metrics.WriteGaugeUint64(w, "sluice_cluster_engine_faults", uint64(len(d.RedisFaults())))
	fill := d.Fill()
	for _, kind := range slices.Sorted(maps.Keys(fill)) {
		metrics.WriteGaugeFloat64(w, fmt.Sprintf("sluice_cluster_fill{kind=%q}", kind), fill[kind])
	}
}
