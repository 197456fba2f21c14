package tracking

import (
	"strings"
	"time"

	"sluice/policy"
	"sluice/tracking/mailquery"
)

// ParseQuery makes a Query from what a person has typed or pasted into a search field:
//
//   - a message's id, or any text that contains one: a bounce, a link to /e/…, a log line
//   - a bounce without an id: the search is for its recipient and date
//   - otherwise words that must all match: an address, a date ("2026-12-17", "17.12.", "17 Dec",
//     "yesterday"), a time of that day, or any other text of an outcome, such as a domain, a rule or a word
//     of the subject
//
// If a text can be meant in several ways, this is the first; the console tries all. now gives the
// current day and the time zone. The caller sets Query.Owners.
func ParseQuery(text string, now time.Time) (q Query) {
	t := mailquery.Read(text, now)
	if len(t.IDs) > 0 {
		return Query{IDs: t.IDs}
	}
	for _, word := range t.Words {
		if strings.Contains(word, ".") {
			word = asciiDomain(word)
		}
		q.Words = append(q.Words, word)
	}
	period := mailquery.Time.Near
	q.Addresses = t.Addresses
	if t.Form == mailquery.Bounce && len(t.Addresses) > 0 {
		q.Addresses, q.Rcpt, period = nil, t.Addresses[0], mailquery.Time.Around
	}
	if t.Span != (mailquery.Period{}) {
		q.Since, q.Until = t.Span.Since, t.Span.Until
	} else if len(t.Times) > 0 {
		p := period(t.Times[0])
		q.Since, q.Until = p.Since, p.Until
	}
	return q
}

// asciiDomain returns a domain with A-labels, as it is stored in outcomes.
func asciiDomain(text string) string {
	return strings.TrimPrefix(string(policy.Mailbox{Local: "x", Domain: text}.AppendTo(nil)), "x@")
}
