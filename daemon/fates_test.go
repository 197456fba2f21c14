package daemon

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// A fateSite gives each message 20 points. The name of a mailbox says what then becomes of it.
type fateSite struct {
	*correctedSite
	ops        consoleUser
	sent       int
	stopServer func()
}

const fateSettings = `user_rules: [{name: points, when: 'true', score: 20}]
quarantine: vault
mailboxes:
  tag@school.test: {thresholds: {tag: 10}}
  hold@school.test: {thresholds: {tag: 9, quarantine: 10}}
  hold2@school.test: {thresholds: {tag: 9, quarantine: 11}}
  strict@school.test: {thresholds: {tag: 9, reject: 10}}
  allow@school.test: {thresholds: {tag: 9, quarantine: 10}, allow: [far.test]}
  block@school.test: {block: [far.test]}
  grey@school.test: {greylist: all}
`

func startFateSite(t *testing.T, isShadow bool) *fateSite {
	s := startCorrectedSite(t, "")
	server := &smtptest.Server{Hook: func(c smtptest.Command) smtptest.Answer {
		name, _, _ := strings.Cut(strings.TrimPrefix(c.Line, "RCPT TO:<"), "@")
		return smtptest.Answer{Reply: map[string]string{"full": "552 5.2.2 Mailbox full", "busy": "450 4.2.0 Busy"}[name]}
	}}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	stop := sync.OnceFunc(server.Close)
	t.Cleanup(stop)
	s.file = strings.Replace(s.file, s.remote.Addr(), server.Addr(), 1) + fateSettings
	s.file += fmt.Sprintf("vault: {key: %s}\nshadow: %t\n", vaultKeyFile(t), isShadow)
	s.remote = server
	s.restart()
	return &fateSite{correctedSite: s, stopServer: stop, ops: signIn(t, s.Proxy, "operator", "")}
}

// send makes one attempt, and returns its id.
func (s *fateSite) send(to ...string) string {
	s.sent++
	from := fmt.Sprintf("s%d@far.test", s.sent)
	c := smtptest.Dial(s.t, s.mailSockets()[0].Addr().String(), farServer)
	defer c.Close()
	c.Hello()
	c.Do("MAIL FROM:<" + from + ">")
	isTaken := false
	for _, one := range to {
		isTaken = c.Do("RCPT TO:<" + one + ">")[0] == '2' || isTaken
	}
	if isTaken {
		c.Data(mailOf(from, fmt.Sprint(s.sent), "Hello\r\n"))
	}
	c.Do("QUIT")
	var list struct{ Mail []struct{ ID string } }
	smtptest.Await(s.t, smtptest.Patience, "its record", func() bool {
		json.Unmarshal(s.ops.want(200, "GET /mail?from="+from), &list)
		return len(list.Mail) > 0
	})
	return list.Mail[0].ID
}

func (s *fateSite) wantExplained(id, text string) {
	s.t.Helper()
	out := httptest.NewRecorder()
	if s.senders.serveExplain(out, httptest.NewRequest("GET", "/-/explain?subject="+id, nil)); !strings.Contains(out.Body.String(), text) {
		s.t.Errorf("explain lacks %q: %s", text, out.Body)
	}
}

