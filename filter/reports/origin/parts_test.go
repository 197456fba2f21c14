package origin

import (
	"context"
	"iter"
	"slices"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/filter/sites"
	"sluice/fingerprint"
)

// A mixed has other pods, and one that reads calls as 0.8.0 does.
type mixed struct{ others }

func (m mixed) Call(ctx context.Context, kind byte, body []byte, _ ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) {
		var known Origin
		decode(body, &known)
		yield(cluster.Member{Name: "old"}, New(others{}, nil).answerCopies(ctx, encode(known)))
		m.others.Call(ctx, kind, body)(yield)
	}
}

func TestTargetHasTheHashesOfEarlierSecrets(t *testing.T) {
	hosts, hashes := []string{"www.evil.test"}, [][]byte{make([]byte, 32)}
	old, _ := NewTarget([]fingerprint.Seed{{1}}, sites.Default(), hosts, hashes)
	both, err := NewTarget([]fingerprint.Seed{{2}, {1}}, sites.Default(), hosts, hashes)
	if err != nil || !overlap(old.Links, both.Links) || !overlap(old.Files, both.Files) || len(both.Domains) != 1 {
		t.Errorf("got %+v, %v", both, err)
	}
}

func TestPartsAreSearchedInAllPodsThatCan(t *testing.T) {
	other, s := New(others{}, nil), &fingerprint.Sketch{Marks: fingerprint.Marks{Links: []uint64{7, 1<<63 + 1}}}
	other.Add(Origin{ID: "lure"}, s, s)
	search := Search{Of: originOf(s), Parts: &Parts{Links: []uint64{5, 1<<63 + 1}}, Time: time.Now()}
	f := New(mixed{others{"new": other}}, nil).FindCopies(t.Context(), search)
	if len(f.Copies) != 1 || f.Copies[0].Links != 0b10 || f.Copies[0].IsCopy() || !slices.Equal(f.Silent, []string{"old"}) {
		t.Errorf("got %+v", f)
	}
}
