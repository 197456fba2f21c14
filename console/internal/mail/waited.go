package mail

import (
	"slices"

	"sluice/console/internal/web"
	"sluice/tracking"
)

// waitedRule marks an attempt to deliver mail that was spooled. The finding's detail is the id under which it came.
const waitedRule = "spool.waited"

// waitedAs returns the id under which the message of an attempt was spooled, or "".
func waitedAs(o *tracking.Outcome) string {
	if i := slices.IndexFunc(o.Findings, func(f tracking.Finding) bool { return f.Rule == waitedRule }); i >= 0 {
		return o.Findings[i].Detail
	}
	return ""
}

// findAttempts returns the latest attempt to deliver a spooled message to each recipient, as far as pods answer.
func (c *Pages) findAttempts(q *web.Call, o *tracking.Outcome) (latest []tracking.Outcome, err error) {
	if o.Verdict != spooled || q.JSON {
		return nil, nil
	}
	found, err := c.Mail.Search(q.Context(), tracking.Query{Owners: c.rights.OwnersOf(q.Who), Words: []string{o.ID}, Since: o.Time, Limit: 200})
	if err != nil {
		return nil, err
	}
	for _, a := range found.Mail { // the newest first
		if waitedAs(&a) == o.ID && len(a.To) > 0 &&
			!slices.ContainsFunc(latest, func(b tracking.Outcome) bool { return b.To[0].Address == a.To[0].Address }) {
			latest = append(latest, a)
		}
	}
	return latest, nil
}

// findRetry returns the id of the attempt that followed a greylisted one, or "". Greylisting knows a message by its
// sender and recipient, so that is the next attempt with these which was not greylisted.
func (c *Pages) findRetry(q *web.Call, o *tracking.Outcome) (id string) {
	if o.Verdict != "greylisted" || q.JSON || o.From == "" || len(o.To) == 0 {
		return ""
	}
	found, err := c.Mail.Search(q.Context(), tracking.Query{Owners: c.rights.OwnersOf(q.Who), From: o.From, Rcpt: o.To[0].Address, Since: o.Time, Limit: 200})
	if err != nil {
		return "" // the story is true without it
	}
	for _, a := range found.Mail { // the newest first
		if a.Verdict != "greylisted" && a.From == o.From && a.Time.After(o.Time) && (a.Subject == o.Subject || a.Subject == "" || o.Subject == "") {
			id = a.ID
		}
	}
	return id
}

// RetryPath returns the path of the attempt that followed a greylisted one, or "".
func (s *story) RetryPath() string {
	if s.retry == "" {
		return ""
	}
	return Message{ID: s.retry}.Path()
}

// isDrained reports whether a spooled message is known to have reached all its recipients.
func (s *story) isDrained() bool {
	left := 0
	for _, to := range s.Outcome.To {
		if to.Code/100 == 2 && to.Verdict == "" {
			left++
		}
	}
	for i := range s.attempts {
		if s.attempts[i].Ending() == tracking.Delivered {
			left--
		}
	}
	return len(s.attempts) > 0 && left <= 0
}

// linkAttempts returns the links from a spooled message to its attempts, or from an attempt to the message.
func (s *story) linkAttempts() (links []storedLink) {
	if id := waitedAs(s.Outcome); id != "" {
		return []storedLink{{"/mail/" + id, "Show how it arrived here"}}
	}
	for _, a := range s.attempts[:min(len(s.attempts), web.MaxChoices)] {
		what := "Show the last attempt for "
		if a.Ending() == tracking.Delivered {
			what = "Show the delivery to "
		}
		links = append(links, storedLink{"/mail/" + a.ID, what + web.Plain(a.To[0].Address)})
	}
	return links
}

// thenAfterWaiting is Then for mail that was spooled, or "" where the usual words are true.
func (s *story) thenAfterWaiting() string {
	switch isAttempt := waitedAs(s.Outcome) != ""; {
	case s.retry != "":
		return "Its sender’s server has tried again since."
	case s.isDrained():
		return "It was stored here until the mail server was back, which has now confirmed it."
	case isAttempt && s.Ending == tracking.Waiting:
		return "It had been stored here while the mail server was down. Attempts go on until its time is up."
	case isAttempt && s.Ending == tracking.Refused:
		return "It had been stored here while the mail server was down, and was moved to held mail."
	}
	return ""
}
