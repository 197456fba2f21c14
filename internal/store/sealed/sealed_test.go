package sealed

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"testing"
	"time"

	"sluice/internal/testkit/storetest"
	"sluice/store"
	"sluice/store/seal"
)

var ours = Format{seal.New([]byte("a secret")), "test"}

func TestPlainTextIsNameAndContent(t *testing.T) {
	if plain, _ := ours.Keys.Open("test", ours.Seal("a/name", []byte("content"))); string(plain) != "a/name\ncontent" {
		t.Errorf("got %q", plain)
	}
}

func TestFetch(t *testing.T) {
	const prefix = "objects/of/a/test/"
	s, theirs := storetest.NewMemory("one"), Format{seal.New([]byte("another secret")), "test"}
	half := ours.Seal(prefix+"half", make([]byte, 100))
	for name, object := range map[string][]byte{
		"good": ours.Seal(prefix+"good", []byte("known")), "newer": ours.Seal(prefix+"newer", []byte("unknown")),
		"renamed": ours.Seal(prefix+"good", []byte("known")), "theirs": theirs.Seal(prefix+"theirs", []byte("known")),
		"half": half[:len(half)/2], "empty": nil,
	} {
		if err := s.Put(t.Context(), prefix+name, object); err != nil {
			t.Fatal(err)
		}
	}
	names, err := List(t.Context(), s, prefix, "", time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	taken := make([]string, len(names))
	take := func(i int, content []byte) error {
		if string(content) != "known" {
			return errors.New("not understood")
		}
		taken[i] = names[i]
		return nil
	}
	got, err := ours.Fetch(t.Context(), s, names, take)
	want := Unopened{Sealed: []string{prefix + "newer", prefix + "renamed", prefix + "theirs"}, Damaged: []string{prefix + "empty", prefix + "half"}}
	if !reflect.DeepEqual(got, want) || err != nil || !slices.Equal(taken, []string{"", prefix + "good", "", "", "", ""}) {
		t.Errorf("unopened: %q, taken: %q, %v", got, taken, err)
	}
	if _, err := ours.Fetch(t.Context(), s, []string{prefix + "gone"}, take); !errors.Is(err, store.ErrNone) {
		t.Errorf("an object that has vanished: %v", err)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := ours.Fetch(ended, s, names, take); err == nil {
		t.Error("no error, although nothing was read")
	}
}

func TestNamesSortAlthoughAClockIsWrong(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	first := NewName("p/", now, "")
	if made, ok := TimeOf("p/", first); !ok || !made.Equal(now) || first[:25] != "p/20260102T030405.000000-" {
		t.Errorf("%s was made at %v", first, made)
	}
	if second := NewName("p/", now.Add(-time.Hour), first); second <= first {
		t.Errorf("%s is not after %s", second, first)
	}
}
