package stream_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cluster/numbering"
	"sluice/filter"
	"sluice/filter/sender"
	"sluice/policy"
	"sluice/stream"
	"sluice/test/smtptest"
)

// weighing are the rules of a swaying module whose points decide. lax@y.test is never tagged by them.
func weighing(all *policy.Settings) {
	all.Thresholds, all.SubjectMark = policy.Thresholds{Tag: new(6.0)}, new("[spam]")
	all.Rules = map[string]policy.RuleSetting{
		"sway.four": {Score: new(4.0), Action: new(policy.Deliver)}, "sway.three": {Score: new(3.0)},
		"sway.seven": {Score: new(7.0)}, "sway.pardon": {Score: new(-7.0)}, "sway.tag": {Action: new(policy.Tag)},
	}
	all.Mailboxes = map[string]policy.Level{"lax@y.test": {Thresholds: policy.Thresholds{Tag: new(12.0)}}}
}

// swayedBy lets a module decide by the rules of weighing, in a window that large outgrows.
func swayedBy(t testing.TB, m *swaying, early, late string) func(*config) {
	m.set(early, late)
	return func(c *config) {
		withModules(t, filter.Entry{Module: m})(c)
		c.Setup.Lookahead, c.more = 4000, weighing
	}
}

func (m *swaying) set(early, late string) {
	m.early.Store(&early)
	m.late.Store(&late)
}

// marksOf returns for each recipient a word for each of its copies: "tag", "plain" or "half".
func marksOf(up *smtptest.Server) map[string]string {
	all := map[string]string{}
	for _, m := range up.Messages() {
		word := "half"
		switch flag, subject := strings.Contains(string(m.Content), "\r\nX-Spam-Flag: YES\r\n"), strings.Contains(string(m.Content), "\r\nSubject: [spam] x\r\n"); {
		case flag && subject:
			word = "tag"
		case !flag && !subject:
			word = "plain"
		}
		for _, to := range m.To {
			all[to] = strings.TrimSpace(all[to] + " " + word)
		}
	}
	return all
}

func missesMark(r stream.Record) bool {
	return slices.ContainsFunc(r.Findings, func(f policy.Finding) bool { return f.Rule == "smtp.mark_missed" })
}

