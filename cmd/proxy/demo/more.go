package demo

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/emersion/go-smtp"

	"sluice/mail/dkim"
	"sluice/mail/dkim/signing"
	"sluice/policy/problem"
)

// The demo's second table shows what is off by default: the vault, outgoing mail, and a language model.

// A Stage has the addresses and servers of a running demo.
type Stage struct {
	Ctx                     context.Context
	Near, Far, Relay, Admin string
	Good, Resting           *Server
	Key                     *signing.Key

	found string // id of the copy that the search has found
}

// A demoStep is a row of the second table.
type demoStep struct {
	name    string
	do      func() string
	want    string // beginning of its result
	commits int    // how many messages servers accept meanwhile
	note    string
}

const (
	demoBob = "bob@example.test"
	// demoGuesses is how many unknown recipients suspend a sender, by default.
	demoGuesses = 20
	// demoPatience limits the wait for what Sluice does in the background, and demoPoll is how often the demo looks.
	demoPatience, demoPoll = time.Minute, 10 * time.Millisecond
)

func (s *Stage) listSteps() []demoStep {
	choir := demoMail{name: "Choir", by: demoDoubt, to: Ann, body: "\r\nThe rehearsal begins at seven.\r\n"}
	return []demoStep{
		{"held", func() string { return choir.send(s.Near, s.Far) }, "250", 0, "sealed, in a store in memory"},
		{"released", s.release, "released", 1, "at once, with one tap"},
		{"copies searched", s.search, "1 with", 0, "by the words of their text"},
		{"copy restored", s.restore, "1 restored", 1, "as if Ann had deleted it"},
		{"server stopped", s.sendInOutage, "250 2.0.0 Spooled", 0, "it waits, for a known recipient"},
		{"server back", s.endOutage, "delivered", 1, "nobody had to do anything"},
		{"Ann writes out", s.sendSigned, "250, dkim=pass", 1, "scanned and signed"},
		{"a thief as Bob", s.guessAddresses, fmt.Sprint(demoGuesses, " times 550 5.1.1"), 0, "it guesses addresses"},
		{"its next message", s.sendAsThief, "451 4.7.1 [outgoing.suspended]", 0, "stopped until an admin decides"},
		{"a polite scam", s.sendScam, "250, tagged [llm.fraud]", 1, "by a scripted language model"},
	}
}

// Play takes the steps, prints a row for each, and returns how many had an unexpected outcome.
func (s *Stage) Play(out io.Writer) (surprises int) {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "VAULT AND MORE\tRESULT\tTAKEN\tTIME\t")
	servers := []*Server{s.Good, s.Resting}
	first := demoMail{name: "before the outage", to: "demo@rests.test", body: "\r\nHello.\r\n"}
	first.send(s.Near, s.Far) // the spool takes mail only for those whom their server has confirmed
	for _, step := range s.listSteps() {
		before, start := taken(servers), time.Now()
		got := step.do()
		spent, commits := time.Since(start), taken(servers)-before
		if !strings.HasPrefix(got, step.want) || commits != step.commits {
			surprises++
			step.note = fmt.Sprintf("NOT AS IT SHOULD BE: want %s, %d taken", step.want, step.commits)
		}
		fmt.Fprintf(w, "%s\t%s\t%d\t%s\t%s\n", step.name, firstWords(got), commits, milliseconds(spent), step.note)
	}
	w.Flush()
	return surprises
}

// call asks the console's API as the operator. With a body it is a POST.
func (s *Stage) call(path, body string, answer any) error {
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}
	request, err := http.NewRequestWithContext(s.Ctx, method, "http://"+s.Admin+"/-/api/v1"+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	r, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer r.Body.Close()
	if r.StatusCode != http.StatusOK {
		return fmt.Errorf("the API says %s", r.Status)
	}
	return json.NewDecoder(r.Body).Decode(answer)
}

