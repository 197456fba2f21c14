package daemon

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cluster/numbering"
	"sluice/filter/reports/reported"
	"sluice/mail/dkim/signing"
	"sluice/policy"
	"sluice/test/released"
	"sluice/tracking/flow/lasthour"
)

// onSixth runs f with a program that has read all of the bucket of 0.6.0.
func onSixth(t *testing.T, f func(t *testing.T, p *Proxy, tokens released.Tokens)) {
	released.Sixth.Bubble(t, func(t *testing.T, tokens released.Tokens) {
		p := startOnBucket(t, released.Sixth, "bucket", "")
		time.Sleep(3 * time.Minute)
		f(t, p, tokens)
	})
}

func TestReleasedExamplesMakeAnActiveModel(t *testing.T) {
	onSixth(t, func(t *testing.T, p *Proxy, _ released.Tokens) {
		for _, want := range []string{`examples{label="good"} 127`, `examples{label="spam"} 123`, "active 1"} {
			wantInAnswers(t, p, map[string]string{"GET /metrics": "sluice_learned_" + want + "\n"})
		}
	})
}

// The circle of school is in the checkpoint, and that of firm in the journal. Each was saved with a sound alias.
func TestReleasedCirclesOfAliasesOpen(t *testing.T) {
	onSixth(t, func(t *testing.T, p *Proxy, _ released.Tokens) {
		wantInAnswers(t, p, map[string]string{
			"GET /-/api/v1/settings/tenant:school": `"ping@school.test":"pong+x@school.test","pong@school.test":"ping+x@school.test"`,
			"GET /-/api/v1/settings/tenant:firm":   `"tick@firm.test":"tock@firm.test"`,
		})
		for alias, mailbox := range map[string]string{"office@school.test": "ann@school.test", "office@firm.test": "sue@firm.test"} {
			from, _ := policy.ParseMailbox(alias)
			want, _ := policy.ParseMailbox(mailbox)
			if got, _ := p.site.Policy().Alias(from); got != want {
				t.Errorf("%s does not lead to %s", alias, mailbox)
			}
		}
	})
}

func TestReleasedQuestionGivesSettingsBack(t *testing.T) {
	onSixth(t, func(t *testing.T, p *Proxy, _ released.Tokens) {
		signIn(t, p, "operator", "").want(http.StatusOK, `POST /mailboxes/tenant:firm/questions {"answer": "same", "until": "`+time.Now().Format(time.RFC3339)+`"}`)
		for mailbox, want := range map[string]bool{"eva@firm.test": true, "ida@firm.test": false} {
			if got := callAdmin(p, "GET /-/api/v1/lists/"+mailbox, "").Body.String(); strings.Contains(got, "earlier.test") != want {
				t.Errorf("%s has %s", mailbox, got)
			}
		}
	})
}

func TestReleasedLinkShowsSureSpamAlone(t *testing.T) {
	onSixth(t, func(t *testing.T, p *Proxy, tokens released.Tokens) {
		if got := callAdmin(p, "GET "+tokens.Sure, "").Body.String(); !strings.Contains(got, "a@lotto0.test") || strings.Contains(got, "tap@partner.test") {
			t.Errorf("got %s", got)
		}
	})
}

func TestReleasedSecondFactorsAreForOneTenant(t *testing.T) {
	onSixth(t, func(t *testing.T, p *Proxy, tokens released.Tokens) {
		postFactor(p, tokens.Enrolling, url.Values{"do": {"enrol"}, "enrolment": {tokens.EnrolForm}, "code": {readApp(t, tokens.EnrolSecret)}})
		for _, mailbox := range []string{"help@school.test", "aide@school.test"} {
			if a, _ := p.site.Factors().Find(mailbox); a == nil || fmt.Sprint(a.Keepers, a.Lacks) != "[school] [firm]" {
				t.Errorf("%s has %+v", mailbox, a)
			}
		}
	})
}

func TestReleasedReportKeepsSenderAndSharedAddress(t *testing.T) {
	onSixth(t, func(t *testing.T, p *Proxy, _ released.Tokens) {
		if !slices.ContainsFunc(p.pod.reports.OfPerson("ann@school.test"), func(r *reported.Record) bool { return r.To == "all@school.test" && r.Owner != nil }) {
			t.Error("no report of Ann's has both")
		}
	})
}

func TestReleasedUseOfAKeyIsFound(t *testing.T) {
	key, err := signing.ParseKey("school.test", "s1", []byte(released.Sixth.Read(t, "dkim.key")))
	if err != nil {
		t.Fatal(err)
	}
	if all := released.Sixth.Registers(t, numbering.UsedKeyRegister); len(all[registerOf(key)]) == 0 {
		t.Errorf("%x is not among %x", registerOf(key), all)
	}
}

func TestReleasedLastReportAndTrafficAreRead(t *testing.T) {
	var page statusPage
	var got, want any
	page.kept.Store(new(report))
	released.Sixth.ReadJSON(t, "calls/56-answer", page.kept.Load())
	released.Sixth.ReadJSON(t, "calls/56-answer", &want)
	if answer := page.answerStatus(t.Context(), []byte(released.Sixth.Read(t, "calls/56-call"))); json.Unmarshal(answer, &got) != nil || !hasAllOf(got, want) {
		t.Errorf("got %s, want %v", answer, want)
	}
	var counts lasthour.Counter
	noon := time.Date(2026, 12, 31, 12, 0, 0, 0, time.UTC)
	counts.Take([]byte(released.Sixth.Read(t, "calls/61-call")), noon)
	if hour, minute := counts.CountMessages(noon); hour != 7 || minute != 2 {
		t.Errorf("got %d messages in the hour and %d in the minute, want 7 and 2", hour, minute)
	}
}

func TestReleasedLanguageModelStaysOff(t *testing.T) {
	onSixth(t, func(t *testing.T, p *Proxy, _ released.Tokens) {
		if got := p.site.Book().Of("tenant:firm", "llm"); len(got) != 1 || got[0].Value != "off" {
			t.Errorf("got %+v", got)
		}
	})
}