// The table in mark.go, row by row. Each attempt goes to another pod, which has just started.
func TestLateMarks(t *testing.T) {
	smtptest.CheckLeaks(t)
	type attempt struct{ early, late, record string }
	const b, c, lax = "b@y.test", "c@y.test", "lax@y.test"
	for name, row := range map[string]struct {
		attempts []attempt
		marks    map[string]string
	}{
		"clean":          {[]attempt{{"", "four", "250"}}, map[string]string{b: "plain"}},
		"tagged at once": {[]attempt{{"seven", "", "250 sway.seven"}}, map[string]string{b: "tag"}},
		"by a rule": {[]attempt{{"", "tag", "451 4.7.1 sway.tag noted"}, {"", "tag", "250 sway.tag taken"}},
			map[string]string{b: "tag", lax: "tag"}},
		"by a sum, whose largest rule asks for delivery": {[]attempt{{"three", "four", "451 4.7.1 sway.four noted"}, {"three", "four", "250 sway.four taken"}},
			map[string]string{b: "tag"}},
		"cleared by its end": {[]attempt{{"seven", "pardon", "451 4.7.1 sway.seven noted"}, {"seven", "pardon", "250 taken"}},
			map[string]string{b: "plain"}},
		"tagged for some": {[]attempt{{"", "seven", "451 4.5.3 smtp.split noted"}, {"", "seven", "250"}, {"", "seven", "250 sway.seven taken"}},
			map[string]string{b: "tag", c: "tag", lax: "plain"}},
		"clean at the retry": {[]attempt{{"", "seven", "451 4.7.1 sway.seven noted"}, {"", "", "250 taken mark_missed"}},
			map[string]string{b: "tag"}},
		"tagged at the retry": {[]attempt{{"seven", "pardon", "451 4.7.1 sway.seven noted"}, {"seven", "", "250 sway.seven taken mark_missed"}},
			map[string]string{b: "plain"}},
		"clean at the retry, whose beginning is tagged": {[]attempt{{"", "seven", "451 4.7.1 sway.seven noted"}, {"seven", "pardon", "250 mark_missed"}},
			map[string]string{b: "tag"}},
		"tagged for some at the retry": {[]attempt{{"", "tag", "451 4.7.1 sway.tag noted"}, {"", "seven", "250 sway.seven taken mark_missed"}},
			map[string]string{b: "tag", lax: "tag"}},
	} {
		for _, chunks := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, chunks %t", name, chunks), func(t *testing.T) {
				up, notes := startServer(t, nil), new(smtptest.Notes)
				q := queue(large, slices.Sorted(maps.Keys(row.marks))...)
				for i, a := range row.attempts {
					s := startSluice(t, up, swayedBy(t, new(swaying), a.early, a.late), func(c *config) { c.notes = notes })
					q.attempt(s, chunks)
					r := s.records(1)[0]
					words := []string{fmt.Sprint(r.Code), r.Enhanced, r.Rule, string(r.Detour), ""}
					if r.Code == 250 {
						words[1] = ""
					}
					if missesMark(r) {
						words[4] = "mark_missed"
					}
					if got := strings.Join(strings.Fields(strings.Join(words, " ")), " "); got != a.record {
						t.Errorf("attempt %d: %q, want %q", i+1, got, a.record)
					}
					s.stop()
					// Otherwise the next pod would seem to have probed the server, and not yet offer CHUNKING.
					s.await("closed connections", func() bool { _, open, _ := up.Connections(); return open == 0 })
				}
				if got := marksOf(up); !maps.Equal(got, row.marks) || len(q.left)+len(q.bounced) > 0 {
					t.Errorf("copies %v, want %v; %v are left, %v bounced", got, row.marks, q.left, q.bounced)
				}
				if n := notes.Len(numbering.DetourRegister); n != 0 {
					t.Errorf("%d notes are left", n)
				}
			})
		}
	}
}

// Exim tries the next MX at once, before notes have spread by themselves.
func TestLateMarkOvertakesNotes(t *testing.T) {
	up, q := startServer(t, nil), queue(large, "b@y.test")
	var notes [2]slowNotes
	for i := range notes {
		notes[i].other = &notes[1-i]
		q.attempt(startSluice(t, up, swayedBy(t, new(swaying), "", "seven"), func(c *config) { c.notes = &notes[i] }), false)
	}
	if got := marksOf(up); got["b@y.test"] != "tag" {
		t.Errorf("copies %v", got)
	}
}

// A pod that has lost its notes defers the message again, and nobody gets a second copy.
func TestLateMarkAfterLostNotes(t *testing.T) {
	up, q := startServer(t, nil), queue(large, "b@y.test", "lax@y.test")
	for _, attempts := range []int{1, 2, 2} {
		s := startSluice(t, up, swayedBy(t, new(swaying), "", "seven"))
		for range attempts {
			q.attempt(s, false)
		}
	}
	if got := marksOf(up); !maps.Equal(got, map[string]string{"b@y.test": "tag", "lax@y.test": "plain"}) || len(q.left) > 0 {
		t.Errorf("copies %v, %v are left", got, q.left)
	}
}

func TestLateMarkWithoutRoom(t *testing.T) {
	missed := metrics.GetOrCreateCounter("sluice_marks_missed_total")
	for _, row := range []struct {
		full byte
		to   []string
	}{
		{numbering.DetourRegister, []string{"b@y.test"}},
		{numbering.DetourRegister, []string{"b@y.test", "lax@y.test"}},
		{numbering.TurnRegister, []string{"b@y.test", "lax@y.test"}},
	} {
		s := startSluice(t, startServer(t, nil), swayedBy(t, new(swaying), "", "seven"))
		s.server.FillNotes(row.full, "127.0.1.1")
		before, q := missed.Get(), queue(large, row.to...)
		q.attempt(s, false)
		if r := s.records(1)[0]; r.Code != 250 || r.Detour != "" || !missesMark(r) || missed.Get() == before || marksOf(s.up)["b@y.test"] != "plain" {
			t.Errorf("%+v: %d, detour %q, %v, copies %v", row, r.Code, r.Detour, r.Findings, marksOf(s.up))
		}
		if n := s.notes.Len(numbering.DetourRegister + numbering.TurnRegister - row.full); n != 0 {
			t.Errorf("%+v: %d notes of the other kind are left", row, n)
		}
	}
}

