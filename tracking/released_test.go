package tracking

import (
	"slices"
	"testing"
	"time"

	"sluice/internal/testkit/released"
	"sluice/store"
)

func TestReleasedCallErasesSubjects(t *testing.T) {
	l := one(atNoon(), withSubject(1, "Ann's", "ann@school.test"), withSubject(2, "Tom's", "tom@school.test"))
	answer := l.answerErase(t.Context(), []byte(released.Fourth.Read(t, "calls/36-call")))
	if want := released.Fourth.Read(t, "calls/36-answer"); string(answer) != want {
		t.Errorf("got the answer %q, want %q", answer, want)
	}
	if got := subjectsIn(t, l, Query{Owners: everybody}); !slices.Equal(got, []string{"Ann's", ""}) {
		t.Errorf("the subjects are %q", got)
	}
}

// A tenant's search reads only the groups whose names have its key, and what is not grouped yet.
func TestReleasedGroupsAreSearched(t *testing.T) {
	released.Fourth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		folder, err := store.Open(store.Config{URL: "file://" + released.Fourth.Path(t, "bucket-grouped")})
		if err != nil {
			t.Fatal(err)
		}
		archive := archiveOf()
		archive.Stores, archive.Keys = []store.Store{folder}, released.Keys()
		l := NewLog(New(Config{Now: time.Now}), nil, archive)
		for _, tenant := range []string{"tenant:school", "tenant:firm"} {
			for _, word := range []string{"grouped", "later"} {
				if got := len(pages(t, l, Query{Owners: []string{tenant}, Words: []string{word}})); got != 300 {
					t.Errorf("%s finds %d messages with %q, want 300", tenant, got, word)
				}
			}
		}
	})
}
