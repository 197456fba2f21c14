package daemon

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/filter/reports/reported"
	"sluice/policy"
	"sluice/test/released"
	"sluice/tracking/flow/lasthour"
)

// Ann's sign-out is in the checkpoint, and the others are in the journal. Two domains left the file, and back.test returned.
func TestReleasedSignOutsHold(t *testing.T) {
	released.Ninth.Bubble(t, func(t *testing.T, tokens released.Tokens) {
		p := startOnBucket(t, released.Ninth, "bucket", "")
		for _, address := range []string{"ann@school.test", "it@school.test", "kim@gone.test", "kim@back.test"} {
			if p.site.LastSignOut(address) == 0 {
				t.Errorf("%s was never signed out", address)
			}
			if got := callAdmin(p, "GET /api/v1/mail", tokens.Ended[address]).Code; got != http.StatusUnauthorized {
				t.Errorf("the ended session of %s gets %d", address, got)
			}
		}
		if got := callAdmin(p, "GET /api/v1/mail", tokens.Returned).Code; got != http.StatusOK {
			t.Errorf("a session from after its domain's return gets %d", got)
		}
		wantInAnswers(t, p, map[string]string{
			"GET " + tokens.ForReader:    "an offer for the desk",
			"GET " + tokens.AfterSignOut: "a last offer",
		})
		if !strings.Contains(callAdmin(p, "GET "+tokens.Digest, tokens.Device).Body.String(), "data-press") {
			t.Error("a device from after a sign-out is not known")
		}
		form := url.Values{"do": {"enrol"}, "enrolment": {tokens.EnrolForm}, "code": {readApp(t, tokens.EnrolSecret)}}
		if !postFactor(p, tokens.Enrolling, form) {
			t.Error("an enrolment from after a sign-out fails")
		}
	})
}

func TestReleasedVirusesStayKnown(t *testing.T) {
	released.Ninth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		p := startOnBucket(t, released.Ninth, "bucket", "")
		findRelease := func(mailbox string) string {
			all := p.site.Book().Of(mailbox, settings.Release)
			if len(all) == 0 {
				t.Fatalf("%s has no release", mailbox)
			}
			return all[0].Name
		}
		// Only Lea's message had a virus when it was released.
		for local, want := range map[string]bool{"lea": true, "ann": false} {
			to := policy.Mailbox{Local: local, Domain: "school.test"}
			if p.site.Policy().ReleasedDespite(to, findRelease(local+"@school.test"), "antivirus.infected") != want {
				t.Errorf("the release for %s forgives a virus: want %t", local, want)
			}
		}
		// Sue's came into the vault for its score, and the scan at its release found the virus.
		request := "GET /-/api/v1/quarantine/" + findRelease("sue@shop.test") + "?rcpt=sue@shop.test"
		for _, want := range []string{"The walrus is here.", `"rule":"antivirus.infected"`} {
			wantInAnswers(t, p, map[string]string{request: want})
		}
	})
}

func TestReleasedReportsOfACustomerAndALureHold(t *testing.T) {
	released.Ninth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		p := startOnBucket(t, released.Ninth, "bucket", "")
		time.Sleep(time.Minute)
		further := reported.Message{Author: reported.Hide("(elm.test) desk@docusign.net")}
		for recipient, want := range map[string]string{"bea@school.test": reported.RuleStaff, "sue@shop.test": ""} {
			if _, got := p.pod.reports.FindTag(further, recipient); got != want {
				t.Errorf("the customer's mail to %s gets %q, want %q", recipient, got, want)
			}
		}
		sketch, err := p.reports.sketch(t.Context(), []byte(strings.Replace(released.Ninth.Read(t, "lure.eml"), "Ida", "Bea", 1)))
		if err != nil {
			t.Fatal(err)
		}
		if found := p.pod.reports.FindLures(sketch); len(found) != 1 || !p.pod.reports.OfCampaign(found[0])[0].Short {
			t.Errorf("the lure with another greeting matches %v, want one short text", found)
		}
	})
}

// The pod delivered a message as it became ready, and its server refused another a second later.
func TestReleasedStatusHasItsTimes(t *testing.T) {
	theirs := report{Mail: new(lasthour.Sum), Ready: new(readiness)}
	released.Ninth.ReadJSON(t, "calls/56-answer", &theirs)
	if !theirs.Ready.SameConfig {
		t.Errorf("it became ready as %+v", theirs.Ready)
	}
	if ready := theirs.Ready.Time.UnixMilli(); theirs.Mail.LastDelivery != ready || theirs.Mail.LastRefusal != ready+1000 {
		t.Errorf("it was ready at %d, and has %+v", ready, theirs.Mail)
	}
}
