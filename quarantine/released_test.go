package quarantine

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/store"
	"sluice/quarantine/vault"
	"sluice/test/released"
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

func TestReleasedSureSpamWaitsToBeCounted(t *testing.T) {
	key := regexp.MustCompile(`AGE-SECRET-KEY-\w+`).FindString(released.Sixth.Read(t, "sluice.yaml"))
	released.Sixth.Bubble(t, func(t *testing.T, tokens released.Tokens) {
		stores := store.NewSet(released.Sixth.Store(t))
		v, err := vault.New(vault.Options{Stores: stores, Settings: vault.Settings{Keys: []string{key}}})
		if err != nil {
			t.Fatal(err)
		}
		defer v.Close(t.Context())
		found, err := v.List(t.Context(), vault.Query{Shelf: vault.Held, Scope: vault.OfMailbox("firm", "kim@firm.test")})
		if err != nil || len(found.Entries) != 1 || !found.Entries[0].Card.Sure || found.Entries[0].Card.Withheld == 0 {
			t.Fatalf("got %+v, %v", found, err)
		}
		d := New(Config{Pods: cluster.New(cluster.Config{}), Keys: released.Keys(), Stores: stores})
		_, err = d.fetchFromStores(t.Context(), time.Now())
		var keys []uint64
		for _, p := range d.logbook.pages {
			keys = append(keys, p.keys...)
		}
		if !slices.Contains(keys, keyOfPassed("held_20261231_f5da8b8b068cde53_8aa5165d1ff48e2d_024615-41f6c97a194687a3f2c8be12-1734")) || !slices.Contains(keys, keyOfPassedDay("kim@firm.test", tokens.Time)) {
			t.Errorf("the logbook has %x: %v", keys, err)
		}
	})
}
