package console

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/console/internal/web"
	"sluice/policy/tenure"
	"sluice/quarantine"
	"sluice/test/oidctest"
)

// A signOutSite has the sign-outs of a book. Its mailboxes help@ and boss@ were removed from the list.
type signOutSite struct {
	innerSite
	quarantine.SignOuts
	quarantine.EndedSessions
}

// An innerSite has its methods one level deeper, so that those beside it take their place.
type innerSite struct{ backend.Site }

func (s signOutSite) TenureOf(owner string) tenure.Tenure {
	t := s.Site.TenureOf(owner)
	if owner == "help@school.test" || owner == "boss@top.test" {
		t.IsRemoved, t.Left = true, 1
	}
	return t
}

type signOutDesk struct {
	deskSite
	ledger quarantine.SignOuts
}

func (s signOutDesk) LastSignOut(address string) tenure.SignOut { return s.ledger.LastSignOut(address) }

func newSignOutWorld(t *testing.T) *signOnWorld {
	w := newSignOnWorld(t)
	addFactors(w.Console, w.book.Book)
	ledger, desk := w.book.People(), w.desk.Config
	desk.Site = signOutDesk{deskSite{w.site}, ledger}
	w.desk = quarantine.New(desk)
	w.Desk = w.desk
	w.setSite(signOutSite{innerSite{w.Site}, ledger, w.book.Book})
	return w
}

func (v *visitor) signOut(status int, address string) {
	v.w.t.Helper()
	v.want(status, `POST /sign-outs {"for": "`+address+`"}`)
}

func TestSignOutEndsAllThatWasMadeBefore(t *testing.T) {
	w := newSignOutWorld(t)
	admin, colleague, phone := w.as("user", schoolAdmin), w.as("user", "tom@school.test"), w.stranger()
	for _, behind := range []time.Duration{0, 0, time.Minute} { // the clock of the pod that signs her out
		byLink, byIssuer, digest := w.as("user", ann), w.signOn(ann, "school"), w.pathOf("LINK")
		link, _ := w.SignInLink("user", ann)
		byLink.wantStatus(200, "/mail")
		byIssuer.wantStatus(200, "/mail")
		if r := phone.get(digest); r.Code != 200 || strings.Contains(text(r), "data-press") {
			t.Errorf("a new digest: %d, or the device is still known", r.Code)
		}
		phone.press(linkTo(quarantine.Allow, digest))
		if !strings.Contains(text(phone.get(digest)), "data-press") {
			t.Error("the device is not remembered")
		}

		w.pass(-behind)
		admin.signOut(200, "Info@school.test")
		w.pass(behind)
		record := w.book.all()[0]
		if r := admin.press("/changes", "time", record.Time.Format(time.RFC3339Nano)); r.Code != 403 || record.Kind != tenure.SignedOut || record.Owner != ann {
			t.Errorf("undoing %+v: %d", record, r.Code)
		}
		byLink.wantStatus(401, "/mail")
		byIssuer.wantStatus(401, "/mail")
		colleague.wantStatus(200, "/mail")
		for _, path := range []string{strings.TrimPrefix(link, w.URL), digest, linkTo(quarantine.Block, digest)} {
			if r := w.stranger().get(path); r.Code != 404 {
				t.Errorf("%s: %d", path, r.Code)
			}
		}
	}
}

func TestSignOutPlacesOlderCookiesByTime(t *testing.T) {
	w := newSignOutWorld(t)
	signIn := func() *visitor {
		v, s := w.stranger(), w.core.Sessions
		v.cookies[s.CookieName("session")] = s.SealJSON(web.SessionPurpose, web.Pass{Mailbox: ann, Until: w.now().Add(web.SessionLife).Unix()})
		return v
	}
	before := signIn()
	before.signOut(200, ann)
	before.wantStatus(401, "/mail")
	w.pass(time.Second)
	signIn().wantStatus(200, "/mail")
}

func TestSignOutEndsEnrolments(t *testing.T) {
	w := newSignOutWorld(t)
	v := w.as("user", schoolHelp)
	app, form := v.beginEnrolment()
	if r := v.press("/sign-outs", "for", schoolHelp); r.Header().Get("Location") != "/login" {
		t.Errorf("his own button: %d", r.Code)
	}
	w.as("user", schoolHelp).wantFactor(409, "enrol", "enrolment", form, "code", app.next())
}

