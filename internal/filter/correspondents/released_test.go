package correspondents

import (
	"net/mail"
	"strings"
	"testing"

	"sluice/cluster"
	"sluice/internal/testkit/released"
	"sluice/policy"
	"sluice/stream/wire"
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
