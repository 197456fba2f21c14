package console

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"sluice/console/internal/mail"
	"sluice/policy"
	"sluice/tracking"
)

func TestRemedyWorksOrIsNotOffered(t *testing.T) {
	const token = "b-8f3a9c01de22@mailer.test"
	const fromNetwork = "[{ann@school.test allow bill@power.test 198.51.100.0/24} {school.test allow bill@power.test 198.51.100.0/24}]"
	w := newWorld(t)
	help := w.as("operator", "")
	for i, c := range []struct {
		path, author string
		proof        policy.Proof
		blockedAt    string
		want         string
	}{
		{token, "bill@power.test", policy.Proven, "", "[{ann@school.test allow bill@power.test} {school.test allow bill@power.test}]"},
		{token, "bill@power.test", policy.Unproven, "", fromNetwork},
		{token, "", policy.Unproven, "", "[]"},
		{"bill@power.test", "bill@power.test", policy.Forged, "", fromNetwork},
		{"", "", policy.Unproven, "", "[{ann@school.test allow <> 198.51.100.24} {school.test allow <> 198.51.100.24}]"},
		// A mailbox's block comes before the lists of its domain.
		{token, "bill@power.test", policy.Proven, "mailbox", "[{ann@school.test allow bill@power.test}]"},
		{"bounce@power.test", "bill@power.test", policy.Unproven, "mailbox", "[{ann@school.test allow bill@power.test 198.51.100.0/24}]"},
	} {
		o := outcome(time.Minute, fmt.Sprintf("4F4HGT0NQ0Y70.%d", i+1), "rejected", c.path, "ann@school.test")
		o.Author, o.Proof, o.Rule, o.Threshold = c.author, c.proof, "learned.score", 15
		if c.blockedAt != "" {
			help.send("POST", "/lists/ann@school.test", `{"add":{"block":["bill@power.test"]}}`)
			o.Rule, o.Threshold, o.Findings = policy.RuleBlock, 0, []tracking.Finding{{Module: "list", Rule: policy.RuleBlock, Detail: c.blockedAt}}
		}
		w.ring.Add(o)
		var got struct {
			Author   string
			Remedies []mail.Remedy
		}
		if err := json.Unmarshal(help.send("GET", "/mail/"+o.ID, "").Body.Bytes(), &got); err != nil || got.Author != c.author || fmt.Sprint(got.Remedies) != c.want {
			t.Errorf("%+v: %+v, %v", c, got, err)
		}
	}
	if page := text(help.get("/mail?q=bill@power.test")); !strings.Contains(page, ">bill@power.test<") || strings.Contains(page, token) {
		t.Errorf("the rows: %s", page)
	}
	if page := text(help.get("/mail/4F4HGT0NQ0Y70.1")); !strings.Contains(page, "<code><bdi>bill@power.test</bdi></code>") {
		t.Errorf("the story: %s", page)
	}
}

func TestHeldMailOffersOnlyEntriesThatWork(t *testing.T) {
	w := newWorld(t)
	ann := w.as("user", "ann@school.test")
	for i, c := range []struct {
		proof        policy.Proof
		least        policy.Action
		allow, block bool
	}{
		{policy.Proven, policy.Deliver, true, true},
		{policy.Proven, policy.Quarantine, false, true},
		{policy.Unproven, policy.Deliver, false, true},
		{policy.Forged, policy.Deliver, false, false},
	} {
		author := fmt.Sprintf("news%d@club.test", i)
		o := hold(outcome(time.Minute, fmt.Sprintf("4F4HGT0NQ0Y70.%d", i+1), "held", "b-ann=school.test@mailer.test", "ann@school.test"), "Club", author, "learned.score", 11)
		o.HeaderFrom, o.Author, o.Proof, o.To[0].Weight.Least = "Club <"+author+">", author, c.proof, c.least
		w.ring.Add(o)
		page := text(ann.get("/quarantine/" + o.Hold))
		if strings.Contains(page, "Always accept") != c.allow || strings.Contains(page, "Block this sender") != c.block {
			t.Errorf("%+v: %s", c, page)
		}
		answer := ann.send("POST", "/quarantine/"+o.Hold+"/release", `{"allow":true}`).Body.String()
		if _, listed := w.book.Get("ann@school.test", "allow", author); listed != c.allow || strings.Contains(answer, "put on a list") == c.allow {
			t.Errorf("%+v: listed %t, %s", c, listed, answer)
		}
	}
}

func TestPostOffersItsMailingList(t *testing.T) {
	const talk = "talk@lists.test"
	w := newWorld(t)
	post := func(id, verdict string) *tracking.Outcome {
		o := outcome(time.Minute, id, verdict, "talk-bounces@lists.test", "ann@school.test")
		o.Author, o.List, o.Rule, o.Threshold = "bo@member.test", talk, "learned.score", 15
		return o
	}
	w.ring.Add(post("4F4HGT0NQ0Y70.1", "rejected"))
	help := w.as("operator", "")
	if page := text(help.get("/mail/4F4HGT0NQ0Y70.1")); !strings.Contains(page, "<code><bdi>"+talk+"</bdi></code>") || !strings.Contains(page, "Through the mailing list "+talk) {
		t.Errorf("the story: %s", page)
	}
	for _, c := range []struct{ do, more, entry string }{{"allow", "", talk}, {"block", "", "bo@member.test"}, {"block", `,"mailing_list":true`, talk}} {
		answer := help.send("POST", "/mail/review", `{"ids":["4F4HGT0NQ0Y70.1"],"do":"`+c.do+`"`+c.more+`}`).Body.String()
		if _, listed := w.book.Get("ann@school.test", c.do, c.entry); !listed {
			t.Errorf("%+v: %s", c, answer)
		}
	}
	if page := text(help.press("/mail", "mailing_list", "allow", "id", "4F4HGT0NQ0Y70.1")); !strings.Contains(page, talk+" is on the allow list") {
		t.Errorf("the table's button: %s", page)
	}
	o := hold(post("4F4HGT0NQ0Y70.2", "held"), "Cy", "Hello", "learned.score", 11)
	o.Author, o.List = "cy@member.test", "other@lists.test"
	w.ring.Add(o)
	if page := text(w.as("user", "ann@school.test").get("/quarantine/" + o.Hold)); !strings.Contains(page, "Allow applies to the whole mailing list <bdi>other@lists.test") || strings.Contains(page, "Block applies") {
		t.Errorf("held: %s", page)
	}
}