func TestNoLateMarkInShadow(t *testing.T) {
	up, notes := startServer(t, nil), new(smtptest.Notes)
	start := func(shadow bool) *sluice {
		return startSluice(t, up, swayedBy(t, new(swaying), "", "seven"), func(c *config) {
			c.notes, c.more = notes, func(all *policy.Settings) { weighing(all); all.Shadow = shadow }
		})
	}
	for _, noted := range []bool{false, true} {
		if noted {
			queue(large, "b@y.test").attempt(start(false), false)
		}
		s := start(true)
		queue(large, "b@y.test").attempt(s, false)
		if r := s.records(1)[0]; r.Code != 250 || r.Detour != "" || r.Shadow != policy.Tag || missesMark(r) {
			t.Errorf("noted %t: %+v", noted, r)
		}
		notes = new(smtptest.Notes)
	}
	if got := marksOf(up)["b@y.test"]; got != "plain plain" {
		t.Errorf("copies: %s", got)
	}
}

// Mail of relay clients is never deferred for its marks, not even that for our own domains.
func TestNoLateMarkForOutgoingMail(t *testing.T) {
	m := new(swaying)
	h := startSmartHost(t, nil, swayedBy(t, m, "", "tag"), withOutgoingModules(t, m))
	for _, to := range []string{"b@y.test", "b@far.test"} {
		c := h.dial(schoolHost)
		wantReplies(t, to, attemptBy(c, "a@x.test", "From: a@x.test\r\n"+large, to), "250")
		c.Quit()
	}
	if own, far := marksOf(h.up), marksOf(h.far); own["b@y.test"] != "plain" || far["b@far.test"] != "plain" {
		t.Errorf("copies: %v and %v", own, far)
	}
}

// Nor is what this installation sends itself, as from the vault.
func TestNoLateMarkForOwnMail(t *testing.T) {
	s := startSluice(t, startServer(t, nil), swayedBy(t, new(swaying), "", "tag"))
	m := sendingTo(strings.NewReader(large), "b")
	m.Chain = s.setup.Load().Chain
	if replies, err := s.server.Send(t.Context(), m); err != nil || replies[0].Code != 250 || marksOf(s.up)["b@y.test"] != "plain" {
		t.Errorf("%v, %v, copies %v", replies, err, marksOf(s.up))
	}
}

// A wordy module finds sixty things in the header, and then a warning.
type wordy struct{}

func (wordy) Name() string { return "wordy" }

func (wordy) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	for i := range 60 {
		ch.Publish(policy.Finding{Rule: fmt.Sprint("wordy.", i)})
	}
	ch.Publish(policy.Finding{Rule: sender.RuleUnproven})
	return nil
}

func TestWarningStandsFirstAtAnySize(t *testing.T) {
	s := startSluice(t, startServer(t, nil), lookahead(4000), withModules(t, filter.Entry{Module: wordy{}}), withSettings(func(all *policy.Settings) {
		all.Allow = listOf(t, "x.test")
	}))
	for _, content := range []string{shortMessage, large} {
		got := string(s.delivers(content).Content)
		if !strings.Contains(got, "\r\nX-Sluice-Findings: sender.unproven, wordy.0, wordy.1,") || strings.Count(got, "wordy.") != 49 ||
			strings.Contains(got, "X-Sluice-Verdict") != (content == shortMessage) {
			t.Errorf("%d octets:\n%s", len(content), strings.TrimSuffix(got, content))
		}
	}
}
