package auth

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/filter/sender"
	"sluice/mail/dkim"
	"sluice/mail/wire"
)

// identified returns the sender of a message from a client for which SPF passes, and its Authentication-Results.
func identified(t *testing.T, from wire.Path, content string) (s sender.Sender, results string) {
	got := filtertest.Run(t, Module{Resolver: world(), Deadline: filtertest.Deadline}, filtertest.Message{
		Session:  filter.Session{Peer: netip.MustParseAddrPort("192.0.2.1:25"), Helo: "mail.test"},
		Envelope: filter.Envelope{From: from}, Content: []byte(content),
		Subscribe: func(ch *filter.Channel) { sender.Found.Subscribe(ch, func(found sender.Sender) { s = found }) },
	})
	return s, strings.Join(got.Authentication, "; ")
}

func TestOnlyAGoodSignatureProvesAList(t *testing.T) {
	const id, rest = "List-Id: <talk.list.test>\r\n", "From: bo@reject.test\r\nSubject: x\r\n\r\nHello\r\n"
	covering, err := dkim.Sign([][]byte{[]byte(id + rest)}, time.Now(), dkim.Signer{Domain: "list.test", Selector: "k", Key: key})
	if err != nil {
		t.Fatal(err)
	}
	for content, want := range map[string]string{
		string(covering) + id + rest:      "talk@list.test",
		id + signed(t, rest, "list.test"): "",
		// The good signature does not cover the field, and the one that does is broken.
		string(covering) + id + signed(t, rest+"More\r\n", "list.test"): "",
	} {
		if s, _ := identified(t, wire.PathOf("eve", "plain.test"), content); s.List != want {
			t.Errorf("%q, want %q for\n%s", s.List, want, content)
		}
	}
}

func TestSecondSubjectLeavesOnlySPF(t *testing.T) {
	content := "Subject: Pay now\r\n" + signed(t, "From: bo@reject.test\r\nSubject: x\r\n\r\nHello\r\n", "reject.test")
	for domain, want := range map[string]struct{ proof, dmarc string }{"plain.test": {"", "dmarc=fail"}, "reject.test": {"spf", "dmarc=pass"}} {
		s, results := identified(t, wire.PathOf("eve", domain), content)
		if s.Proof != want.proof || !strings.Contains(results, want.dmarc) || !strings.Contains(results, `dkim=policy reason="a Subject field was added"`) {
			t.Errorf("from %s: %+v, %s", domain, s, results)
		}
	}
}
