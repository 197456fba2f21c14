package llm

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"sluice/internal/pace"
	"sluice/policy/problem"
)

// After failures of the server no mail waits for it, until a test request succeeds. The first of these is made at once,
// since some texts make a server fail, and their sender must not be able to switch the model off.

// testExcerpt is what a test request asks about.
const testExcerpt = `{"from":"Reception ‹desk@clinic.example›","from_authenticated":true,"list_unsubscribe":false,` +
	`"subject":"Your appointment","text":"Hello, we look forward to seeing you on Tuesday at ##:##."}`

const (
	// Further test requests begin 2 s apart, and end 2 minutes apart, or as far as they need to take only a fifth of per_day.
	firstTestWait, lastTestWait, testShare = 2 * time.Second, 2 * time.Minute, 5
	// recentAnswers is the number of outcomes of which more than half must be failures for a problem: 20.
	// At least leastFailures must be.
	recentAnswers, leastFailures = 20, 5
	// burstMemory is how long a burst that has passed unread is a problem: 10 minutes, so that one alone mails no operator.
	burstMemory = 10 * time.Minute
)

// health is what the last requests have shown.
type health struct {
	inRow  int     // failures of the server
	paused Cause   // "": mail is asked about
	recent []Cause // of the last questions, "" for an answer
	told   Cause   // the trouble that the log has last named
	// shortages has the causes for which a message has lacked a request, and until when each is a problem.
	shortages map[Cause]time.Time
}

// note records the outcome of a question, and reports whether requests are to pause now.
func (h *health) note(c Cause) (pauses bool) {
	switch c {
	case shareSpent:
		h.shortages[c] = time.Now().Truncate(day).Add(day)
	case rateLimited, queued, crowded:
		h.shortages[c] = time.Now().Add(burstMemory)
	}
	if c != "" && causes[c].what == "" || c == spent || c == shareSpent { // it says nothing about the server
		return false
	}
	if c == "" || c == slow || !c.IsOfServer() {
		h.recent = append(h.recent[max(0, len(h.recent)-recentAnswers+1):], c)
	}
	if !c.IsOfServer() {
		if c != queued && c != crowded {
			h.inRow = 0
		}
		return false
	}
	h.inRow++
	if h.paused != "" || h.inRow < causes[c].pausesAfter {
		return false
	}
	h.paused = c
	return true
}

// findTrouble returns why the model is paused, or else the usual cause if most messages get no answer, or "".
func (h *health) findTrouble() (usual Cause) {
	if h.paused != "" {
		return h.paused
	}
	failures, counts := 0, map[Cause]int{}
	for _, c := range h.recent {
		if c == "" {
			continue
		}
		failures++
		counts[c]++
		if counts[c] > counts[usual] {
			usual = c
		}
	}
	if failures < leastFailures || 2*failures <= len(h.recent) {
		return ""
	}
	return usual
}

// listTroubles returns all that keeps mail from the model, the gravest first. The caller holds mu.
func (m *Model) listTroubles() (all []Cause) {
	if c := m.health.findTrouble(); c != "" {
		all = append(all, c)
	}
	if m.budget.left(m.settings.PerDay) == 0 {
		return append(all, spent)
	}
	for _, c := range slices.Sorted(maps.Keys(m.health.shortages)) {
		if time.Now().Before(m.health.shortages[c]) && !slices.Contains(all, c) {
			all = append(all, c)
		}
	}
	return all
}

func (m *Model) isPaused() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.health.paused != ""
}

func (m *Model) note(a Answer) {
	m.mu.Lock()
	pauses := m.health.note(a.Cause)
	m.mu.Unlock()
	if pauses {
		go m.testUntilSound(a)
	}
	m.tell()
}

