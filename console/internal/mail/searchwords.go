package mail

import (
	"strings"
	"time"

	"sluice/console/internal/web"
	"sluice/internal/language"
	"sluice/tracking"
	"sluice/tracking/stats"
)

// describe says in sentences what is searched for, or returns "" if that is all mail.
func (r *reading) describe(l *language.Language, base tracking.Query, zone *time.Location) string {
	var what string
	if len(r.queries) > 0 || r.subject == nil {
		what = r.describeQueries(l, base, zone)
	}
	if r.subject != nil {
		base.MinScore, base.MaxScore = r.subject.DropScores(base.MinScore, base.MaxScore)
		asWords := reading{queries: []tracking.Query{{Words: []string{r.subject.Text}}}}
		if subject := asWords.describeQueries(l, base, zone); what == "" {
			what = subject
		} else {
			what = l.Text("{1} or {2}", what, subject)
		}
	}
	if what == "" {
		return ""
	}
	sentences := []string{l.Text("Searched for mail {1}.", what)}
	if r.refused {
		sentences[0] = l.Text("Searched for refused mail {1}.", what)
	}
	for _, note := range r.notes {
		sentences = append(sentences, l.Text(note))
	}
	return l.Join(sentences...)
}

func (r *reading) describeQueries(l *language.Language, base tracking.Query, zone *time.Location) string {
	var whose, times string
	either := func(all *string, one string) {
		if *all != "" && one != "" {
			one = l.Text("{1} or {2}", *all, one)
		}
		*all = one
	}
	for _, q := range (&reading{queries: r.queries}).join(base) {
		either(&whose, describeParties(l, q))
	}
	for _, p := range r.periodsUnder(base) {
		either(&times, describePeriod(l, p.Since.In(zone), p.Until.In(zone)))
	}
	if times != "" {
		times += " (" + zone.String() + ")"
	}
	return strings.Join(strings.Fields(whose+" "+describeScores(l, base)+" "+times), " ")
}

func describeParties(l *language.Language, q tracking.Query) string {
	var parts []string
	if len(q.IDs) > 0 {
		parts = append(parts, l.Text("with the number {1}", web.Plain(strings.Join(q.IDs, ", "))))
	}
	if q.MessageID != "" && len(q.Addresses)+len(q.Words) == 0 {
		parts = append(parts, l.Text("with the Message-ID {1}", web.Plain(q.MessageID)))
	}
	if q.From != "" {
		parts = append(parts, l.Text("sent by {1}", web.Plain(q.From)))
	}
	if q.Rcpt != "" {
		parts = append(parts, l.Text("addressed to {1}", web.Plain(q.Rcpt)))
	}
	for _, a := range q.Addresses {
		parts = append(parts, l.Text("from or to {1}", web.Plain(a)))
	}
	if len(q.Words) > 0 {
		parts = append(parts, l.Text("with “{1}”", web.Plain(strings.Join(q.Words, " "))))
	}
	if q.Kind != "" {
		parts = append(parts, l.Text("counted under “{1}”", stats.KindTitles[stats.KindNames[q.Kind]]))
	}
	return strings.Join(parts, ", ")
}

func describeScores(l *language.Language, q tracking.Query) string {
	switch least, most := formatBound(q.MinScore), formatBound(q.MaxScore); {
	case least != "" && most != "":
		return l.Text("with {1} to {2} points", least, most)
	case least != "":
		return l.Text("with at least {1} points", least)
	case most != "":
		return l.Text("with at most {1} points", most)
	}
	return ""
}

func describePeriod(l *language.Language, since, until time.Time) string {
	minute := func(t time.Time) string { return l.Text("{1}, {2}", l.DateWithYear(t), t.Format("15:04")) }
	switch {
	case since.IsZero() && until.IsZero():
		return ""
	case until.IsZero():
		return l.Text("dated after {1}", minute(since))
	case since.IsZero():
		return l.Text("dated before {1}", minute(until))
	case since.Format("15:04") == "00:00" && until.Equal(since.AddDate(0, 0, 1)):
		return l.Text("dated {1}", l.DateWithYear(since))
	case l.DateWithYear(since) == l.DateWithYear(until):
		return l.Text("dated {1}", minute(since)+"–"+until.Format("15:04"))
	}
	return l.Text("dated between {1} and {2}", minute(since), minute(until))
}

// Reading says in the page's language how its search was understood.
func (v *view) Reading(p *MailPage) string {
	return p.describe(v.Language(), v.Now.Location())
}
