package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cluster"
	"sluice/cmd/proxy/internal/process"
)

// A pod is this process as a member of the cluster.
type pod struct {
	*cluster.Peer

	mu    sync.Mutex // guards leave
	leave func()     // stops Run and waits for it; nil: it does not run
}

// newPod returns this process's pod.
func (p *program) newPod(conf *loaded) *pod {
	s := conf.ClusterSettings()
	s.Secrets = conf.PodSecrets(p.from.Secrets)
	s.Log, s.Version = p.log, build().Version
	s.ConfigHash = func() string { return p.state.Load().conf.Hash }
	s.SharedHash = func() string { return p.state.Load().conf.SharedHash }
	return &pod{Peer: cluster.New(s)}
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

// readyEvery is how often a starting process checks whether it has all data: every 10 ms.
const readyEvery = 10 * time.Millisecond

// enter gets the data of the old process, if there is one, and of the other pods. It returns when
// it has all data, after about 30 s at the latest, or when ctx ends.
func (p *program) enter(ctx context.Context, running *sync.WaitGroup, failed func(error)) {
	if err := p.from.Learn(p.pod.Peer); err != nil {
		p.log.Warn("what the older process remembers is not known here", "reason", err)
	}
	p.pod.join(failed)
	running.Go(func() { p.runPeople(ctx) })
	running.Go(func() { p.runKeeper(ctx) })
	if p.pod.Ready() != nil {
		p.log.Info("first learns what the other pods know; connections wait until then, 15 s at the most")
	}
	look := time.NewTicker(readyEvery)
	defer look.Stop()
	for {
		err := cmp.Or(p.pod.Ready(), p.book.Ready(), p.keeper.ready())
		if err == nil {
			p.renewPolicy()
			p.renewLists()
			_ = p.guard.Renew(ctx) // it is tried again
			p.startLearner(ctx)
			if p.desk != nil {
				p.desk.Renew()
			}
			return
		}
		p.notReady("starting: " + err.Error())
		select {
		case <-look.C:
		case <-ctx.Done():
			return
		}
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
