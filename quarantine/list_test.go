package quarantine

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/policy"
	"sluice/tracking"
)

var everybody = []string{"tenant:"}

func TestAttemptsAreOneRow(t *testing.T) {
	w := newWorld(t, clockAt(at("15 12:00")))
	w.hold(at("15 09:14"), ann, "offer")
	w.hold(at("15 09:44"), ann, "offer")
	w.hold(at("15 10:14"), "Ann+shop@school.test", "offer") // another address of hers
	w.hold(at("15 10:44"), tom, "offer")
	held, next, err := w.desk("pod-1").List(t.Context(), Query{Owners: everybody})
	if err != nil || next != "" || len(held) != 2 {
		t.Fatalf("%d rows, next %q, %v", len(held), next, err)
	}
	h := held[1]
	if !h.Time.Equal(at("15 09:14")) || !h.Expires.Equal(at("20 09:14")) || h.Rcpt != ann || h.Where != AtSender || h.State != Waiting ||
		h.Name != "Partner Ltd" || h.From != "info@partner.test" || h.Reason != "It resembles known spam." || h.Score != 11 {
		t.Errorf("%+v", h)
	}
	if held[0].ID != h.ID || held[0].Rcpt != tom {
		t.Errorf("the same message has another id for somebody else: %+v", held[0])
	}
}

// A message is listed only for recipients for whom it is held.
func TestRecipientsOfOneMessage(t *testing.T) {
	w := newWorld(t, clockAt(at("15 12:00")))
	w.hold(at("15 09:00"), ann, "plan", func(o *tracking.Outcome) {
		o.Verdict, o.Rule = "delivered", ""
		o.To = []tracking.Recipient{
			{Address: tom, Code: 250},
			{Address: "nobody@school.test", Code: 550, Verdict: "held"},
			{Address: ann, Code: 451, Verdict: "held", Rule: "office.macro", Score: 3, Weight: policy.Weight{Least: policy.Quarantine}},
		}
	})
	// One that a route took to a mailbox. The same sender's next is another message.
	for _, id := range []string{"T8", "T9"} {
		w.hold(at("15 10:00"), tom, "", func(o *tracking.Outcome) { o.Verdict, o.ID, o.Subject = "quarantined", id, id })
	}
	held, _, err := w.desk("pod-1").List(t.Context(), Query{Owners: everybody})
	if err != nil || len(held) != 3 {
		t.Fatalf("%+v, %v", held, err)
	}
	if h := held[2]; h.Rcpt != ann || !h.ByRule || h.Score != 3 || h.Rule != "office.macro" {
		t.Errorf("%+v", h)
	}
	if h := held[0]; h.Where != "spam@school.test" || h.ByRule || !h.Expires.Equal(at("30 10:00")) {
		t.Errorf("%+v", h)
	}
}

