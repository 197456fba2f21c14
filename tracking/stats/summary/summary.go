// Package summary writes the weekly mail for operators and tenants' admins: counts, open problems and links.
//
// It reads nothing about single messages, so it cannot show a subject or a sender.
package summary

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"slices"
	"time"

	"sluice/policy/problem"
	"sluice/tracking/stats"
)

// A Count is one line of a table of counts.
type Count struct {
	Key, Title string
	N          int64
}

// Outcomes is how many of the first lines of ListCounts add up to the incoming messages: 4. They are shown even if 0.
const Outcomes = 4

// ListCounts returns the lines for one row of the tables, added up.
func ListCounts(row string, tables ...stats.Table) []Count {
	n := stats.Sum(row, tables...).Counts
	return []Count{
		{"delivered", "Delivered without a tag", n[stats.Delivered]},
		{"tagged", "Delivered with a tag", n[stats.Marked]},
		{"quarantined", "Quarantined", n[stats.Held]},
		{"rejected", "Rejected", n[stats.Refused]},
		{"would_tag", "Would have been tagged", n[stats.WouldMark]},
		{"would_quarantine", "Would have been quarantined", n[stats.WouldHold]},
		{"would_reject", "Would have been rejected", n[stats.WouldRefuse]},
		{"deferred", "Deferred attempts", n[stats.Deferred]},
		{"released", "Released from quarantine", n[stats.Released]},
		{"reported_spam", "Reported as spam", n[stats.ReportedSpam]},
		{"reported_ham", "Reported as not spam", n[stats.ReportedHam]},
		{"outgoing", "Outgoing", n[stats.Sent]},
	}
}

// A Summary is the content of one mail.
type Summary struct {
	Reader
	Monday     time.Time // after the week
	Effect     stats.Effect
	Incomplete bool // the counts may be too low
	Problems   []problem.Problem
	More       int // problems that are not listed
}

// maxListed is how many problems a summary names: 10.
const maxListed = 10

// Subject returns the subject of the mail.
func (s *Summary) Subject() string { return "Weekly summary for " + s.Title + ": " + s.Headline() }

// Headline says how much was stopped.
func (s *Summary) Headline() string { return "Sluice " + s.Effect.Headline() }

// Period returns the days that are counted.
func (s *Summary) Period() string {
	return s.Monday.AddDate(0, 0, -7).Format("2 January") + " to " + s.Monday.AddDate(0, 0, -1).Format("2 January 2006")
}

// A section is a table of figures.
type section struct {
	Title string
	Lines []stats.Line
}

// Sections returns the tables that have lines.
func (s *Summary) Sections() []section {
	kinds := slices.DeleteFunc(s.Effect.Kinds(), func(l stats.Line) bool { // that 0 would be a false all-clear
		return l.Title == stats.KindTitles[stats.Malware] && l.N == 0 && !s.HasScanner
	})
	all := []section{{"What it was", kinds}, {"What became of it", s.Effect.Outcomes()}, {"Counted separately", s.Effect.Others()}}
	return slices.DeleteFunc(all, func(s section) bool { return len(s.Lines) == 0 })
}

// Footer says how to stop the mail.
func (s *Summary) Footer() string {
	if s.Tenant == stats.All {
		return "You get this as an operator. To stop it, set console.summary to false."
	}
	return "You get this as an admin. You can stop it in the console, under Overview."
}

// Text returns the mail as plain text.
func (s *Summary) Text() []byte {
	b := fmt.Appendf(nil, "%s.\n%s\n%s, %s\n", s.Headline(), s.Effect.Reports(), s.Title, s.Period())
	for _, section := range s.Sections() {
		b = fmt.Appendf(b, "\n%s\n", section.Title)
		for _, l := range section.Lines {
			b = fmt.Appendf(b, "%s: %s\n", l.Title, l.Number())
		}
	}
	if s.Incomplete {
		b = append(b, "\nThese numbers may be too low: a part of the week is missing.\n"...)
	}
	if s.URL != "" {
		b = fmt.Appendf(b, "\nReview borderline mail: %s/mail?view=review\nQuarantine: %[1]s/quarantine\nOverview: %[1]s/overview\n", s.URL)
	}
	b = fmt.Appendf(b, "\nOpen problems: %d\n", len(s.Problems)+s.More)
	for _, p := range s.Problems {
		b = fmt.Appendf(b, "\n%s\n%s\n", p.What, p.Remedy)
	}
	return fmt.Appendf(b, "\n%s\n", s.Footer())
}

//go:embed summary.html
var page string

// HTML returns the mail as a page.
func (s *Summary) HTML() []byte {
	var b bytes.Buffer
	if template.Must(template.New("").Parse(page)).Execute(&b, s) != nil {
		return nil // the text is enough
	}
	return b.Bytes()
}
