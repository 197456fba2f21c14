package notice

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"sluice/policy/problem"
)

const (
	// maxListed is how many open problems a mail names, and how many ended ones: 20.
	maxListed = 20
	// maxSubject is how much of a problem's text is in the subject: 100 bytes.
	maxSubject = 100
)

// shorten cuts a text for a subject, before its details if it has some.
func shorten(what string) string {
	what, _, _ = strings.Cut(what, ": ")
	if len(what) > maxSubject {
		return strings.ToValidUTF8(what[:maxSubject], "") + "..."
	}
	return strings.TrimSuffix(what, ".")
}

// A Notice is what operators are told at one time.
type Notice struct {
	message
	now time.Time
}

// topic returns why the notice is sent, for programs and for people, and the problems that are the reason.
func (m Notice) topic() (event, word string, about []entry) {
	switch {
	case m.isNew:
		about = slices.DeleteFunc(slices.Clone(m.open), func(e entry) bool { return e.ToldAs != "" && e.ToldAs == e.Due })
		switch {
		case about[0].Due != problem.Waiting:
			return "problem", "Problem", about
		case about[0].Problem.Code == problem.MailRefused:
			return "problem", "Mail is bouncing", about
		}
		return "problem", "Mail is waiting", about
	case len(m.ended) > 0:
		return "resolved", "Resolved", m.ended
	}
	return "reminder", "Still open", m.open
}

// Subject returns the subject of the mail.
func (m Notice) Subject() string {
	_, word, about := m.topic()
	first := about[0].Problem
	first.What = shorten(first.What)
	subject := word + ": " + problem.Present([]problem.Problem{first}, m.now)[0].What
	if len(about) > 1 {
		subject += fmt.Sprintf(" (and %d more)", len(about)-1)
	}
	return subject
}

func (m Notice) listOpen() []problem.Problem {
	open := []problem.Problem{}
	for _, e := range m.open {
		e.Problem.Since = e.First
		open = append(open, e.Problem)
	}
	return problem.Present(open, m.now)
}

func (m Notice) listEnded() []endedProblem {
	ended := []endedProblem{}
	for _, e := range m.ended {
		e.Problem.Since = e.First
		ended = append(ended, endedProblem{problem.Present([]problem.Problem{e.Problem}, m.now)[0], e.Seen})
	}
	return ended
}

// Text returns the notice as plain text. console is the console's URL, or "".
func (m Notice) Text(console string) string {
	now, open := m.now, m.listOpen()
	var b strings.Builder
	fmt.Fprintln(&b, problem.Headline(open, now))
	for _, p := range m.listEnded()[:min(len(m.ended), maxListed)] {
		fmt.Fprintf(&b, "\nResolved: %s\n(%s, from %s to %s)\n", p.What, p.Code, problem.Clock(p.Since, now), problem.Clock(p.Until, now))
	}
	for _, p := range open[:min(len(open), maxListed)] {
		if p.Cause != "" {
			fmt.Fprintf(&b, "Because of this: %s (%s)\n", p.What, p.Code)
			continue
		}
		if page := p.Page(); page != nil && console != "" {
			p.Remedy += "\n" + console + page.Path
		}
		fmt.Fprintf(&b, "\nOpen: %s\n%s\n(%s, since %s)\n", p.What, p.Remedy, p.Code, problem.Clock(p.Since, now))
	}
	if more := max(len(open)-maxListed, 0) + max(len(m.ended)-maxListed, 0); more > 0 {
		fmt.Fprintf(&b, "\nAnd %d more.\n", more)
	}
	if len(open) > 0 {
		b.WriteString("\nSluice reminds you once a day, and writes when a problem has ended.\n")
	}
	return b.String()
}