// await reports whether done comes true in time.
func (s *Stage) await(done func() bool) bool {
	for end := time.Now().Add(demoPatience); !done(); time.Sleep(demoPoll) {
		if s.Ctx.Err() != nil || time.Now().After(end) {
			return false
		}
	}
	return true
}

func (s *Stage) release() string {
	var list struct{ Held []struct{ ID string } }
	if err := s.call("/quarantine?q=choir&rcpt="+Ann, "", &list); err != nil {
		return err.Error()
	}
	if len(list.Held) == 0 {
		return "nothing is quarantined"
	}
	var after struct{ State string }
	if err := s.call("/quarantine/"+list.Held[0].ID+"/release", `{"rcpt": "`+Ann+`"}`, &after); err != nil {
		return err.Error()
	}
	return after.State
}

func (s *Stage) search() string {
	var list struct{ Copies []struct{ ID string } }
	var err error
	s.await(func() bool { // a copy may be written after its delivery
		err = s.call("/copies?q=rehearsal&rcpt="+Ann, "", &list)
		return err != nil || len(list.Copies) > 0
	})
	if err != nil {
		return err.Error()
	}
	for _, c := range list.Copies {
		s.found = c.ID
	}
	return fmt.Sprintf(`%d with "rehearsal"`, len(list.Copies))
}

func (s *Stage) restore() string {
	var result struct{ Restored int }
	if err := s.call("/copies/restore", fmt.Sprintf(`{"rcpt": %q, "ids": [%q]}`, Ann, s.found), &result); err != nil {
		return err.Error()
	}
	return fmt.Sprint(result.Restored, " restored")
}

func (s *Stage) sendInOutage() string {
	s.Resting.setStopped(true)
	m := demoMail{name: "during the outage", to: "demo@rests.test", body: "\r\nHello.\r\n"}
	return m.send(s.Near, s.Far)
}

func (s *Stage) endOutage() string {
	before := s.Resting.accepted()
	s.Resting.setStopped(false)
	if !s.await(func() bool { return s.Resting.accepted() > before }) {
		return "it still waits"
	}
	return "delivered"
}

// AwaitAllClear has the status collected anew, as pages show the last one, which may be of the demo's outage.
func (s *Stage) AwaitAllClear() {
	s.await(func() bool {
		var status struct{ Problems []problem.Problem }
		return s.call("/status", "", &status) != nil || problem.Headline(status.Problems, time.Now()) == problem.Headline(nil, time.Now())
	})
}

// sendSigned sends a message out, and checks the signature that its recipient's server has got.
func (s *Stage) sendSigned() string {
	m := demoMail{name: "Minutes", from: Ann, path: Ann, to: "friend@elsewhere.test", body: "\r\nHere they are.\r\n"}
	if got := m.send(s.Relay, ""); !strings.HasPrefix(got, "250") {
		return got
	}
	signed := dkim.Message{Now: time.Now()}
	signed.Write([]byte(s.Good.lastMessage()))
	signed.Close()
	if len(signed.Signatures()) == 0 {
		return "250, not signed"
	}
	return fmt.Sprint("250, dkim=", signed.Signatures()[0].Verify([]string{s.Key.Record}, nil).Status)
}

func (s *Stage) guessAddresses() string {
	c, err := smtp.Dial(s.Relay)
	if err != nil {
		return err.Error()
	}
	defer c.Close()
	if err := c.Mail(demoBob, nil); err != nil {
		return replyText(err)
	}
	for i := range demoGuesses {
		err = c.Rcpt(fmt.Sprintf("nobody%d@elsewhere.test", i), nil)
		if err == nil {
			return "a guess was right"
		}
		if !strings.HasPrefix(replyText(err), "550") {
			return replyText(err)
		}
	}
	_ = c.Quit() // when this is answered, the transaction has been counted
	return fmt.Sprint(demoGuesses, " times ", replyText(err))
}

func (s *Stage) sendAsThief() string {
	m := demoMail{name: "You have won", from: demoBob, path: demoBob, to: "friend@elsewhere.test", body: "\r\nHello.\r\n"}
	return m.send(s.Relay, "")
}
