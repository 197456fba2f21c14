package daemon

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"sluice/cluster/numbering"
	"sluice/cluster/persist"
	"sluice/daemon/site"
	"sluice/filter/reports"
	"sluice/filter/reports/reported"
	"sluice/internal/pace"
	"sluice/policy/problem"
)

const (
	// restoreWait is how long a start waits for what stores have of reports, lists and tables: 15 s.
	// The rest arrives while the pod serves.
	restoreWait = 15 * time.Second
	// restoreGlance replaces it if other pods or Redis remember them: 2 s.
	restoreGlance = 2 * time.Second
	// keepWait is how long a stop may take to store them: 5 s.
	keepWait = 5 * time.Second

	// seedPurpose is the purpose of the key from which the seed of fingerprints is taken.
	seedPurpose = "fingerprints"
)

// A keeper keeps what pods share in the stores. A nil *keeper keeps nothing, as there are no stores.
type keeper struct {
	registers *persist.Registers // reports, lists made by command, and suspensions
	tables    *persist.Tables    // all else; nil: Redis has it
	deadline  atomic.Pointer[time.Time]
	inherited atomic.Bool          // other pods, Redis or the older process have remembered for this one
	accept    func([]reports.Keys) // gets the keys of stored reports; nil without fingerprints
	stored    atomic.Pointer[[]reports.Keys]
	pod       *pod
	log       *slog.Logger
}

// openKeeper returns nil if there are no stores.
func openKeeper(conf site.Config, stores *storage, pod *pod, began time.Time, takesOver bool, log *slog.Logger) (*keeper, service) {
	if len(stores.Stores()) == 0 {
		return nil, service{}
	}
	own := pod.reportKeys()
	seed, _ := binary.Append(nil, binary.BigEndian, own[0]) // the size is fixed
	kinds := []byte{
		numbering.SummaryRegister, numbering.ListRegister, numbering.VoteRegister, numbering.SuspensionRegister, numbering.NoticeRegister,
		numbering.WebhookRegister, numbering.OutageRegister, numbering.UsedKeyRegister, numbering.FeedbackRegister,
	}
	k := &keeper{pod: pod, log: log}
	k.registers = persist.NewRegisters(persist.Config{
		Stores: stores.Set, Keys: stores.keys, Memory: pod.Peer, View: pod.view, Log: log, Now: stores.clock.Earliest,
		Kinds: kinds, Seed: seed, KeepsSeed: conf.Reports.Keep > 0, Seeds: func(stored [][]byte) { k.acceptSeeds(stored, own) },
	})
	if conf.Cluster.Redis == "" {
		k.tables = &persist.Tables{
			Stores: stores.Set, Keys: stores.keys, Pod: pod, Log: log, Now: stores.clock.Earliest,
			Except: append([]byte{numbering.KeptRegister}, kinds...),
		}
	}
	return k, service{run: func(ctx context.Context) { k.run(ctx, began, takesOver) }, ready: k.ready, problems: k.problems}
}

// acceptSeeds keeps reports in force that were made under other secrets.
func (k *keeper) acceptSeeds(stored [][]byte, own []reports.Keys) {
	var all []reports.Keys
	for _, seed := range stored {
		var keys reports.Keys
		if _, err := binary.Decode(seed, binary.BigEndian, &keys); err == nil {
			all = append(all, keys)
		}
	}
	k.stored.Store(&all)
	if k.accept != nil {
		k.accept(append(all, own...))
	}
}

// listStoredKeys returns the keys that the stores have, also of secrets that are gone.
func (k *keeper) listStoredKeys() []reports.Keys {
	if k == nil || k.stored.Load() == nil {
		return nil
	}
	return *k.stored.Load()
}

// run restores what the stores have, keeps them up to date until ctx ends, and then a last time.
func (k *keeper) run(ctx context.Context, began time.Time, takesOver bool) {
	for k.pod.Ready() != nil { // what other pods know is newer than any store
		if !pace.Sleep(ctx, readyEvery) {
			return
		}
	}
	wait, learned := restoreWait, k.pod.Remembers() > time.Since(began)+time.Second
	if learned {
		wait = pace.Limit(restoreGlance)
	}
	k.inherited.Store(learned || takesOver)
	k.deadline.Store(new(time.Now().Add(wait)))
	var running sync.WaitGroup
	keep := func(what string, run func(context.Context), stop func(context.Context) error) {
		run(ctx)
		last, cancel := context.WithTimeout(context.WithoutCancel(ctx), keepWait)
		defer cancel()
		if err := stop(last); err != nil {
			k.log.Warn("not saved at the stop", "what", what, "reason", err.Error())
		}
	}
	running.Go(func() { keep("the latest reports by spamtraps", k.registers.Run, k.registers.Stop) })
	if k.tables != nil {
		k.tables.Inherited = learned || takesOver
		running.Go(func() { keep("what was learned of senders since the last snapshot", k.tables.Run, k.tables.Stop) })
	}
	running.Wait()
}

var errRestoring = errors.New("reports, lists and what is known of senders have not arrived from the stores yet")

// ready returns nil once the pod has what the stores that work have, or has waited long enough.
func (k *keeper) ready() error {
	select {
	case <-k.registers.Tried():
		if k.tables == nil || k.tables.Tried() {
			return nil
		}
	default:
	}
	if deadline := k.deadline.Load(); deadline != nil && time.Now().After(*deadline) {
		return nil
	}
	return errRestoring
}

// keep stores changes of registers, now if a store works.
func (k *keeper) keep(ctx context.Context, kind byte, writes ...persist.Write) {
	if k != nil && k.registers.Save(ctx, kind, writes...) != nil {
		k.registers.SaveLater(kind, writes...)
	}
}

// mayHaveEntry reports whether a store has an entry of a list, or has not been read yet.
func (k *keeper) mayHaveEntry(key [16]byte) bool {
	return k != nil && (!k.registers.Complete() || k.registers.Has(numbering.ListRegister, key))
}

var errUnread = errors.New("no store has answered since this process started")

// checkRead returns an error if reports and lists may be missing. The status page has the reason.
func (k *keeper) checkRead() error {
	if k != nil && k.registers.Unread() {
		return errUnread
	}
	return nil
}

// explainDelay returns the error for a change that the registers have not taken. If a store has the
// change, it comes into force later.
func (k *keeper) explainDelay(otherwise string, err error) error {
	if k == nil {
		return fmt.Errorf("%s: %w", otherwise, err)
	}
	return fmt.Errorf("%w: %w", reported.ErrDelayed, err)
}

func (k *keeper) problems() []problem.Problem {
	found := k.registers.Problems()
	if k.tables != nil {
		found = append(found, k.tables.Problems()...)
	}
	return found
}