func TestQuery(t *testing.T) {
	w := newWorld(t, clockAt(at("15 12:00")))
	w.hold(at("15 09:00"), ann, "Spring-fair")
	w.hold(at("15 08:00"), tom, "Photos", func(o *tracking.Outcome) {
		o.From, o.HeaderFrom = "bounce-1@mailer.test", "Lena Vogt <photos@vogt.test>"
	})
	w.hold(at("15 07:30"), "office@school.test", "for-office")
	w.hold(at("15 07:00"), ann, "asked")
	w.hold(at("15 06:00"), ann, "deleted")
	w.hold(at("15 05:00"), ann, "released")
	w.hold(at("15 04:00"), ann, "blocked", func(o *tracking.Outcome) { o.From = "blocked@x.test" })
	w.hold(at("15 03:00"), ann, "allowed", func(o *tracking.Outcome) { o.From = "friend@x.test" })
	w.hold(at("10 11:00"), ann, "gone") // its sender gave up
	w.listing["blocked@x.test"], w.listing["friend@x.test"] = policy.Blocked, policy.Allowed
	for _, kind := range []string{settings.Ask, settings.Delete, settings.Release} {
		name := map[string]string{settings.Ask: "asked", settings.Delete: "deleted", settings.Release: "released"}[kind]
		w.put(kind, policy.HoldKey("info@partner.test", name))
	}
	for name, c := range map[string]struct {
		q    Query
		want string
	}{
		"all":        {Query{Owners: everybody}, "Spring-fair Photos for-office asked released allowed"},
		"nobody's":   {Query{}, ""},
		"Tom's":      {Query{Owners: []string{tom}}, "Photos"},
		"an alias's": {Query{Owners: []string{ann}, Text: "office"}, "for-office"},
		"rcpt":       {Query{Owners: everybody, Rcpt: "Tom+x@school.test"}, "Photos"},
		"to domain":  {Query{Owners: everybody, Rcpt: "school.test", Text: "photos"}, "Photos"},
		"no domain":  {Query{Owners: everybody, Rcpt: "club.test"}, ""},
		"asked":      {Query{Owners: everybody, Asked: true}, "asked"},
		"author":     {Query{Owners: everybody, From: "Photos@vogt.test"}, "Photos"},
		"domain":     {Query{Owners: everybody, From: "vogt.test"}, "Photos"},
		"envelope":   {Query{Owners: everybody, From: "@mailer.test"}, "Photos"},
		"limit":      {Query{Owners: everybody, Text: "fair", Limit: -1}, "Spring-fair"},
		"not within": {Query{Owners: everybody, From: "ogt.test"}, ""},
		"words":      {Query{Owners: everybody, Text: "fair PARTNER"}, "Spring-fair"},
	} {
		held, _, err := w.desk("pod-1").List(t.Context(), c.q)
		if got := subjects(held); err != nil || got != c.want {
			t.Errorf("%s: %q, want %q (%v)", name, got, c.want, err)
		}
		for _, h := range held {
			if want := map[string]State{"asked": Asked, "released": Released, "allowed": Released}[h.Subject]; want != "" && h.State != want {
				t.Errorf("%s is %s", h.Subject, h.State)
			}
		}
	}
}

func TestPagesNeitherSkipNorRepeat(t *testing.T) {
	w := newWorld(t, clockAt(at("15 12:00")))
	for i := range 17 { // several at once, and to several
		w.hold(at("15 09:00").Add(time.Duration(i/4)*time.Minute), []string{ann, tom}[i%2], fmt.Sprint("m", i/2))
	}
	seen, after := map[string]int{}, ""
	for range 10 {
		held, next, err := w.desk("pod-1").List(t.Context(), Query{Owners: everybody, Limit: 3, After: after})
		if err != nil {
			t.Fatal(err)
		}
		for _, h := range held {
			seen[h.Rcpt+h.ID]++
		}
		w.hold(at("15 11:00"), ann, "new"+after) // meanwhile more comes
		if after = next; after == "" {
			break
		}
	}
	if len(seen) != 17 {
		t.Errorf("%d rows in all pages, want 17", len(seen))
	}
	for row, n := range seen {
		if n != 1 {
			t.Errorf("%s stands there %d times", row, n)
		}
	}
	if _, _, err := w.desk("pod-1").List(t.Context(), Query{After: strings.Repeat("x", 100)}); !errors.Is(err, ErrAfter) {
		t.Errorf("nonsense for After: %v", err)
	}
}

func TestQueryForInternationalSender(t *testing.T) {
	w := newWorld(t, clockAt(at("15 12:00")))
	w.hold(at("15 09:00"), ann, "A", func(o *tracking.Outcome) { o.From = "info@xn--bcher-kva.test" })
	w.hold(at("15 08:00"), ann, "U", func(o *tracking.Outcome) { o.From = "info@bücher.test" })
	w.hold(at("15 07:00"), ann, "other")
	for _, text := range []string{"info@bücher.test", "BÜCHER.test", "Info@XN--bcher-kva.test"} {
		for _, q := range []Query{{Owners: everybody, From: text}, {Owners: everybody, Text: text}} {
			if held, _, err := w.desk("pod-1").List(t.Context(), q); err != nil || subjects(held) != "A U" {
				t.Errorf("%+v: %q, %v", q, subjects(held), err)
			}
		}
	}
}
