package daemon

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"sluice/test/smtptest"
	"sluice/tracking"
)

// Two sites get the same mail and reports. At one of them Ann releases all that is held for her.
func TestReleasesChangeNobodyElsesMail(t *testing.T) {
	for _, where := range []string{"vault", "sender"} {
		t.Run(where, func(t *testing.T) {
			got, want := liveWithScams(t, where, true), liveWithScams(t, where, false)
			for i := range got {
				if got[i] != want[i] {
					t.Errorf("letter %d\n got %s\nwant %s", i, got[i], want[i])
				}
			}
			for _, rule := range []string{"sender.first", "fuzzy.similar", "fuzzy.reported"} {
				if !strings.Contains(fmt.Sprint(want), rule) {
					t.Errorf("no letter has met %s: %v", rule, want)
				}
			}
		})
	}
}

// liveWithScams returns what becomes of other people's mail, and at last what the site has learned.
func liveWithScams(t *testing.T, where string, releases bool) (fates []string) {
	s := startCorrectedSite(t, "quarantine: "+where+"\nvault: {key: "+vaultKeyFile(t)+`}
user_rules: [{name: scam, when: 'header("subject") contains "scam"', score: 40}]
rules: {sender.first: {score: 1}}
`)
	s.file = strings.Replace(s.file, "tag: 30,", "tag: 30, quarantine: 35,", 1)
	s.restart()
	operator := signIn(t, s.Proxy, "operator", "")
	send := func(n int, from, to, subject string, text uint64) string {
		message := fmt.Sprintf("From: %s\r\nTo: %s\r\nDate: %s\r\nSubject: %s\r\nMessage-ID: <%d@far.test>\r\n\r\n", from, to, consultDate, subject, n)
		for i, random := 0, rand.New(rand.NewPCG(text, 0)); i < 60; i++ {
			message += fmt.Sprintf("w%c%c%c\r\n", 'a'+random.IntN(26), 'a'+random.IntN(26), 'a'+random.IntN(26))
		}
		_, id, _ := strings.Cut(s.sendFrom(farServer, "in", from, to, message), "id=")
		id = strings.Trim(strings.Fields(id)[0], "().,;")
		var o *tracking.Outcome
		smtptest.Await(t, smtptest.Patience, "its story", func() bool {
			o, _ = s.reports.history.Recent(t.Context(), id)
			return o != nil
		})
		var rules []string
		for _, f := range o.Findings {
			rules = append(rules, fmt.Sprintf("%s=%.1f", f.Rule, f.Score))
		}
		slices.Sort(rules)
		return fmt.Sprint(from, " to ", to, ": ", o.Verdict, " ", o.Rule, rules)
	}
	for i, who := range []string{"cy@school.test", "di@school.test", "ed@school.test"} {
		send(i, "a@unproven.test", who, "Notice", 0)
		s.move(sentMail{delivered: string(s.last())}, "spam", who)
	}
	senders, random := []string{farNews, "news@other.test"}, rand.New(rand.NewPCG(79, 0))
	for round := range 4 {
		n, from, text := 10+10*round, senders[round%2], uint64(round/2)
		send(n, from, annAtSchool, "A scam", text)
		before := len(s.remote.Messages())
		if releases {
			var list struct{ Held []struct{ ID, State string } }
			smtptest.Await(t, smtptest.Patience, "the held message", func() bool {
				json.Unmarshal(operator.want(200, "GET /quarantine?rcpt="+annAtSchool), &list)
				return len(list.Held) > 0 && list.Held[0].State != "released"
			})
			operator.want(200, "POST /quarantine/"+list.Held[0].ID+`/release {"rcpt": "`+annAtSchool+`"}`)
		}
		if where == "sender" {
			send(n, from, annAtSchool, "A scam", text)
		}
		if has := len(s.remote.Messages()) > before; has != releases {
			t.Fatalf("round %d: Ann has it: %t", round, has)
		}
		for i, to := range []string{bobAtSchool, bobAtSchool, bobAtSchool, evaAtFirm} {
			fates = append(fates, send(n+1+i, senders[random.IntN(2)], to, []string{"Notice", "A scam"}[random.IntN(2)], uint64(i%3)))
		}
	}
	isKnown := func() bool { return s.site.Config().NewKnownSenders(s.pod).Is("school", "far.test") }
	votes := 0
	for range s.pod.All(17) {
		votes++
	}
	fates = append(fates, fmt.Sprint("known: ", isKnown(), ", votes and records: ", votes))
	send(99, farNews, annAtSchool, "Notice", 9)
	if s.move(sentMail{delivered: string(s.last())}, "ham", annAtSchool); !isKnown() {
		t.Error(`"not spam" does not make the sender known`)
	}
	return fates
}
