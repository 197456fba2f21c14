package console

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"sluice/console/backend"
	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/tracking"
)

// The ids of fillOutgoing.
const partlySent, notSent, claimedByStranger = "4F4HGT0NQ0Y8A.1", "4F4HGT0NQ0Y8B.1", "4F4HGT0NQ0Y8C.1"

// fillOutgoing adds mail that Ann has sent, and some that a stranger has tried to send as her.
func (w *world) fillOutgoing() {
	sent := func(ago time.Duration, id, verdict string, to ...string) *tracking.Outcome {
		o := outcome(ago, id, verdict, "ann@school.test", to...)
		o.Tenant, o.Route, o.Helo, o.Relay = "school", policy.OutgoingRoute, "mail.school.test", tracking.Relay{Client: "school-mail", OwnSender: true}
		return o
	}
	partly := sent(30*time.Second, partlySent, "delivered", "lena@parents.test", "dr@clinic.test", "nobody@partner.test", "office@slow.test")
	partly.Relay.Signed, partly.Enhanced = true, "2.0.0"
	partly.To[0].Reply, partly.To[0].TLS, partly.To[1].Reply = "250 2.0.0 Ok: queued as 9A1", "dane", "250 2.0.0 Ok"
	partly.To[2] = tracking.Recipient{Address: "nobody@partner.test", Code: 550, Verdict: "refused_by_server", Reply: "550 5.1.1 <b>No such user</b>"}
	partly.To[3] = tracking.Recipient{Address: "office@slow.test", Code: 451, Verdict: "deferred_by_server", Reply: "451 4.4.1 No answer"}
	spam := sent(40*time.Second, notSent, "rejected", "pat@partner.test")
	spam.Rule, spam.Score, spam.Threshold, spam.Code, spam.Enhanced = "links.mismatch", 16, 15, 550, "5.7.1"
	spam.Findings = []tracking.Finding{{Module: "links", Rule: "links.mismatch", Score: 16}}
	stranger := sent(50*time.Second, claimedByStranger, "deferred", "pat@partner.test")
	stranger.Tenant, stranger.Relay, stranger.Rule, stranger.Code, stranger.Size = "", tracking.Relay{}, "smtp.relay_client", 454, 0
	for _, o := range []*tracking.Outcome{stranger, spam, partly} {
		w.ring.Add(o)
	}
}

func TestWhoSeesOutgoingMail(t *testing.T) {
	w := newWorld(t)
	w.fillOutgoing()
	for who, sees := range map[string]bool{"ann@school.test": true, "help@school.test": true, "it@school.test": true, "tom@school.test": false, "dr@clinic.test": false} {
		v := w.as("user", who)
		list := text(v.get("/mail"))
		if story := v.get("/mail/" + partlySent).Code; (story == http.StatusOK) != sees || strings.Contains(list, partlySent) != sees {
			t.Errorf("%s: story %d, listed %t", who, story, !sees)
		}
		if strings.Contains(list, claimedByStranger) {
			t.Errorf("%s sees a stranger's attempt", who)
		}
	}
	if page := text(w.as("operator", "").get("/mail/" + claimedByStranger)); !strings.Contains(page, "not allowed to send mail through here") {
		t.Errorf("the operator reads:\n%s", page)
	}
}

func TestStoryOfOutgoingMail(t *testing.T) {
	w := newWorld(t)
	w.fillOutgoing()
	v := w.as("user", "it@school.test")
	for path, wants := range map[string][]string{
		"/mail": {"Outgoing. Sent to 2 of 4 people"},
		"/mail/" + partlySent: {
			"<b>Sent to 2 of 4 people</b>", "Sent to lena@parents.test", "(DANE)", "queued as 9A1", "Not sent to nobody@partner.test", "&lt;b&gt;No such user",
			"Not yet sent to office@slow.test", "as school-mail", "Signed with DKIM",
		},
		"/mail/" + notSent:                  {"<title>Not sent: it looked too much like spam", "<b>Not sent</b>", "Write out the links", "links.mismatch"},
		"/e/" + notSent:                     {"too much like spam"},
		web.APIPath + "/mail/" + partlySent: {`"outgoing":{"client":"school-mail","signed":true}`, `"tls":"dane"`, `"findings":[]`},
		web.APIPath + "/mail/" + notSent:    {`"remedies":[]`},
	} {
		page := text(v.get(path))
		for _, want := range wants {
			if !strings.Contains(page, want) {
				t.Errorf("%s lacks %q:\n%s", path, want, page)
			}
		}
		for _, senseless := range []string{"Report as spam", "Allow ", "tell the sender", "in the inbox"} {
			if strings.Contains(page, senseless) && path != "/mail" { // its buttons are for the incoming mail
				t.Errorf("%s has %q", path, senseless)
			}
		}
	}
	if r := v.press("/mail/"+notSent, "owner", "school.test"); r.Code != http.StatusNotFound {
		t.Errorf("a remedy: %d", r.Code)
	}
	if r := (&visitor{w: w, token: "r00t"}).send("POST", "/mail/"+notSent+"/report", `{"as": "spam"}`); r.Code != http.StatusConflict {
		t.Errorf("a report: %d", r.Code)
	}
}

// relayingSite is a site with a relay route for one domain.
type relayingSite struct{ backend.Site }

func (relayingSite) RelaysTo(domain string) bool { return domain == "abroad.test" }

func TestSignInLinkLeavesByTheRelay(t *testing.T) {
	w := newWorld(t)
	w.Operators = func() []string { return []string{"ops@abroad.test", "ops@nowhere.test"} }
	ask := func(address string) string {
		w.stranger().press("/login", "address", address)
		return w.mailed(address)
	}
	if ask("ops@abroad.test") != "" {
		t.Error("a link without a relay")
	}
	w.setSite(relayingSite{w.Site})
	if ask("eve@abroad.test") != "" || ask("ops@nowhere.test") != "" {
		t.Error("a link to a stranger, or without a route")
	}
	v := w.stranger()
	if link := ask("ops@abroad.test"); link == "" || v.get(link).Code != http.StatusSeeOther || v.get("/status").Code != http.StatusOK {
		t.Errorf("the operator cannot sign in with %q", link)
	}
}
