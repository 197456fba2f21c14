package daemon

import (
	"maps"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"sluice/policy"
	"sluice/test/released"
)

// The address of shop is in the checkpoint, and that of school in the journal. The tenant firm has an empty one.
func TestReleasedOutageAddressesHold(t *testing.T) {
	released.Tenth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		got := maps.Collect(startOnBucket(t, released.Tenth, "bucket", "").site.OutageAddresses())
		if want := map[string]string{"shop": "kim@freemail.test", "school": "head@freemail.test"}; !maps.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}

// The alias store.test is in the checkpoint, and outlet.test in the journal. Before they became aliases, Sue had a list
// at the first and held mail at the second.
func TestReleasedAliasDomainsHold(t *testing.T) {
	released.Tenth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		p := startOnBucket(t, released.Tenth, "bucket", "")
		inForce, sue := p.site.Policy(), policy.Mailbox{Local: "sue", Domain: "shop.test"}
		for _, domain := range []string{"store.test", "outlet.test"} {
			if got, ok := inForce.MainAddress(policy.Mailbox{Local: "sue", Domain: domain}); !ok || got != sue {
				t.Errorf("sue@%s is not joined to sue@shop.test", domain)
			}
		}
		blocked, other := policy.Mailbox{Local: "a", Domain: "joined.test"}, policy.Mailbox{Local: "a", Domain: "other.test"}
		if peer := netip.MustParseAddr("198.51.100.1"); inForce.Personal(sue, policy.Origin{Sender: blocked, Peer: peer}) == inForce.Personal(sue, policy.Origin{Sender: other, Peer: peer}) {
			t.Error("the list of a joined address has no effect")
		}
		wantInAnswers(t, p, map[string]string{"GET /-/api/v1/quarantine?rcpt=sue@shop.test": "held offer"})
	})
}

// Two domains moved to school, which ended their sessions for good. Then both left the file, and back.test returned.
func TestReleasedAbsencesAreTakenBack(t *testing.T) {
	released.Tenth.Bubble(t, func(t *testing.T, tokens released.Tokens) {
		p := startOnBucket(t, released.Tenth, "bucket", "")
		wantStatus := func(session, cookie string, want int) {
			t.Helper()
			if got := callAdmin(p, "GET /api/v1/mail", cookie).Code; got != want {
				t.Errorf("the session %s gets %d, want %d", session, got, want)
			}
		}
		wantStatus("at back.test", tokens.Resumed, http.StatusOK)
		wantStatus("at gone.test", tokens.Suspended, http.StatusUnauthorized)

		file, err := os.ReadFile(p.options.Source.File)
		if err != nil {
			t.Fatal(err)
		}
		writeFile(t, p.options.Source.File, strings.ReplaceAll(string(file), "back.test]", "back.test, gone.test]"))
		if _, err := p.reload(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		wantStatus("at gone.test, after its return", tokens.Suspended, http.StatusOK)
		for _, address := range []string{"kim@back.test", "kim@gone.test"} {
			wantStatus("of "+address+" from before the move", tokens.Ended[address], http.StatusUnauthorized)
		}
	})
}
