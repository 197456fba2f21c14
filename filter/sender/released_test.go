package sender

import (
	"log/slog"
	"net/mail"
	"strings"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/persist"
	"sluice/cluster/store"
	"sluice/test/released"
)

func TestReleasedPassagesAreRead(t *testing.T) {
	for name, want := range map[string]Passage{"proven.eml": Vouched, "unproven.eml": Unproven, "receipt.eml": Unchecked} {
		m, err := mail.ReadMessage(strings.NewReader(released.Third.Read(t, name)))
		if err != nil {
			t.Fatal(err)
		}
		if got, passed := ReadPassage([][]byte{[]byte(m.Header.Get("Received"))}); got != want || !passed {
			t.Errorf("%s: got %d, %t, want %d", name, got, passed, want)
		}
	}
}

func TestReleasedServiceIsRemembered(t *testing.T) {
	released.Sixth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		pod := cluster.New(cluster.Config{Secrets: released.Second.Secrets(t)})
		tables := &persist.Tables{Keys: released.Keys(), Log: slog.Default(), Pod: pod, Stores: store.NewSet(released.Sixth.Store(t))}
		go tables.Run(t.Context())
		time.Sleep(time.Minute)
		w := witness{claim: claim{customer: "alder.test"}, tenant: "school", address: "desk@sign.test"}
		labels, _ := pod.Labels(w.subjects()...)
		if w.read(labels); !w.isService || !w.isCounted || w.customers != 3 {
			t.Errorf("got %+v", w)
		}
	})
}
