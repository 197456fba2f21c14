package daemon

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"sluice/cluster/seal"
	"sluice/cluster/store/sealed"
	"sluice/daemon/site"
	"sluice/internal/pace"
	"sluice/policy/problem"
	"sluice/tracking"
)

const (
	// resealEvery is the pause between two rounds over a store: 30 s.
	resealEvery = 30 * time.Second
	// resealRounds is the number of complete rounds: 30, a quarter of an hour. Pods that are being replaced still
	// write with the old secret, last of all when they stop.
	resealRounds = 30
)

// openResealing seals what the stores have with the first secret, if there are several.
func openResealing(conf site.Config, storage *storage, archive *tracking.Archive, log *slog.Logger) service {
	secrets, stores := consoleSecrets(conf), storage.Stores()
	if len(secrets) < 2 || len(stores) == 0 {
		return service{}
	}
	unfinished := make([]atomic.Bool, len(stores))
	for i := range unfinished {
		unfinished[i].Store(true)
	}
	return service{
		run: func(ctx context.Context) {
			var running sync.WaitGroup
			for i, s := range stores {
				running.Go(func() {
					reseal(ctx, &sealed.Resealer{Store: archive.Edits.Guard(s, storage.keys), First: seal.New(secrets[0]), All: storage.keys}, &unfinished[i], log)
				})
			}
			running.Wait()
		},
		problems: func() (all []problem.Problem) {
			for i, s := range stores {
				if unfinished[i].Load() {
					all = append(all, problem.Problem{
						Code: problem.StoreResealing, Subject: s.Name(),
						What:   "The store " + s.Name() + " is being re-encrypted with the first console.secret",
						Remedy: "Keep the other secrets until this notice clears. The store must answer, and have room.",
					})
				}
			}
			return all
		},
	}
}

func reseal(ctx context.Context, r *sealed.Resealer, unfinished *atomic.Bool, log *slog.Logger) {
	for rounds, total := 0, 0; rounds < resealRounds; {
		n, err := r.Reseal(ctx)
		total += n
		if was := unfinished.Swap(err != nil); err == nil { // else the store has a status line of its own
			rounds++
			if was || n > 0 {
				log.Info("a store needs only the first secret", "store", r.Store.Name(), "sealed_anew", n)
			}
		}
		// A pod that has found nothing may have the old secret first, and must not undo what the next ones write.
		if err == nil && total == 0 || !pace.Sleep(ctx, resealEvery) {
			return
		}
	}
}
