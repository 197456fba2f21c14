package daemon

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/daemon/site"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/stream"
	"sluice/test/released"
	"sluice/tracking/flow/lasthour"
)

func TestReleasedLinksLeadToTheirPages(t *testing.T) {
	released.Eighth.Bubble(t, func(t *testing.T, tokens released.Tokens) {
		p := startOnBucket(t, released.Eighth, "bucket", "")
		if got := callAdmin(p, "GET "+tokens.ToLists, "").Header().Get("Location"); got != "/lists/ann@school.test" {
			t.Errorf("the sign-in link leads to %q", got)
		}
		wantInAnswers(t, p, map[string]string{"GET " + tokens.VaultDigest: "held offer"})
	})
}

func TestReleasedTokenAndSessionsReachOnlyTheirTenant(t *testing.T) {
	released.Eighth.Bubble(t, func(t *testing.T, tokens released.Tokens) {
		p := startOnBucket(t, released.Eighth, "bucket", "")
		for name, header := range map[string]http.Header{
			"the token":             {"Authorization": {"Bearer " + tokens.Token}},
			"the portal's session":  {"Cookie": {tokens.ByPortal}},
			"the command's session": {"Cookie": {tokens.ByCommand}},
		} {
			r, w := httptest.NewRequest("GET", "http://localhost/api/v1/mail", nil), httptest.NewRecorder()
			r.RemoteAddr, r.Header = "127.0.0.1:1", header
			p.adminHandler().ServeHTTP(w, r)
			if got := w.Body.String(); !strings.Contains(got, "sue@shop.test") || strings.Contains(got, "ann@school.test") {
				t.Errorf("%s finds %s", name, got)
			}
		}
	})
}

// The page of school is in the checkpoint, and that of shop in the journal.
func TestReleasedBannedPagesHold(t *testing.T) {
	released.Eighth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		p := startOnBucket(t, released.Eighth, "bucket", "")
		var excerpt site.Excerpt
		released.Eighth.ReadJSON(t, "excerpt.json", &excerpt)
		excerpted, err := excerpt.LayOver(p.site.Config().Loaded)
		if err != nil {
			t.Fatal(err)
		}
		for source, inForce := range map[string]*policy.Snapshot{"bucket": p.site.Policy(), "excerpt": excerpted} {
			for domain, want := range map[string]string{"school.test": "page:pages.test/lure", "shop.test": "page:pages.test/bait"} {
				lists := inForce.Scope(policy.Mailbox{Local: "sue", Domain: domain}).Banned()
				if len(lists) != 1 || !slices.Equal(lists[0].Entries, []string{want}) {
					t.Errorf("the %s does not ban just %s for %s", source, want, domain)
				}
			}
		}
	})
}

func TestReleasedOutcomesOfTheLastHourCount(t *testing.T) {
	released.Eighth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		time.Sleep(2 * time.Minute) // the calls were made then
		read := func(name string) []byte { return []byte(released.Eighth.Read(t, "calls/"+name)) }
		wantWaiting := func(source string, sum lasthour.Sum, waiting int) {
			want := problem.Counts{Delivered: 3, Refused: 2, Waiting: waiting}
			if got := sum.Hour(); got.Tenants["school"] != want || got.Reply != "550 5.1.1 User unknown" {
				t.Errorf("%s gives %+v, want %+v", source, got, want)
			}
		}
		theirs := report{Mail: new(lasthour.Sum)}
		released.Eighth.ReadJSON(t, "calls/56-answer", &theirs)
		wantWaiting("call 56", *theirs.Mail, 1)

		var heir, other lasthour.Counter
		heir.Take(read("61-call"), time.Now())
		wantWaiting("call 61", heir.Sum(time.Time{}, time.Now()), 1)
		heir.NoteRetries(read("62-answer"))
		wantWaiting("call 62", heir.Sum(time.Time{}, time.Now()), 0)

		other.Record(&stream.Record{
			Time: time.Now().Add(5 * time.Minute), Verdict: stream.Delivered,
			From: path(t, "bo@far.test"), Recipients: []stream.RecordRecipient{{To: path(t, "ann@school.test")}},
		})
		if got, want := other.ListRetries(read("62-call")), read("62-answer"); !slices.Equal(got, want) {
			t.Errorf("got the answer %s, want %s", got, want)
		}
	})
}
