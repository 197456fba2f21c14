package quarantine

import (
	"slices"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/internal/testkit/released"
	"sluice/store"
)

// What a digest of the release has listed is not listed again.
func TestReleasedDigestsAreRemembered(t *testing.T) {
	var answers struct {
		Page struct{ Held []struct{ ID, Rcpt string } } `json:"/quarantine"`
	}
	released.Second.ReadJSON(t, "answers.json", &answers)
	released.Second.Bubble(t, func(t *testing.T, _ released.Tokens) {
		pod := cluster.New(cluster.Config{Secrets: released.Second.Secrets(t)})
		if err := pod.Attach(released.Second.OldProcess(t)); err != nil {
			t.Fatal(err)
		}
		d := New(Config{Pods: pod, Keys: released.Keys(), Stores: store.NewSet(released.Second.Store(t))})
		if whole, err := d.fetchFromStores(t.Context(), time.Now()); !whole || err != nil {
			t.Fatalf("whole: %v, %v", whole, err)
		}
		var keys []uint64
		for _, p := range d.logbook.pages {
			keys = append(keys, p.keys...)
		}
		register, err := d.told(t.Context(), &digest{mailbox: "ann@school.test"}, time.Now())
		if err != nil || len(register.keys) != 2 {
			t.Fatalf("the register is %+v: %v", register, err)
		}
		for _, h := range answers.Page.Held[:2] {
			held := &Held{ID: h.ID, Rcpt: h.Rcpt, Time: time.Now()}
			if !slices.Contains(keys, held.key()) || !register.has(held) {
				t.Errorf("%+v is not both in the logbook %x and in the register %x", h, keys, register.keys)
			}
		}
	})
}
