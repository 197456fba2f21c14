package console

import (
	"html"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	gomail "github.com/emersion/go-message/mail"

	"sluice/config/settings"
	"sluice/console/internal/mail"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/quarantine"
	"sluice/quarantine/vault"
	"sluice/test/smtptest"
	"sluice/tracking"
)

// lure holds a message for Ann at its sender or in the vault. A model has given most points, and rule some. With byRule,
// that has an action instead.
func (w *stocked) lure(where, rule string, byRule bool) {
	o := hold(outcome(time.Hour, "4F4HGT0NQ0Y9L.1", "held", "info@partner.test", ann), "Partner Ltd", "Your reward", "learned.score", 11)
	o.Findings = []tracking.Finding{{Rule: "learned.score", Score: 7}, {Rule: rule, Score: 4}}
	if byRule {
		o.Rule, o.Threshold, o.To[0].Weight.Least, o.Findings[1].Score = rule, 0, policy.Quarantine, 0
	}
	if where == quarantine.InVault {
		o.Verdict, o.Code, o.Hold = "quarantined", 250, ""
		w.put(vault.Held, ann, o.Subject, func(c *vault.Card) {
			c.Rule, c.ByRule, c.Tracking = o.Rule, byRule, o.ID
			for _, f := range o.Findings {
				c.Findings = append(c.Findings, putOnCard(f))
			}
		})
	}
	w.ring.Add(o)
}

// lastDigest returns the text and the HTML of Ann's last digest.
func (w *world) lastDigest() (parts []string) {
	m, err := gomail.CreateReader(strings.NewReader(w.sent[ann]))
	for err == nil {
		var part *gomail.Part
		if part, err = m.NextPart(); err == nil {
			body, _ := io.ReadAll(part.Body)
			parts = append(parts, string(body))
		}
	}
	if len(parts) != 2 {
		w.t.Fatalf("a digest of %d parts: %v", len(parts), err)
	}
	return parts
}

var (
	prominent = regexp.MustCompile(`<button[^>]* class="go"[^>]*>\s*([^<]*)`)
	// delivering matches the links of a digest that deliver or allow.
	delivering = regexp.MustCompile(`/q/(allow|[\w-]{20})`)
)

// The commands print the API's reason; cmd/proxy/cli tests that.
func TestAllPlacesGiveOneAccount(t *testing.T) {
	smtptest.Unraced(t, "TestEveryRoleAndRoute and the tests of the vault ask for the same pages")
	rules := slices.DeleteFunc(catalog.ListIncoming(), func(name string) bool { return catalog.Find(name).Gravity != catalog.Phishing })
	if len(rules) < 10 {
		t.Fatal(rules)
	}
	for _, rule := range rules {
		for _, where := range []string{quarantine.AtSender, quarantine.InVault} {
			for _, byRule := range []bool{false, true} {
				t.Run(rule+"/"+where, func(t *testing.T) { wantOneAccount(t, where, rule, byRule) })
			}
		}
	}
}

