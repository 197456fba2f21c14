package settings

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/store"
	"sluice/test/released"
)

// The checkpoint and the journal after it have the changes that the release listed.
func TestReleasedRecordsOpen(t *testing.T) {
	var answers struct {
		Page struct {
			Changes []struct {
				Time                          time.Time
				Who, Owner, Kind, Name, After string
			}
		} `json:"/changes"`
	}
	released.Second.ReadJSON(t, "answers.json", &answers)
	released.Second.Bubble(t, func(t *testing.T, _ released.Tokens) {
		b := Open(Config{Stores: []store.Store{released.Second.Store(t)}, Keys: released.Keys(), Pods: cluster.New(cluster.Config{}), Now: time.Now})
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go b.Run(ctx)
		time.Sleep(2 * time.Second)
		if err := b.Ready(); err != nil || b.Problems() != nil {
			t.Fatalf("%v, with the problems %v", err, b.Problems())
		}
		got := b.Changes(Filter{Owner: func(string) bool { return true }, Limit: 100})
		if len(got) != 39 || len(answers.Page.Changes) != 39 {
			t.Fatalf("got %d changes and want %d, not 39 of each", len(got), len(answers.Page.Changes))
		}
		for i, want := range answers.Page.Changes {
			if r := got[i]; !r.Time.Equal(want.Time) || r.Who != want.Who || r.Owner != want.Owner || r.Kind != want.Kind || r.Name != want.Name || r.Value != want.After {
				t.Errorf("got %+v, want %+v", r, want)
			}
		}
		for _, c := range []Change{{Owner: "tenant:shop", Kind: OIDC, Value: `"client_id":"sluice"`}, {Owner: "tenant:firm", Kind: LDAP, Value: "dc=school,dc=test"}} {
			if !strings.Contains(b.Secret(c.Owner, c.Kind, ""), c.Value) {
				t.Errorf("%s of %s lacks %s", c.Kind, c.Owner, c.Value)
			}
		}
		// Nobody is known as an operator here, so only the record of the choice can say so.
		servers := recordsOf(&b.memory, "tenant:firm").ofKind(9)
		if len(servers) != 1 || !slices.Equal(b.chosenByOperators("tenant:firm", servers[0]), []string{"127.0.0.1:30438"}) {
			t.Error("the server does not count as an operator's choice")
		}
	})
}

// The list is read alone, as the Book would do without one that it cannot read.
func TestReleasedCoveredChangesAreKnown(t *testing.T) {
	released.Fourth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		b := Open(Config{Stores: []store.Store{released.Fourth.Store(t)}, Keys: released.Keys(), Pods: cluster.New(cluster.Config{}), Now: time.Now})
		all, _, err := b.journals[0].listCheckpoints(t.Context())
		if err != nil || len(all) != 1 || !all[0].covered {
			t.Fatalf("got the checkpoints %+v, %v", all, err)
		}
		if err := b.journals[0].readCovered(t.Context(), all[0].version); err != nil || len(b.known) != 103 {
			t.Errorf("%d changes are known, want 103: %v", len(b.known), err)
		}
	})
}

// Without this note, a rename is known only for as long as the list of changes has it.
func TestReleasedRenameIsNoted(t *testing.T) {
	released.Fifth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		b := Open(Config{Stores: []store.Store{released.Fifth.Store(t)}, Keys: released.Keys(), Pods: cluster.New(cluster.Config{}), Now: time.Now})
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go b.Run(ctx)
		time.Sleep(2 * time.Second)
		if d := b.deeds.of("ida@firm.test"); d == nil || d.Renamed == nil || d.Renamed.To != "ida.new@firm.test" {
			t.Errorf("got the deed %+v", d)
		}
	})
}

func TestReleasedDirectoryIDAndAbsenceAreNoted(t *testing.T) {
	released.Sixth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		b := Open(Config{Stores: []store.Store{released.Sixth.Store(t)}, Keys: released.Keys(), Pods: cluster.New(cluster.Config{}), Now: time.Now})
		go b.Run(t.Context())
		time.Sleep(2 * time.Second)
		if id, d := b.lastID("max@club.test"), b.deeds.of("lea@firm.test"); id != 0xe3c4cb12536bad8b || d == nil || !d.Away {
			t.Errorf("got the id %#x and the deed %+v", id, d)
		}
	})
}
