package persist

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/cluster/store"
	"sluice/test/released"
	"sluice/test/smtptest"
)

// runOnSamples runs what start returns for a minute, with a new pod and the objects of the release.
func runOnSamples(t *testing.T, start func(*cluster.Peer, store.Set) func(context.Context)) *cluster.Peer {
	pod := cluster.New(cluster.Config{Secrets: released.Second.Secrets(t)})
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	start(pod, store.NewSet(released.Second.Store(t)))(ctx)
	return pod
}

func TestReleasedRegistersOpen(t *testing.T) {
	released.Second.Bubble(t, func(t *testing.T, _ released.Tokens) {
		want := map[byte]int{numbering.ListRegister: 1, numbering.VoteRegister: 1, numbering.SuspensionRegister: 2, numbering.NoticeRegister: 1}
		var r *Registers
		var seeds [][]byte
		pod := runOnSamples(t, func(pod *cluster.Peer, stores store.Set) func(context.Context) {
			r = NewRegisters(Config{
				Stores: stores, Keys: released.Keys(), Memory: pod, Kinds: slices.Sorted(maps.Keys(want)), Log: slog.Default(),
				Seed: []byte("ours"), Seeds: func(all [][]byte) { seeds = all },
			})
			return r.Run
		})
		if !r.Complete() || r.Problems() != nil {
			t.Errorf("complete: %v, with the problems %v", r.Complete(), r.Problems())
		}
		for kind, n := range want {
			if got := len(maps.Collect(pod.All(kind))); got != n {
				t.Errorf("got %d registers of kind %d, want %d", got, kind, n)
			}
		}
		for key, value := range pod.All(numbering.ListRegister) {
			if left := pod.Left(numbering.ListRegister, key); string(value) != "block command.test" || left < 55*time.Minute || left > time.Hour {
				t.Errorf("the entry for an hour is %q, for %s", value, left)
			}
		}
		if key := pod.Key("fingerprints"); !slices.ContainsFunc(seeds, func(s []byte) bool { return len(s) > 16 && string(s[:16]) == string(key[:16]) }) {
			t.Errorf("the stored seed is not among %x", seeds)
		}
	})
}

func TestReleasedSnapshotOpens(t *testing.T) {
	released.Second.Bubble(t, func(t *testing.T, _ released.Tokens) {
		tables := &Tables{Keys: released.Keys(), Log: slog.Default()}
		pod := runOnSamples(t, func(pod *cluster.Peer, stores store.Set) func(context.Context) {
			tables.Pod, tables.Stores = pod, stores
			return tables.Run
		})
		if !tables.Tried() || tables.Problems() != nil {
			t.Errorf("tried: %v, with the problems %v", tables.Tried(), tables.Problems())
		}
		if !pod.Known([]byte("replies 1 address\x00sue@shop.test\x00partner.test\x00pat@partner.test")) {
			t.Errorf("it is not known whom Sue has written to; the entries are %v", pod.Entries())
		}
		if labels, _ := pod.Labels([]byte("sender 1 seen\x00partner.test")); labels[0] == 0 {
			t.Errorf("partner.test was never seen; the entries are %v", pod.Entries())
		}
	})
}

// A pod of the release that had no store has removed an entry. The stores still have it, from a minute earlier.
func TestReleasedStampKeepsAnEntryRemoved(t *testing.T) {
	var tokens released.Tokens
	released.Ninth.ReadJSON(t, "tokens.json", &tokens)
	smtptest.Bubble(t, func(t *testing.T) {
		time.Sleep(time.Until(tokens.Time) - time.Minute)
		s, m := newShaky("one"), newMemory()
		first := startPod(t, newMemory(), s)
		first.set("removed", "1", day)
		first.set("kept", "1", day)
		first.kill()
		time.Sleep(time.Minute)
		for key, value := range released.Ninth.Registers(t, numbering.KeptRegister) {
			m.Put(numbering.KeptRegister, key, value, stampLife)
		}
		startPod(t, m, s).want("after the rollout", "kept=1")
	})
}
