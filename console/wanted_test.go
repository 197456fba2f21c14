package console

import (
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"sluice/console/internal/web"
	"sluice/quarantine/vault"
	"sluice/tracking"
)

// findTarget returns the first link or form of a page whose URL begins with a path.
func findTarget(t *testing.T, page, path string) string {
	t.Helper()
	found := regexp.MustCompile(`(?:href|action)="(?:https://[^/]*)?(` + regexp.QuoteMeta(path) + `[^"]*)`).FindStringSubmatch(page)
	if found == nil {
		t.Fatalf("nothing leads to %s:\n%s", path, page)
	}
	return html.UnescapeString(found[1])
}

func TestDigestLinksLeadThroughASignIn(t *testing.T) {
	for _, c := range []struct{ signedIn, link, want string }{
		{"", "/quarantine/", lighthouse},
		{"tom@school.test", "/quarantine/", lighthouse},
		{schoolHelp, "/quarantine/", lighthouse},
		{"", "/settings", "Digest"},
		{"tom@school.test", "/settings", "Digest"},
		{"tom@school.test", "/quarantine?", "Trip"},
	} {
		w := newStocked(t)
		w.put(vault.Held, ann, "Trip")
		v := w.stranger()
		if c.signedIn != "" {
			v = w.as("user", c.signedIn)
		}
		release := text(v.get(w.link("Trip")))
		wantTexts(t, release, []string{"(" + ann + ")</button>"}, lighthouse)
		link := findTarget(t, w.lastDigest()[1]+release, c.link)
		r := v.get(link)
		if to := r.Header().Get("Location"); to != "" {
			r = v.get(to)
		}
		page := text(r)
		wantTexts(t, page, []string{"Send a link to " + ann}, c.want)
		v.press(findTarget(t, page, "/login?to="), "address", ann, "by", "mail")
		phone := w.stranger() // mail programs open links in a browser of their own
		if to := phone.get(w.mailed(ann)).Header().Get("Location"); to != link {
			t.Errorf("%+v: the sign-in leads to %q, want %q", c, to, link)
		}
		wantTexts(t, text(phone.get(link)), []string{c.want}, "Send a link")
	}
}

func TestMailedLinkLeadsOnlyToOurPages(t *testing.T) {
	for _, to := range []string{"https://other.test/", "//other.test", `/\other.test`, "/%2Fother.test", "/q/token", "/mail/../q/token", "/login/x", "/" + strings.Repeat("a", web.MaxWanted)} {
		w := newWorld(t)
		v := w.stranger()
		v.press(web.LoginPath(to), "address", ann)
		if got := v.get(w.mailed(ann) + "?to=" + url.QueryEscape(to)).Header().Get("Location"); got != "/" {
			t.Errorf("%q leads to %q", to, got)
		}
	}
}

func TestOfferOfALinkTellsNothingOfAnAddress(t *testing.T) {
	w := newWorld(t)
	pageOf := func(name string) string {
		return strings.ReplaceAll(text(w.as("user", "dr@clinic.test").get("/settings/"+name+"@school.test")), name+"@", "@")
	}
	for _, name := range []string{"info", "missing"} {
		if got := strings.ReplaceAll(pageOf(name), name+"%40", "tom%40"); got != pageOf("tom") || !strings.Contains(got, "Send a link") {
			t.Errorf("the page for %s:\n%s", name, got)
		}
	}
}

func TestWantedPageOutlastsTheSecondFactor(t *testing.T) {
	w, _ := newFactorWorld(t)
	phone, v := w.as("user", schoolAdmin).enrol(), w.stranger()
	v.press(web.LoginPath("/changes"), "address", schoolAdmin, "by", "mail")
	page := text(v.get(v.get(w.mailed(schoolAdmin)).Header().Get("Location")))
	page = text(v.press(findTarget(t, page, web.FactorPath+"?to"), "do", "code", "code", "wrong"))
	if to := v.press(findTarget(t, page, web.FactorPath+"?to"), "do", "code", "code", phone.next()).Header().Get("Location"); to != "/changes" {
		t.Errorf("the code leads to %q", to)
	}
}