func TestAllViewsTellOneFate(t *testing.T) {
	for _, c := range []struct {
		to                  string // the first one asks
		own, staff, verdict string
		hour                [3]int // delivered, refused, waiting
		overview            string
	}{
		{"ann bob", "Delivered", "Delivered", "delivered", [3]int{1, 0, 0}, "delivered"},
		{"hold hold2", "Held", "Quarantined", "quarantined", [3]int{}, "held"},
		{"block", "Refused", "Rejected", "rejected", [3]int{}, "refused"},
		{"hold allow", "Held", "Quarantined", "quarantined", [3]int{1, 0, 0}, "delivered"},
		{"block bob", "Refused", "Rejected", "rejected", [3]int{1, 0, 0}, "delivered"},
		{"full bob", "Refused", "Rejected", "refused_by_server", [3]int{1, 1, 0}, "delivered"},
	} {
		t.Run(c.to, func(t *testing.T) {
			s, to := startFateSite(t, false), strings.Fields(strings.ReplaceAll(c.to+" ", " ", "@school.test "))
			id := s.send(to...)
			signIn(t, s.Proxy, "user", to[0]).see("GET /mail/"+id, "<b>"+c.own)
			s.ops.see("GET /mail/"+id, ">"+c.staff)
			if _, row, _ := strings.Cut(s.ops.see("GET /mail?rcpt="+to[0]), "<tbody>"); !strings.Contains(row, ">"+c.staff+"<") {
				t.Errorf("the row lacks %q: %s", c.staff, row)
			}
			s.wantExplained(id, ": "+c.verdict)
			s.ops.see("GET /api/v1/mail", `"`+c.verdict+`"`) // which trace prints
			if h := s.status.gatherStatus(t.Context()).Mail; [3]int{h.Delivered, h.Refused, h.Waiting} != c.hour {
				t.Errorf("the last hour: %+v", h)
			}
			var overview struct{ Total map[string]any }
			if json.Unmarshal(s.ops.want(200, "GET /overview"), &overview); overview.Total[c.overview] != 1.0 {
				t.Errorf("the overview: %v", overview)
			}
			s.ops.see("GET /overview/hours", ">1 message in")
		})
	}
}

func TestRemediesNameOnlyWhoWasStopped(t *testing.T) {
	s := startFateSite(t, false)
	id := s.send(annAtSchool, "hold@school.test", "full@school.test")
	var story struct{ Remedies []struct{ Owner string } }
	if json.Unmarshal(s.ops.want(200, "GET /mail/"+id), &story); fmt.Sprint(story.Remedies) != "[{hold@school.test} {school.test}]" {
		t.Errorf("remedies: %v", story.Remedies)
	}
	s.wantExplained(id, "add to the settings of hold@school.test")
}

func TestAnswerClaimsNoArrivalForAll(t *testing.T) {
	s := startFateSite(t, false)
	var story struct{ Answer string }
	json.Unmarshal(s.ops.want(200, "GET /mail/"+s.send(annAtSchool, "tag@school.test", "block@school.test", "full@school.test")), &story)
	if !regexp.MustCompile(`To ann@school.test, tag@school.test\n.*has arrived.*\n\nTo block@.*\n.*by mistake.*\n\nTo full@.*\n.*not accepted`).MatchString(story.Answer) {
		t.Error(story.Answer)
	}
}

func TestReleaseChangesOnlyItsRecipientsFate(t *testing.T) {
	s := startFateSite(t, false)
	id := s.send(annAtSchool, "hold@school.test", "full@school.test")
	s.ops.see("GET /mail/"+id, "Decide about this message")
	s.ops.see("GET /mail", "Quarantined for hold@school.test: ", "Rejected for full@school.test: ")
	s.ops.see("POST /mail do=release&id=" + id)
	smtptest.Await(t, smtptest.Patience, "the release", func() bool { return strings.Contains(s.ops.see("GET /mail/"+id), "This message was delivered") })
	s.ops.see("GET /mail/"+id, "!Decide about this message", "has accepted it", "Its sender was told")
	s.ops.see("GET /mail", ">Rejected</div>", "!>Quarantined</div>")
	s.ops.see("GET /overview/hours", ">1 message in")
}

// Recipients who were deferred for different reasons read the same once the sender has come again.
func TestHeadlineDiffersOnlyIfItsPartsDo(t *testing.T) {
	s := startFateSite(t, false)
	s.ops.see("GET /mail/"+s.send(annAtSchool, "full@school.test"), "<title>The result differs by recipient")
	first := "GET /mail/" + s.send("grey@school.test", "busy@school.test")
	time.Sleep(time.Millisecond) // attempts are ordered by their milliseconds
	s.sent--                     // the same message again
	s.send("grey@school.test", "busy@school.test")
	smtptest.Await(t, smtptest.Patience, "the retry", func() bool { return strings.Contains(s.ops.see(first), "tried again since") })
	s.ops.see(first, "<title>Deferred at first")
}

func TestExplainTellsOfShadowMode(t *testing.T) {
	s := startFateSite(t, true)
	s.wantExplained(s.send("strict@school.test"), `"Would have been rejected: `)
	s.wantExplained(s.send("strict@school.test", "hold@school.test"), "For hold@school.test: delivered, rule user.points. Would have been quarantined: ")
}
