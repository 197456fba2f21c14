package correspondents

import (
	"log/slog"
	"net/mail"
	"strings"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/persist"
	"sluice/cluster/store"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/test/released"
)

func TestReleasedStampAndFactsHold(t *testing.T) {
	sent, err := mail.ReadMessage(strings.NewReader(released.Second.Read(t, "sent.eml")))
	if err != nil {
		t.Fatal(err)
	}
	released.Second.Bubble(t, func(t *testing.T, _ released.Tokens) {
		pod := cluster.New(cluster.Config{Secrets: released.Second.Secrets(t)})
		if err := pod.Attach(released.Second.OldProcess(t)); err != nil {
			t.Fatal(err)
		}
		b := &Book{Memory: pod, Keys: pod.Keys("sent stamps"), Policy: func() *policy.Snapshot { return new(policy.Snapshot) }}
		for mailbox, want := range map[string]bool{"sue@shop.test": true, "boss@shop.test": false} {
			to, err := wire.ParsePath(mailbox)
			if err != nil || b.isStampOf(sent.Header.Get(StampField), to) != want {
				t.Errorf("the stamp is that of %s: want %v (%v)", mailbox, want, err)
			}
			for fact, more := range map[string]string{wroteToName: "", wroteToAddress: "pat@partner.test", sentID: strings.Trim(sent.Header.Get("Message-ID"), "<>")} {
				if b.has(fact, mailbox, "partner.test", more) != want {
					t.Errorf("%s has the fact %q: want %v", mailbox, fact, want)
				}
			}
		}
	})
}

func TestReleasedOwnMessageIDIsKnown(t *testing.T) {
	sent, err := mail.ReadMessage(strings.NewReader(released.Seventh.Read(t, "sent.eml")))
	if err != nil {
		t.Fatal(err)
	}
	sentAs, _ := cutID([]byte(sent.Header.Get("Message-ID")))
	released.Seventh.Bubble(t, func(t *testing.T, _ released.Tokens) {
		pod := cluster.New(cluster.Config{Secrets: released.Second.Secrets(t)})
		tables := &persist.Tables{Keys: released.Keys(), Log: slog.Default(), Pod: pod, Stores: store.NewSet(released.Seventh.Store(t))}
		go tables.Run(t.Context())
		time.Sleep(time.Minute)
		b := &Book{Memory: pod}
		for id, want := range map[string]bool{sentAs: true, "erased.1@partner.test": false} {
			if b.has(ownID, "", "", id) != want {
				t.Errorf("%s is of our own mail: want %v", id, want)
			}
		}
	})
}
