package vault

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"sluice/cluster/store"
)

func openFolder(t testing.TB, path string) store.Set {
	return store.NewSet(must(store.Open(store.Config{URL: "file://" + must(filepath.Abs(path))})))
}

// TestFormat1OpensForEver reads what the first version wrote. The files in testdata/1 must never change.
func TestFormat1OpensForEver(t *testing.T) {
	w := newWorld(t)
	text := func(name string) []string { return []string{string(must(os.ReadFile("testdata/1/" + name)))} }
	w.Vault = must(New(Options{
		Stores: openFolder(t, "testdata/1"), Settings: Settings{Keys: text("vault.key"), OwnerKeys: text("owner.key")},
		Now: func() time.Time { return time.Date(2000, 1, 2, 0, 0, 0, 0, time.UTC) },
	}))
	defer w.Close(w.ctx)
	w.wantList(Held, anns, "later fields", "released", "lighthouse")
	w.wantList(Copy, anns, "sealed")
	w.wantList(Waiting, anns, "pieces")
	held := must(w.List(w.ctx, Query{Shelf: Held, Scope: anns})).Entries
	if !reflect.DeepEqual(held[2].Card, fullCard) || !held[2].Expires.IsZero() || held[1].Sent.IsZero() {
		t.Errorf("the held entries are %+v", held)
	}
	for _, shelf := range shelves {
		for _, e := range must(w.List(w.ctx, Query{Shelf: shelf, Scope: anns})).Entries {
			w.wantContent(e, letter(e.Card.Subject))
		}
	}
}
