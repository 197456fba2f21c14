package console

import (
	"strings"
	"testing"

	"sluice/quarantine/vault"
	"sluice/tracking"
)

func TestUsersReadBeforeTheyDecide(t *testing.T) {
	w := newStocked(t)
	id := w.put(vault.Held, ann, "Trip")
	w.put(vault.Held, ann, "Salary", func(c *vault.Card) { c.Name, c.From, c.Author = "Payroll", "a@lure.test", "a@lure.test" })
	wantBefore := func(page, first, second string) {
		t.Helper()
		if before, _, found := strings.Cut(page, second); !found || !strings.Contains(before, first) {
			t.Errorf("%q is not before %q:\n%s", first, second, page)
		}
	}
	phone := w.stranger()
	page := text(phone.get(w.link("Trip")))
	wantBefore(page, "/quarantine/"+id, "Deliver to my inbox")
	wantTexts(t, page, []string{"Payroll</bdi> <bdi>&lt;a@lure.test"}, lighthouse)
	wantTexts(t, w.lastDigest()[1], []string{"/quarantine/" + id + "?rcpt="})
	wantTexts(t, text(phone.get("/quarantine/"+id)), nil, "What it says")
	wantBefore(text(w.as("user", ann).get("/quarantine/"+id)), "What it says", "Deliver to my inbox")
}

func TestVaultIsSearchedByMessageID(t *testing.T) {
	w := newStocked(t)
	w.put(vault.Held, ann, "Trip", func(c *vault.Card) { c.MessageID = "<a1@mail.test>" })
	w.put(vault.Held, ann, "Salary", func(c *vault.Card) { c.MessageID = "<aa1@mail.test>" })
	help := w.as("helpdesk", "school")
	for _, query := range []string{"q=a1@mail.test", "q=Message-ID:+%3Ca1@mail.test%3E&rcpt=" + ann} {
		wantTexts(t, text(help.get("/quarantine?"+query)), []string{"Trip"}, "Salary")
	}
}

func TestRowsDoNotMislead(t *testing.T) {
	for _, c := range []struct {
		want, never string
		change      func(*tracking.Outcome)
	}{
		{"Nothing suspicious was found.", "Why 0", func(o *tracking.Outcome) { o.Findings = []tracking.Finding{{Rule: "spf.pass"}} }},
		{"<i>Details<", "No subject", func(*tracking.Outcome) {}},
		{"<i>No subject<", "Nothing suspicious", func(o *tracking.Outcome) { o.Findings = []tracking.Finding{{Rule: "headers.no_subject", Score: 0.5}} }},
		{"Released from quarantine.", "It resembles known spam", func(o *tracking.Outcome) {
			o.Hold, o.Score, o.Findings = "key", 11, []tracking.Finding{{Rule: "learned.score", Score: 11}}
		}},
	} {
		w, help := newSearchWorld(t)
		o := outcome(0, "4F4HGT0NQ0Y6E.1", "delivered", "win@only.test", "eva@school.test")
		o.Rule, o.Score, o.Findings = "", 0, nil
		c.change(o)
		w.ring.Add(o)
		wantTexts(t, text(help.get("/mail?from=only.test&open="+o.ID)), []string{c.want}, c.never)
	}
}