func wantOneAccount(t *testing.T, where, rule string, byRule bool) {
	w := newStocked(t)
	w.lure(where, rule, byRule)
	why := tracking.Sentence(tracking.Explain(rule).Why)
	reason, id := why+" This may be phishing.", w.heldID("reward", ann)
	staff, user := w.as("user", "it@school.test"), w.as("user", ann)

	held := decode[mail.HeldPage](t, user.send("GET", "/quarantine", "")).Held[0]
	past := decode[mail.MailPage](t, user.send("GET", "/mail", "")).Mail[0]
	if held.Reason != reason || !held.Phishing || past.Reason+"." != reason || !past.Phishing {
		t.Errorf("the API has %q and %q, want %q", held.Reason, past.Reason, reason)
	}
	token := w.link("Your reward")
	token = token[strings.LastIndexByte(token, '/')+1:]
	for _, part := range w.lastDigest() {
		if wantTexts(t, html.UnescapeString(part), []string{reason, quarantine.Review.Path(token)}, "Deliver"); delivering.MatchString(part) {
			t.Errorf("a link delivers or allows:\n%s", part)
		}
	}
	for _, p := range []struct {
		*visitor
		path string
	}{
		{staff, "/quarantine/" + id + "?rcpt=" + ann}, {staff, "/quarantine?open=" + id + "+" + ann}, {staff, "/mail?open=" + past.ID},
		{user, "/quarantine/" + id}, {user, "/quarantine"}, {w.stranger(), quarantine.Review.Path(token)}, {w.stranger(), quarantine.Deliver.Path(token)},
	} {
		page := text(p.get(p.path))
		wantTexts(t, page, []string{why, "This may be phishing."})
		for _, button := range prominent.FindAllStringSubmatch(page, -1) {
			if !slices.Contains([]string{"Delete", "Block this sender", "Report as spam"}, strings.TrimSpace(button[1])) {
				t.Errorf("%.20s: %q is prominent", p.path, button[1])
			}
		}
	}
}

func TestPhishingTakesASecondTap(t *testing.T) {
	w := newStocked(t)
	w.fill()
	w.lure(quarantine.InVault, "headers.from_brand", false)
	phone, token := w.stranger(), strings.TrimPrefix(w.link("Your reward"), "/q/block/")
	phone.press(w.link("Photos from the autumn concert"))
	for _, action := range []quarantine.LinkAction{quarantine.Review, quarantine.Deliver, quarantine.AllowAndDeliver, quarantine.Allow} { // an earlier version sends these
		wantTexts(t, text(phone.get(action.Path(token))), []string{"<h1>This may be phishing", `class="go">Block this sender`, "Deliver anyway"}, "data-press")
	}
	if phone.press(quarantine.Review.Path(token)); len(w.got) > 0 {
		t.Error("the link to the page delivers")
	}
	blocked := phone.tap(quarantine.Block.Path(token))
	wantTexts(t, blocked, []string{"Its sender is blocked"})
	wantTexts(t, text(phone.undo(quarantine.Block.Path(token), blocked)), []string{"<button>Deliver anyway"})
	if phone.press(quarantine.Deliver.Path(token)); len(w.got) != 1 {
		t.Error("it cannot be had")
	}
}

func TestSureSpamIsReleasedWithoutASignIn(t *testing.T) {
	w := newStocked(t)
	w.put(vault.Held, ann, "Trip")
	id := w.put(vault.Held, ann, "Cheap watches", func(c *vault.Card) { c.Sure = true })
	phone := w.stranger()
	wantTexts(t, text(phone.get(w.link("Trip"))), []string{"1 more is almost certainly spam."}, "Cheap watches")
	link := w.link("almost certainly spam")
	wantTexts(t, text(phone.get(link)), []string{"<h1>This is almost certainly spam", "Cheap watches"}, "Trip", "no longer held")
	if wantTexts(t, text(phone.press(link, "id", id)), []string{"The message is delivered"}); len(w.got) != 1 {
		t.Errorf("delivered: %v", w.got)
	}
	wantTexts(t, text(phone.get(link)), []string{"None of it is held any more."})
}

func TestFullDigestIsSetByTheForm(t *testing.T) {
	w := newWorld(t)
	v := w.as("user", ann)
	for _, step := range []struct{ field, want string }{{"false", ""}, {"true", `"full":true`}, {"true", `"full":true`}, {"false", `"full":false`}} {
		v.fillIn("/settings/"+ann+"?section=spam", "digest", "07:00", "full", step.field)
		if got := w.book.Of(ann, settings.Digest)[0].Value; regexp.MustCompile(`"full":\w+`).FindString(got) != step.want {
			t.Errorf("after %s: %s", step.field, got)
		}
	}
}

func putOnCard(f tracking.Finding) vault.Finding {
	return vault.Finding{Module: f.Module, Rule: f.Rule, Score: f.Score, Detail: f.Detail, File: f.File}
}