func TestSearchForAMailboxFindsItsAliases(t *testing.T) {
	w := newWorld(t)
	w.site.aliases["desk@clinic.test"] = ann
	w.ring.Add(outcome(0, "4F4HGT0NQ0Y6A.1", "delivered", "own@x.test", ann))
	w.ring.Add(outcome(0, "4F4HGT0NQ0Y6B.1", "delivered", "alias@x.test", "info@school.test", "tom@school.test"))
	w.ring.Add(outcome(0, "4F4HGT0NQ0Y6C.1", "delivered", "foreign@x.test", "desk@clinic.test"))
	for _, c := range []struct{ role, of, query, want string }{
		{"helpdesk", "school", "q=Ann@School.test", "own alias"},
		{"helpdesk", "school", "rcpt=" + ann, "own alias"},
		{"helpdesk", "school", "q=alias@x.test+" + ann, "alias"},
		{"helpdesk", "school", "q=info@school.test", "alias"},
		{"helpdesk", "school", "q=ann%2Bshop@school.test", ""},
		{"admin", "clinic", "q=" + ann, ""},
		{"user", "tom@school.test", "q=" + ann, ""},
	} {
		found := text(w.as(c.role, c.of).send("GET", "/mail?"+c.query, ""))
		for _, name := range []string{"own", "alias", "foreign"} {
			if strings.Contains(found, `"from":"`+name) != strings.Contains(c.want, name) {
				t.Errorf("%+v, %s: %s", c, name, found)
			}
		}
	}
}

func TestStoryHasPlainWords(t *testing.T) {
	w := newWorld(t)
	o := outcome(0, "4F4HGT0NQ0Y6A.1", "rejected", "a@x.test", ann)
	o.To, o.Rule, o.Score = nil, "banned.link", 3.9
	o.Findings = []tracking.Finding{{Module: "banned", Rule: o.Rule, Detail: "top level, entry 1, #451e"}, {Rule: "learned.score", Score: 3.9}}
	held := hold(outcome(web.SignInLife, "4F4HGT0NQ0Y6B.1", "held", "b@x.test", ann), "Bo", "Trip", "learned.score", 11)
	released := outcome(0, "4F4HGT0NQ0Y6C.1", "delivered", "b@x.test", ann)
	released.Hold = held.Hold
	for _, o := range []*tracking.Outcome{held, o, released} {
		w.ring.Add(o)
	}
	ops := w.as("operator", "")
	wantTexts(t, text(ops.get("/mail/"+o.ID)), []string{"to nobody", `"n"><b>3.9</b>`}, "0 people", "#451e", `"n">3.9`)
	wantTexts(t, text(ops.get("/mail/"+held.ID)), []string{"Released: today"}, "Show the later attempt")
}

func TestRetryAndAliasFollowTheVaultsEntry(t *testing.T) {
	w := newWorld(t)
	const alias = "office@school.test"
	w.site.aliases = map[string]string{alias: ann}
	stored := outcome(2*time.Minute, "4F4HGT0NQ0Y6A.1", "quarantined", "a@x.test", ann, alias)
	retry := outcome(time.Minute, "4F4HGT0NQ0Y6B.1", "quarantined", "a@x.test", ann, alias)
	stored.Content, retry.Content, retry.Duplicate = 7, 7, true
	w.ring.Add(stored)
	w.ring.Add(retry)
	ops := w.as("operator", "")
	wantTexts(t, text(ops.get("/mail/"+retry.ID)), []string{"Show the earlier attempt"})
	released := outcome(0, "4F4HGT0NQ0Y6C.1", "delivered", "a@x.test", ann)
	released.ReleaseOf = stored.ID
	w.ring.Add(released)
	wantTexts(t, text(ops.get("/mail/"+stored.ID)), []string{"Released: today"})
	wantTexts(t, text(ops.get("/mail")), []string{released.ID}, retry.ID)
}
