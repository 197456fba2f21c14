package mail

import (
	"cmp"
	"context"
	"slices"
	"time"

	"sluice/console/internal/web"
	"sluice/internal/pace"
	"sluice/policy"
	"sluice/tracking"
	"sluice/tracking/retries"
)

// A course has the attempts of a message, as far as its visitor may see them and pods answer.
type course struct {
	all []attempt         // the first one first
	row *tracking.Outcome // the attempt that has taken the place of the story's; nil: none
	// later has, by address, the last attempt for each recipient for whom one has followed.
	later map[string]lastAttempt
}

// A lastAttempt is a recipient's last one, with the part of it that is about that recipient.
type lastAttempt struct{ whole, part *tracking.Outcome }

// An attempt is one line of a course.
type attempt struct {
	*tableRow
	IsAlike bool // the line before has its reason
	Skipped int  // attempts before it that are not shown
	isOpen  bool // nothing has followed for one of its recipients, although something will
}

const (
	// Of more than mostAttempts, 8, a page shows the first two and the last ones.
	mostAttempts = 8
	// heldReach is how long before an attempt of held mail others are looked for: 7 days, as senders try for five.
	heldReach = 7 * 24 * time.Hour
)

// findCourse returns the course of an outcome's message. The story is true without it, so it has no error.
func (c *Pages) findCourse(q *web.Call, o *tracking.Outcome) (k course) {
	ctx, cancel := context.WithTimeout(q.Context(), pace.Limit(2*othersTime))
	defer cancel()
	query := tracking.Query{Owners: c.rights.OwnersOf(q.Who), Attempts: true, IDs: []string{o.ID}, Limit: web.MaxRows}
	query.Since, query.Until = o.Time.Add(-storyReach), o.Time.Add(storyReach)
	if id := o.Arrival(); id != "" { // it has the other recipients
		query.IDs, query.Since = append(query.IDs, id), time.Time{}
	}
	known, _ := c.Mail.Search(ctx, query)
	if len(known.Mail) == 0 {
		return k
	}
	query.IDs, query.From = nil, cmp.Or(policy.DomainOf(known.Mail[0].From), "<>") // which spares decoding most records
	query.Since, query.Until = known.Mail[len(known.Mail)-1].Time.Add(-retries.Pause), o.Time.Add(retries.Pause)
	if o.Hold != "" {
		query.Since = o.Time.Add(-heldReach)
	}
	for _, s := range slices.Concat(stepsOf(known.Mail)...) {
		query.Envelopes = append(query.Envelopes, s.Envelope)
		if s.State.IsOpen() {
			query.Until = time.Time{}
		}
	}
	found, _ := c.Mail.Search(ctx, query)
	mail := tracking.Union(web.MaxRows, known, tracking.Result{Mail: found.Mail[:min(len(found.Mail), web.MaxRows-len(known.Mail))]}).Mail
	own := slices.IndexFunc(mail, func(a tracking.Outcome) bool { return a.ID == o.ID })
	if own < 0 {
		return k
	}
	firstNames := findFirstNames(mail, c.backend.Mailbox)
	places := retries.Fold(stepsOf(mail), 0, firstNames)
	last := map[uint64]lastAttempt{} // by envelope
	messages := map[int]bool{places[own].Message: true}
	for i, p := range slices.Backward(places) {
		if !messages[p.Message] {
			continue
		}
		for _, sequel := range p.Sequels {
			messages[places[sequel].Message] = true
		}
		a := attempt{tableRow: &tableRow{Message: MessageOf(&mail[i])}}
		for n, s := range mail[i].Steps {
			a.isOpen = a.isOpen || s.State.IsOpen() && s.State != retries.Apart && !p.Followed[n]
			if s.State != retries.Futile && !p.Followed[n] {
				last[s.Envelope] = lastAttempt{&mail[i], a.To[n].part}
			}
		}
		a.IsAlike = len(k.all) > 0 && k.all[len(k.all)-1].Reason == a.Reason
		k.all = append(k.all, a)
	}
	if row := places[own].Row; row >= 0 && row != own {
		k.row = &mail[row]
	}
	k.later = map[string]lastAttempt{}
	for n, s := range mail[own].Steps {
		if places[own].Followed[n] {
			k.later[mail[own].To[n].Address] = cmp.Or(last[s.Envelope], last[firstNames[s.Envelope]])
		}
	}
	return k
}

// narrowTo returns the course for some recipients. It has a row only if an attempt has followed for each of them.
func (k course) narrowTo(recipients []tracking.Recipient) course {
	for _, to := range recipients {
		k.row = k.later[to.Address].whole
		if k.row == nil {
			break
		}
	}
	return k
}

// Attempts returns the attempts that a page shows, or none if there was only one.
func (s *story) Attempts() []attempt {
	all := s.course.all
	if len(all) < 2 {
		return nil
	}
	if skipped := len(all) - mostAttempts; skipped > 0 {
		all = slices.Concat(all[:2], all[2+skipped:])
		all[2].Skipped, all[2].IsAlike = skipped, false
	}
	return all
}

// HasSeveralEnvelopes reports whether the attempts were not all for the same recipients.
func (s *story) HasSeveralEnvelopes() bool {
	return slices.ContainsFunc(s.course.all, func(a attempt) bool { return a.Whom() != s.Whom() })
}
