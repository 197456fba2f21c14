package console

import (
	"strings"
	"testing"

	"sluice/config/tenant/ruleset"
	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/tracking"
)

const (
	saysAllowed  = "We have allowed your address"
	saysRejected = "was not accepted"
	asksToResend = "Ask the sender to send it again"
)

func TestAnswerSaysAllowedOnlyWhileAnEntryCoversTheMessage(t *testing.T) {
	w := newJudgingSite(t).w
	m := &stateMaker{stocked: &stocked{world: w}}
	m.arrive("rejected", "rejected", scoreFor(policy.Reject, 16))
	rejected, ops := m.all[0], w.as("operator", "")
	for _, step := range []struct {
		owner, change string
		isAllowed     bool
	}{
		{"tom@school.test", `{"add":{"allow":["info@rejected.test"]}}`, false},
		{"school.test", `{"add":{"allow":["info@rejected.test 192.0.2.0/24"]}}`, false}, // it came from another network
		{"school.test", `{"add":{"allow":["info@rejected.test"]}}`, true},
		{ann, `{"add":{"block":["info@rejected.test"]}}`, false},
		{ann, `{"remove":{"block":["info@rejected.test"]}}`, true},
		{"school.test", `{"remove":{"allow":["info@rejected.test"]}}`, false},
	} {
		if answer := ops.send("POST", "/lists/"+step.owner, step.change); answer.Code != 200 {
			t.Fatalf("%+v: %s", step, answer.Body)
		}
		for _, who := range []string{ann, "help@school.test"} {
			for place, path := range rejected.listViews(who != ann) {
				words := readText(findView(t, text(w.as("user", who).get(path))))
				for sentence, want := range map[string]bool{saysAllowed: step.isAllowed, asksToResend: step.isAllowed, saysRejected: !step.isAllowed} {
					if strings.Contains(words, sentence) != want {
						t.Errorf("%+v, %s, %s: has %q: %t", step, who, place, sentence, !want)
					}
				}
			}
		}
		// A portal may fetch the text before it allows the sender.
		if got := answerOf[struct{ Answer string }](t, ops, "/mail/"+rejected.id).Answer; !strings.Contains(got, saysAllowed) {
			t.Errorf("%+v: the API's answer is %q", step, got)
		}
	}
}

func TestAnswerNamesTheRecipientsWhoHaveAllowedTheSender(t *testing.T) {
	m := &stateMaker{stocked: newStocked(t)}
	o := m.arrive("two", "rejected", scoreFor(policy.Reject, 16), addRecipient("tom@school.test", func(*tracking.Recipient) {}))
	it := m.as("user", "it@school.test")
	it.press("/mail/"+o.ID, "owner", "tom@school.test")
	wantInOrder(t, readText(findView(t, text(it.get("/mail/"+o.ID)))), "Hello, To "+ann, saysRejected, "To tom@school.test", saysAllowed)
}

func TestAnswerSaysAllowedOnceAnExceptionCoversTheFile(t *testing.T) {
	s := newJudgingSite(t)
	ops := s.w.as("operator", "")
	judge := func(points float64) (path string) {
		id, _ := s.judge(incoming{"bo@shop.test", "bo@shop.test", "198.51.100.24", policy.Proven, points, []string{web.FileTypeRule}})
		return "/mail/" + id
	}
	harmless, spam := judge(1), judge(16)
	wantTexts(t, text(ops.get(harmless)), []string{saysRejected}, saysAllowed, asksToResend)
	s.set(ann, ruleset.Exception, "bo@shop.test", `{"version":1,"rules":["attachment.banned"]}`)
	wantTexts(t, text(ops.get(harmless)), []string{saysAllowed, asksToResend}, saysRejected)
	wantTexts(t, text(ops.get(spam)), []string{saysRejected}, saysAllowed, asksToResend) // its points would stop it again
}

func TestAnswerSaysAllowedOnceAnExceptionTakesEnoughPointsAway(t *testing.T) {
	w := newJudgingSite(t)
	m := &stateMaker{stocked: &stocked{world: w.w}}
	path := "/mail/" + m.arrive("rejected", "rejected", scoreFor(policy.Reject, 20)).ID
	ops := w.w.as("operator", "")
	w.set(ann, ruleset.Exception, "info@rejected.test", `{"version":1,"rules":["headers.html_only"]}`)
	wantTexts(t, text(ops.get(path)), []string{saysRejected}, saysAllowed)
	w.set(ann, ruleset.Exception, "info@rejected.test", `{"version":1,"rules":["learned.score"]}`)
	wantTexts(t, text(ops.get(path)), []string{saysAllowed}, saysRejected)
}

