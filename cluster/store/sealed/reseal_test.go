package sealed

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"testing"

	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/test/released"
	"sluice/test/storetest"
)

// All that a release has stored outside the vault and the marks is sealed anew, also if the store fails in between.
func TestResealLeavesNothingOfTheOldSecret(t *testing.T) {
	released.Each(t, func(t *testing.T, r released.Release) {
		ctx, sample, s := t.Context(), r.Store(t), storetest.NewFaulty("a")
		names, _ := sample.List(ctx, "", "")
		before := map[string][]byte{"state/of-another-secret": seal.New([]byte("other")).Seal("settings", nil)}
		for _, name := range names {
			before[name], _ = sample.Get(ctx, name)
		}
		for name, object := range before {
			_ = s.Put(ctx, name, object)
		}
		secret := []byte("the new secret")
		resealer := &Resealer{Store: s, First: seal.New(secret), All: seal.New(secret, []byte("console-secret-of-the-released-samples"))}
		s.Set(func(ctx context.Context, op, name string) error {
			if strings.HasPrefix(name, "tracking/") {
				return storetest.Full(ctx, op, name)
			}
			return nil
		})
		if _, err := resealer.Reseal(ctx); err == nil {
			t.Error("a write that has failed is no error")
		}
		s.Set(nil)
		if n, err := resealer.Reseal(ctx); n == 0 || err != nil {
			t.Errorf("the rest: %d, %v", n, err)
		}
		for name, was := range before {
			is, _ := s.Get(ctx, name)
			if stays := strings.HasPrefix(name, "vault/") || strings.HasPrefix(name, "mark/") || !slices.Contains(names, name); bytes.Equal(is, was) != stays {
				t.Errorf("%s: want it unchanged: %t", name, stays)
			}
		}
		reads := s.Requests("get")
		if n, err := resealer.Reseal(ctx); n > 0 || err != nil || s.Requests("get") > reads {
			t.Errorf("a further round writes %d objects and reads %d: %v", n, s.Requests("get")-reads, err)
		}
	})
}

func TestResealLeavesWhatIsSealedWellOrGone(t *testing.T) {
	s, _, names := fill(t)
	s.Set(func(_ context.Context, op, name string) error {
		if op == "get" && name == names[0] {
			return store.ErrNone
		}
		return nil
	})
	resealer := &Resealer{Store: s, First: ourKeys, All: ourKeys}
	if n, err := resealer.Reseal(t.Context()); n > 0 || err != nil {
		t.Errorf("%d objects were written: %v", n, err)
	}
}
