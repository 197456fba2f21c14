package mail

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/console/internal/web"
	"sluice/filter/reports/reported"
	"sluice/policy"
	"sluice/tracking"
)

// Only operators can end a report that rejects. Other staff appeal to them: that is a record, which is a problem on the
// status page, and so a mail to operators, until the report or the record is undone.

// An appeal is the request to end the reports that have rejected a message.
type appeal struct {
	Asked time.Time `json:"asked"` // zero: not yet

	missing []settings.Change
}

var errNoAppeal = &web.Failure{Status: http.StatusConflict, Text: "No operator’s report that is in force has rejected this message."}

// findAppeal returns the appeal that p has made or can make about a message, or nil.
func (c *Pages) findAppeal(p *web.Person, o *tracking.Outcome) (a *appeal) {
	domain := policy.DomainOf(c.reports.ChooseRecipient(o))
	if would, _ := o.Would(); o.Ending() != tracking.Refused && would != tracking.Refused || c.rights.Over(p, domain) < web.Helpdesk {
		return nil
	}
	for _, r := range slices.DeleteFunc(c.reports.ListCauses(p, o), func(r *reported.Record) bool { return !r.Rejects() }) {
		if a == nil {
			a = &appeal{}
		}
		if made := c.reports.ListAppeals(r, domain); len(made) > 0 {
			a.Asked = made[0].Time
		} else {
			a.missing = append(a.missing, settings.Change{Owner: domain, Kind: backend.AppealKind, Name: r.ID, Value: o.ID, Until: r.Time.Add(reported.Life)})
		}
	}
	if a != nil && len(a.missing) > 0 {
		a.Asked = time.Time{}
	}
	return a
}

// appealStory asks the operators about a message, and shows its story again.
func (c *Pages) appealStory(q *web.Call) (any, error) {
	o, err := c.rights.FindOutcome(q, q.PathValue("id"))
	if err != nil {
		return nil, err
	}
	a := c.findAppeal(q.Who, o)
	if a == nil {
		return nil, errNoAppeal
	}
	if err := c.gate.Save(q, a.missing); err != nil {
		return nil, err
	}
	if q.JSON {
		return appeal{Asked: cmp.Or(a.Asked, c.setup.Now())}, nil
	}
	s := c.tellStory(q, o)
	s.Saved = c.gate.Saved(q, web.Note{Head: "The operators are asked"})
	return s, nil
}
