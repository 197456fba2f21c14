package vault

import (
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sluice/cluster/store"
	"sluice/test/released"
)

func TestReleasedShelvesOpen(t *testing.T) {
	key := regexp.MustCompile(`AGE-SECRET-KEY-\w+`).FindString(released.Second.Read(t, "sluice.yaml"))
	released.Second.Bubble(t, func(t *testing.T, _ released.Tokens) {
		ctx := t.Context()
		v := must(New(Options{Stores: store.NewSet(released.Second.Store(t)), Settings: Settings{Keys: []string{key}}}))
		defer v.Close(ctx)
		for shelf, want := range map[Shelf][]string{
			Held:    {"held offer", "released offer, delivered"},
			Copy:    {"a copy", "released offer", "sent, outgoing"},
			Waiting: {"waits"},
		} {
			var got []string
			for _, e := range must(v.List(ctx, Query{Shelf: shelf, Scope: OfMailbox("shop", "sue@shop.test")})).Entries {
				text, about := string(must(io.ReadAll(must(v.Open(ctx, e))))), e.Card.Subject
				if int64(len(text)) != e.Card.Size || !strings.Contains(text, "\r\nSubject: "+about+"\r\n") {
					t.Errorf("%s: %q has %d octets, and is %q", shelf, about, e.Card.Size, text)
				}
				if shelf == Waiting && (!strings.HasSuffix(text, released.Second.Read(t, "waiting.eml")) || e.Card.Envelope.From != "info@partner.test" || e.Card.Route == "") {
					t.Errorf("the waiting message is %q, with %+v", text, e.Card)
				}
				if !e.Sent.IsZero() {
					about += ", delivered"
				}
				if e.Card.Outgoing {
					about += ", outgoing"
				}
				got = append(got, about)
			}
			if slices.Sort(got); !slices.Equal(got, want) {
				t.Errorf("%s has %q, want %q", shelf, got, want)
			}
		}
		if got := must(v.List(ctx, Query{Shelf: Copy, Scope: OfAddresses("gone@school.test")})).Entries; len(got) > 0 {
			t.Errorf("an erased mailbox has %d copies", len(got))
		}
		if report := must(v.Care(ctx)); report.Damaged > 0 || report.Entries != 7 {
			t.Errorf("care reports %+v", report)
		}
	})
}
