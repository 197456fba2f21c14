package memstore

import (
	"fmt"
	"testing"

	"sluice/cluster/store"
)

func TestStore(t *testing.T) {
	s, ctx := New("demo", 20), t.Context()
	want := func(want string, got ...any) {
		t.Helper()
		if fmt.Sprint(got...) != want {
			t.Errorf("got %v, want %s", got, want)
		}
	}
	for _, name := range []string{"a/2", "b/1", "a/1", "a/3", "a/1"} {
		want("<nil>", s.Put(ctx, name, []byte{1, 2}))
	}
	want("the store is full", s.Put(ctx, "c", nil))
	names, err := s.ListPage(ctx, "a/", "a/1", 1)
	want("[a/2] <nil>", names, err)
	data, err := s.GetFirst(ctx, "b/1", 1)
	want("[1] <nil>", data, err)
	want("<nil> <nil> <nil>", s.Delete(ctx, "a/2"), s.Delete(ctx, "a/2"), s.Put(ctx, "c", nil))
	names, err = s.List(ctx, "a/", "")
	want("[a/1 a/3] <nil>", names, err)
	if _, err := s.Get(ctx, "a/2"); err != store.ErrNone {
		t.Errorf("a deleted object: %v", err)
	}
}