func TestAnswerAsksForTheMessageOnceTheBlockIsGone(t *testing.T) {
	const saysBlocked, sendAgain = "does not accept mail from your address", "Please send the message again"
	w := newJudgingSite(t).w
	m := &stateMaker{stocked: &stocked{world: w}}
	path := "/mail/" + m.arrive("blocked", "rejected", stopByRule(policy.Reject, policy.RuleBlock)).ID
	ops := w.as("operator", "")
	ops.send("POST", "/lists/"+ann, `{"add":{"block":["info@blocked.test"]}}`)
	wantTexts(t, text(ops.get(path)), []string{saysBlocked}, sendAgain)
	ops.send("POST", "/lists/"+ann, `{"remove":{"block":["info@blocked.test"]}}`)
	wantTexts(t, text(ops.get(path)), []string{sendAgain, asksToResend}, saysBlocked, saysAllowed)
	wantTexts(t, text(ops.get(path+"?answer=de")), []string{"Bitte senden Sie Ihre Nachricht noch einmal"}, saysRejected)
}

func TestAnswerCountsAllRulesOfAnException(t *testing.T) {
	w := newJudgingSite(t)
	m := &stateMaker{stocked: &stocked{world: w.w}}
	path := "/mail/" + m.arrive("rejected", "rejected", scoreFor(policy.Reject, 40), func(o *tracking.Outcome) {
		o.Findings[0].Score, o.Findings[1].Score = 20, 20
	}).ID
	ops := w.w.as("operator", "")
	w.set(ann, ruleset.Exception, "info@rejected.test", `{"version":1,"rules":["learned.score"]}`)
	wantTexts(t, text(ops.get(path)), []string{saysRejected}, saysAllowed)
	w.set(ann, ruleset.Exception, "info@rejected.test", `{"version":1,"rules":["learned.score","headers.html_only"]}`)
	wantTexts(t, text(ops.get(path)), []string{saysAllowed}, saysRejected)
}

// No list has a block here, as if it had been removed.
func TestAnswerAsksForABlockedMessageOnlyIfItWouldPass(t *testing.T) {
	for name, c := range map[string]struct {
		change    func(*tracking.Outcome)
		isInvited bool
	}{
		"harmless":                 {func(*tracking.Outcome) {}, true},
		"blocked before its data":  {func(o *tracking.Outcome) { o.Size, o.Author = 0, "" }, true},
		"forged":                   {func(o *tracking.Outcome) { o.Proof = policy.Forged }, false},
		"with too many points":     {func(o *tracking.Outcome) { o.To[0].Score = 24 }, false},
		"with two authors in From": {func(o *tracking.Outcome) { o.Author = "" }, false},
	} {
		m := &stateMaker{stocked: &stocked{world: newJudgingSite(t).w}}
		o := m.arrive("blocked", "rejected", stopByRule(policy.Reject, policy.RuleBlock), c.change)
		page := text(m.as("operator", "").get("/mail/" + o.ID))
		if got := strings.Contains(page, "Please send the message again"); got != c.isInvited {
			t.Errorf("%s: asks for the message again: %t", name, got)
		}
	}
}

func TestReportLeadsForPhishingWhoseBlockIsGone(t *testing.T) {
	m := &stateMaker{stocked: &stocked{world: newJudgingSite(t).w}}
	o := m.arrive("blocked", "rejected", stopByRule(policy.Reject, policy.RuleBlock), imitateBrand)
	if shown := listShown(findView(t, text(m.as("user", "it@school.test").get("/mail/"+o.ID)))); shown[0] != "Report as spam*" {
		t.Errorf("shown: %s", shown)
	}
}

func TestAnswerKeepsTheServersReasonForAnAllowedSender(t *testing.T) {
	m := &stateMaker{stocked: newStocked(t)}
	o := m.arrive("full", "refused_by_server", addTag, func(o *tracking.Outcome) { o.Code, o.Enhanced = 552, "5.2.2" })
	it := m.as("user", "it@school.test")
	wantTexts(t, text(it.press("/mail/"+o.ID, "owner", ann)), []string{"Saved"})
	wantTexts(t, text(it.get("/mail/"+o.ID)), []string{"The mailbox is full."}, saysAllowed)
}

func TestAnswerTakesThePlaceOfTheReportOnceTheSenderIsAllowed(t *testing.T) {
	w, states := fillStates(t)
	page := text(w.as("user", "it@school.test").press("/mail/"+findState(states, "unproven").id, "owner", ann))
	if shown := strings.Join(listShown(findView(t, page)), ", "); strings.Contains(shown, "Report as spam") || !strings.Contains(shown, "Write to the sender") {
		t.Errorf("shown: %s", shown)
	}
	wantTexts(t, page, []string{saysAllowed})
}
