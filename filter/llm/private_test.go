package llm

import (
	"errors"
	"net/netip"
	"strings"
	"testing"

	"sluice/filter/correspondents"
	"sluice/filter/sender"
	"sluice/policy"
)

// The learned score decides about points, and not about whose mail is sent.
func TestOnlyTheKeySendsADoubtedSendersMail(t *testing.T) {
	from := sender.Placing{Standing: sender.Stranger, Doubted: true, KnownBy: sender.ByTime}
	for _, key := range []bool{false, true} {
		if x := (&Message{module: &Module{ReadsRegulars: key}}); x.IsWorthAsking(from, nil) != key {
			t.Errorf("with the key %t, asked is %t", key, !key)
		}
	}
}

// From names a stranger here, so only the way that the message came makes it private.
func TestMailFromOwnNetworksIsPrivate(t *testing.T) {
	exempt, far := netip.MustParseAddr("192.0.2.9"), netip.MustParseAddr("203.0.113.9")
	for name, c := range map[string]struct {
		arrival Arrival
		want    error
	}{
		"stored, never outside":       {Arrival{Internal: true}, errOwn},
		"an exempt client's":          {Arrival{From: sender.Sender{Client: exempt}}, errOwn},
		"relayed by an exempt client": {Arrival{From: sender.Sender{Client: exempt, Outside: true}}, nil},
		"another client's":            {Arrival{From: sender.Sender{Client: far}}, nil},
	} {
		reading{inspect: func(x *Message) {
			x.module.Exempt = []netip.Prefix{netip.PrefixFrom(exempt, 32)}
			a := c.arrival
			a.Policy, a.From.Author = new(policy.Snapshot), "scanner@a.test"
			if got := x.CheckPrivacy(a); !errors.Is(got, c.want) {
				t.Errorf("%s: %v, want %v", name, got, c.want)
			}
		}}.read(t, "Subject: a\n\nHello\n")
	}
}

func TestAnswersAndQuotesArePrivate(t *testing.T) {
	for _, c := range []struct {
		message string
		written correspondents.Written
		want    error
	}{
		{"\nHello", correspondents.Unknown, nil},
		{"\nHello", correspondents.Yes, errAnswer},
		{"In-Reply-To: <1@a.test>\n\nYes", correspondents.Unknown, errAnswer},
		{"In-Reply-To: <1@a.test>\n\nYes", correspondents.No, nil},
		{"In-Reply-To: <1@a.test>\n\nYes\n> Well?", correspondents.No, errAnswer},
		{"References: <1@a.test>\nContent-Type: text/html\n\nYes<blockquote>Well?</blockquote>", correspondents.No, errAnswer},
		{"\nOn Monday, Ann <ann@y.test> wrote:\nWell?", correspondents.No, errAnswer},
		{"\nAm Montag schrieb Ann <ann@Y.test>:\nNun?", correspondents.No, errAnswer},
		{"\nVon: Lee, Ann [mailto:ann@y.test]\nGesendet: Montag", correspondents.No, errAnswer},
		{"\nFrom: Cy <cy@a.test>\nTo: Ann <ann@y.test>\nSubject: Prize", correspondents.No, nil},
		{"\nDear ann@y.test: your mailbox is full\n> Click here", correspondents.No, nil},
		{"Auto-Submitted: auto-replied\n\nI am away", correspondents.No, errAnswer},
		{"Auto-Submitted: auto-generated\n\nYour bill", correspondents.No, nil},
		{"Content-Type: multipart/report; report-type=disposition-notification; boundary=a\n\n--a\n\nRead\n--a--", correspondents.No, errAnswer},
		{"From: mailer-daemon@a.test\nX-Failed-Recipients: bo@a.test\n\nFailed", correspondents.No, errAnswer},
	} {
		for _, headerOnly := range []bool{false, true} {
			reading{headerOnly: headerOnly, inspect: func(x *Message) {
				a := Arrival{Policy: new(policy.Snapshot), To: []policy.Mailbox{{Local: "ann", Domain: "y.test"}}, Written: c.written}
				if got := x.CheckPrivacy(a); !errors.Is(got, c.want) {
					t.Errorf("%q, written %d: %v, want %v", c.message, c.written, got, c.want)
				}
			}}.read(t, "Subject: a\n"+c.message+"\n")
		}
	}
}

func TestNumbersAndAServersTextStay(t *testing.T) {
	_, text := reading{}.read(t, "From: +49-30-55-77@fax.test\nSubject: a\n\nhttps://c5577.x.test/ https://paypa1.test/\n")
	if strings.Contains(text, "77") || !strings.Contains(text, "paypa1.test") {
		t.Error(text)
	}
	if got, text := (reading{}).read(t, "From: postmaster@a.test\nSubject: a\n\ncanary\n"); got.Text != "" || got.Subject != "a" {
		t.Error(text)
	}
}