func TestWhoMaySignOutWhom(t *testing.T) {
	w := newSignOutWorld(t)
	w.site.tenants[1].Helpdesk = []string{"both@abroad.test", ann}
	w.site.tenants[2].Helpdesk = []string{"both@abroad.test", "ours@abroad.test"}
	for address, status := range map[string]int{
		ann: 200, "ours@abroad.test": 200, "ops@school.test": 403, "root@abroad.test": 404, "both@abroad.test": 404, "dr@clinic.test": 404,
	} {
		theirs := w.as("user", address)
		w.as("user", schoolAdmin).signOut(status, address)
		if isOut := theirs.send("GET", "/mail", "").Code == 401; isOut != (status == 200) {
			t.Errorf("%s is signed out: %t", address, isOut)
		}
		w.as("operator", "").signOut(200, address)
		theirs.wantStatus(401, "/mail")
	}
	w.signOn("ops@school.test", "school").signOut(403, "ops@school.test")
	w.as("operator", "").signOut(400, "school.test")
}

func TestRemovedMailboxSignsInOnlyAsAnOperator(t *testing.T) {
	const leaver, operator = "help@school.test", "boss@top.test" // their servers still take their mail
	w := newSignOutWorld(t)
	w.Operators = func() []string { return []string{operator} }
	v := w.stranger()
	if r := v.get(w.approve(v, "/login", leaver, "school", oidctest.Claims{"email": leaver})); r.Code != 403 {
		t.Errorf("a leaver's sign-on: %d", r.Code)
	}
	w.signOn(operator, "")
	for address, want := range map[string]bool{leaver: false, operator: true, ann: true} {
		w.stranger().press("/login", "address", address, "by", "mail")
		if got := w.mailed(address) != ""; got != want {
			t.Errorf("%s gets a link: %v", address, got)
		}
	}
}

func TestTokensNameTheirMakers(t *testing.T) {
	w := newWorld(t)
	w.provideAll()
	if err := w.book.Put(t.Context(), settings.Author{Name: "early"}, settings.Change{
		Owner: "tenant:school", Kind: settings.Token, Name: "c", Value: `{"version":1,"role":"admin","terms":["token 00"]}`,
	}); err != nil {
		t.Fatal(err)
	}
	ops := w.as("user", "ops@school.test")
	w.as("user", schoolAdmin).want(200, `PATCH /settings/tenant:school {"tokens": [{"name": "a"}, {"name": "b"}, {"name": "c"}]}`)
	ops.want(200, `PATCH /settings/tenant:school {"tokens": [{"name": "a", "role": "admin", "made_by": "x"}, {"name": "b", "renew": true}, {"name": "c"}]}`)
	var got struct {
		Advanced struct{ Tokens json.RawMessage }
	}
	err := json.Unmarshal(ops.send("GET", "/settings/tenant:school", "").Body.Bytes(), &got)
	const want = `[{"name":"a","role":"admin","made_by":"it@school.test"},{"name":"b","role":"helpdesk","made_by":"ops@school.test"},{"name":"c","role":"admin","changed_by":"early"}]`
	if string(got.Advanced.Tokens) != want {
		t.Errorf("tokens %s, %v", got.Advanced.Tokens, err)
	}
	if !strings.Contains(text(ops.get("/settings/tenant:school/advanced")), "made by <bdi>it@school.test") {
		t.Error("the page names no maker")
	}
}

func TestErasureSignsOutOnlyThePresentHolder(t *testing.T) {
	w := newSignOutWorld(t)
	hers, admin := w.as("user", ann), w.as("user", schoolAdmin)
	admin.want(200, "DELETE /vault/"+ann+"?holder=former")
	hers.wantStatus(200, "/mail")
	admin.want(200, "DELETE /vault/"+ann)
	hers.wantStatus(401, "/mail")
}

func TestSignOutEndsOneSessionAndItsLink(t *testing.T) {
	w := newSignOutWorld(t)
	open := func(link string) *visitor {
		v := w.stranger()
		v.get(strings.TrimPrefix(link, w.URL))
		return v
	}
	for _, who := range [][2]string{{"user", ann}, {"operator", ""}} {
		link, _ := w.SignInLink(who[0], who[1])
		v, sameLink, other := open(link), open(link), w.as(who[0], who[1])
		stolen := v.clone()
		stolen.wantStatus(200, "/mail")
		v.press("/logout")
		for _, ended := range []*visitor{stolen, sameLink, open(link)} {
			ended.wantStatus(401, "/mail")
		}
		other.wantStatus(200, "/mail")
		w.pass(web.SessionLife - time.Second)
		stolen.wantStatus(401, "/mail")
	}

	v, other := w.signOn(ann, "school"), w.signOn(ann, "school")
	stolen := v.clone()
	v.press("/logout")
	stolen.wantStatus(401, "/mail")
	other.wantStatus(200, "/mail")

	v = w.stranger()
	v.cookies[w.core.Sessions.CookieName("session")] = w.core.Sessions.Seal(web.SessionPurpose, web.Pass{Mailbox: ann}, web.SessionLife) // as 0.12.0 has made it
	stolen = v.clone()
	stolen.wantStatus(200, "/mail")
	v.press("/logout")
	stolen.wantStatus(401, "/mail")
	if all := w.book.all(); len(all) > 0 {
		t.Errorf("Changes lists %v", all)
	}
}
