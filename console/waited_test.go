package console

import (
	"strings"
	"testing"
	"time"

	"sluice/tracking"
)

func TestStoryOfSpooledMailLeadsToItsDelivery(t *testing.T) {
	w := newStocked(t)
	const came, deferred, delivered, other = "4F4HGT0NQ0Y9A.1", "4F4HGT0NQ0Y9B.1", "4F4HGT0NQ0Y9C.1", "4F4HGT0NQ0Y9D.1"
	attempt := func(ago time.Duration, id, verdict, of string) {
		o := outcome(ago, id, verdict, "info@partner.test", ann)
		o.Findings = []tracking.Finding{{Module: "spool", Rule: "spool.waited", Detail: of}}
		w.ring.Add(o)
	}
	want := func(id string, words ...string) {
		t.Helper()
		page := text(w.as("user", ann).get("/mail/" + id))
		for _, word := range words {
			if !strings.Contains(page, word) {
				t.Errorf("no %q in\n%s", word, page)
			}
		}
	}
	w.ring.Add(outcome(time.Hour, came, "spooled", "info@partner.test", ann))
	attempt(30*time.Minute, deferred, "deferred_by_server", came)
	attempt(20*time.Minute, other, "delivered", came+"0")
	want(came, "Kept for later", "/mail/"+deferred, "Show the waiting message")
	want(deferred, "Attempts go on", "/mail/"+came)
	attempt(10*time.Minute, delivered, "delivered", came)
	want(came, "Delivered later", "/mail/"+delivered)
}

func TestStoryOfGreylistedMailLeadsToItsRetry(t *testing.T) {
	w := newWorld(t)
	const first, foreign, retry, next = "4F4HGT0NQ0Y9A.1", "4F4HGT0NQ0Y9B.1", "4F4HGT0NQ0Y9C.1", "4F4HGT0NQ0Y9D.1"
	w.ring.Add(outcome(time.Hour, first, "greylisted", "info@partner.test", ann))
	w.ring.Add(outcome(55*time.Minute, foreign, "delivered", "other@partner.test", ann))
	if page := text(w.as("user", ann).get("/mail/" + first)); !strings.Contains(page, "Not yet delivered") {
		t.Errorf("before the retry:\n%s", page)
	}
	w.ring.Add(outcome(50*time.Minute, retry, "delivered", "info@partner.test", ann))
	w.ring.Add(outcome(time.Minute, next, "delivered", "info@partner.test", ann))
	if page := text(w.as("user", ann).get("/mail/" + first)); strings.Contains(page, "Not yet delivered") || !strings.Contains(page, "/mail/"+retry) {
		t.Errorf("after the retry:\n%s", page)
	}
}