// tell logs a change of the model's trouble.
func (m *Model) tell() {
	m.mu.Lock()
	now, before := cmp.Or(m.listTroubles()...), m.health.told
	m.health.told = now
	m.mu.Unlock()
	switch now {
	case before:
	case "":
		m.log.Info("the language model answers again", "model", m.settings.Model, "server", m.settings.Where())
	default:
		m.log.Warn("mail is judged without the language model", "model", m.settings.Model, "server", m.settings.Where(),
			"cause", string(now), "reason", causes[now].what, "remedy", causes[now].remedy)
	}
}

// testUntilSound makes test requests until the server takes one, or Close is called. last has paused the model.
func (m *Model) testUntilSound(last Answer) {
	longest := max(lastTestWait, day/time.Duration(m.settings.PerDay)*testShare)
	l := limits{each: loadFactor * m.settings.Deadline, charge: func() Cause { return m.budget.charge(m.settings.PerDay, &Question{}) }}
	var wait time.Duration
	if last.Cause == rateLimited {
		wait = firstTestWait
	}
	for ; pace.Sleep(m.ctx, max(wait, last.retryAfter)); wait = min(max(2*wait, firstTestWait), longest) {
		last, _ = m.client.ask(m.ctx, testExcerpt, l)
		if last.Cause == spent || last.Cause == abandoned {
			continue
		}
		if last.Took > m.settings.Deadline {
			last.Cause = slow
		}
		m.mu.Lock()
		m.health.paused = last.Cause
		if !last.Cause.IsOfServer() {
			m.health.paused, m.health.inRow = "", 0
		}
		m.mu.Unlock()
		m.tell()
		if !last.Cause.IsOfServer() {
			return
		}
	}
}

// Problems returns what keeps mail from the model now.
func (m *Model) Problems() (all []problem.Problem) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.listTroubles() {
		code, how, remedy := problem.LLMFailing, "has left some mail unread", "Mail flows, and more spam passes. "+causes[c].remedy
		switch c {
		case m.health.paused, spent:
			how = "is not asked for now"
		case m.health.findTrouble():
			how = "leaves most messages without an answer"
		}
		switch c {
		case spent, shareSpent:
			code = problem.LLMSpent
		case m.health.paused, refused:
			remedy += ` "sluice check-config --connect" quotes the server's error.`
		}
		all = append(all, problem.Problem{Code: code, Subject: string(c), What: fmt.Sprintf("The language model %s %s: %s", m, how, causes[c].what), Remedy: remedy})
	}
	return all
}

// A Check is the result of one test request, for check-config --connect.
type Check struct {
	Model   string  `json:"llm"`
	Server  string  `json:"server"`
	Works   bool    `json:"works"`
	Cause   Cause   `json:"cause,omitempty"`
	Problem string  `json:"problem,omitempty"`
	Seconds float64 `json:"seconds"`
}

// Check makes a test request.
func (m *Model) Check(ctx context.Context) Check {
	a, complaint := m.client.ask(ctx, testExcerpt, limits{m.settings.Deadline, time.Now().Add(m.settings.Deadline), chargeNothing})
	return Check{m.settings.Model, m.settings.Where(), a.Word != "", a.Cause, a.Cause.Explain() + m.settings.quote(complaint), a.Took.Seconds()}
}

// Quote returns the server's own words for a failure as a further sentence, or "". It makes a test request for them,
// since the error about a message may quote that message.
func (m *Model) Quote(ctx context.Context, c Cause) (sentence string, requests int) {
	if c == slow || c != refused && c != filtered && !c.IsOfServer() {
		return "", 0
	}
	a, complaint := m.client.ask(ctx, testExcerpt, limits{each: m.settings.Deadline, charge: chargeNothing})
	return m.settings.quote(complaint), a.Requests
}

func (c Check) String() string {
	if !c.Works {
		return fmt.Sprintf("language model %q at %s: does not work: %s", c.Model, c.Server, c.Problem)
	}
	return fmt.Sprintf(`language model %q at %s: answers in %.1f s; "sluice llm test" shows how well`, c.Model, c.Server, c.Seconds)
}
