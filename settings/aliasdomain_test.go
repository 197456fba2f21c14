package settings

import (
	"context"
	"errors"
	"strings"
	"testing"

	"sluice/internal/tenant/routing"
	"sluice/internal/testkit/smtptest"
)

func TestAliasDomainWaitsForOlderPods(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		pods := newWorld(t).grow(2)
		change := Change{Owner: "store.test", Kind: routing.AliasOf, Value: "shop.test"}
		saveAll(t, pods[0].Book, change)
		pods[1].handlers[provisionCall] = func(context.Context, []byte) []byte { return []byte{provisionFormat} }
		saveAll(t, pods[0].Book, Change{Owner: change.Owner, Kind: change.Kind}) // the way back stays open
		err := pods[0].Put(t.Context(), "ops", change)
		if _, is := errors.AsType[*Conflict](err); !is || !strings.Contains(err.Error(), pods[1].name) || pods[0].Of(change.Owner, change.Kind) != nil {
			t.Errorf("beside an older pod: %v", err)
		}
	})
}
