package daemon

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"sluice/cluster/shard"
	"sluice/cluster/store/sealed"
	"sluice/daemon/site"
	"sluice/filter/reports/origin"
	"sluice/internal/pace"
)

// openOrigins returns what lets recent messages be reported by their id.
func openOrigins(conf site.Config, stores *storage, pod *pod, log *slog.Logger) (*origin.Memory, service) {
	archive := &origin.Archive{Objects: sealed.Objects{Stores: stores.Set, Keys: stores.keys}, Keep: conf.Reports.Keep, Conceal: pod.reports.Conceal}
	m := origin.New(pod, archive)
	s := service{stop: func() { leaveOrigins(m, pod, log) }}
	if len(stores.Stores()) > 0 {
		s.run = func(ctx context.Context) {
			var running sync.WaitGroup
			defer running.Wait()
			running.Go(func() { expireOrigins(ctx, archive, stores, pod) })
			m.Run(ctx)
		}
	}
	return m, s
}

// expireOrigins has one pod delete old origins each hour. Without reports.keep it deletes what is left, and returns.
func expireOrigins(ctx context.Context, archive *origin.Archive, stores *storage, pod *pod) {
	for wait := 5 * time.Minute; pace.Sleep(ctx, wait); wait = time.Hour {
		isOurs := shard.Ready(pod.Members()).Rank(pod.Name(), "origins", shard.XXH3) == 0
		if isOurs && archive.Expire(ctx, stores.clock.Earliest()) == nil && archive.Keep == 0 {
			return
		}
	}
}

// leaveOrigins gives the origins to the new process of a live upgrade, and the latest to the stores.
func leaveOrigins(m *origin.Memory, pod *pod, log *slog.Logger) {
	ctx, cancel := context.WithTimeout(context.Background(), leaveWait)
	defer cancel()
	for _, other := range pod.Members()[1:] {
		if other.Address == "" && !m.HandOver(ctx, other.Name) {
			log.Warn("the new process has not taken the fingerprints of recent messages")
		}
	}
	if err := m.Flush(ctx); err != nil {
		log.Warn("not saved at the stop", "what", "the fingerprints of the latest messages", "reason", err.Error())
	}
}
