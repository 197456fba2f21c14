package quarantine

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"sluice/internal/mail/sessionid"
	"sluice/internal/vault"
	"sluice/tracking"
)

// longestSession is for how long after its session began an attempt is looked for: 6 hours. Without a bound, a
// mistyped id would read the history of all days.
const longestSession = 6 * time.Hour

// listByID returns all rows of Query.ID, from the sources that can have them.
func (d *Desk) listByID(ctx context.Context, q Query) (Page, error) {
	q.Shelf, q.Limit, q.After = string(vault.Held), math.MaxInt, ""
	switch {
	case strings.Contains(q.ID, "."):
		return d.listAttempt(ctx, q)
	case d.Vault != nil && d.access().Shelves.Covers(vault.OfAll(), q.ID):
		return d.listStored(ctx, q, "", q.Limit)
	}
	return d.listTracked(ctx, q)
}

// listAttempt returns what is held for the recipients of the attempt that Query.ID names.
func (d *Desk) listAttempt(ctx context.Context, q Query) (p Page, err error) {
	found, err := d.findAttempt(ctx, q.Owners, strings.ToUpper(q.ID))
	if err != nil {
		return Page{}, fmt.Errorf("search the history: %w", err)
	}
	if len(found.Mail) == 0 {
		p.Silent = addSilent(nil, found.Pods)
		p.Incomplete = found.Unfinished || len(p.Silent) > 0
		return p, nil
	}
	o := &found.Mail[0]
	q.ID, q.Mail = "", o.ID
	if len(o.To) == 1 && !o.IsHashed() {
		q.Rcpt = cmp.Or(q.Rcpt, tracking.QuoteAddress(o.To[0].Address))
	}
	keys, verdicts := map[uint64]bool{}, map[string]bool{}
	for place, to := range o.To {
		verdicts[cmp.Or(to.Verdict, o.Verdict)] = true
		if h, ok := heldFor(o, place); ok {
			keys[keyOf(d.Site.Mailbox(h.Rcpt), h.ID)] = true
		}
	}
	if len(keys) > 0 {
		if p, err = d.listTracked(ctx, q); err != nil {
			return Page{}, err
		}
		p.Held = slices.DeleteFunc(p.Held, func(h Held) bool { return !keys[h.key()] })
		for i := range p.Held {
			p.Held[i].Mail = o.ID // and not the latest attempt
		}
	}
	if d.Vault == nil || !verdicts["quarantined"] && !verdicts["spooled"] {
		return p, nil
	}
	q.Since = later(q.Since, o.Time.Add(-time.Hour)) // the two times differ
	// Spooled mail is held only when it has failed, perhaps days later.
	if !verdicts["spooled"] {
		q.ended = o.Time.Add(time.Millisecond) // the history rounds down
	}
	stored, err := d.listStored(ctx, q, "", q.Limit)
	p.Held, p.Unreadable = append(p.Held, stored.Held...), stored.Unreadable
	p.Incomplete = p.Incomplete || stored.Incomplete || stored.Next != ""
	return p, err
}

// findAttempt searches the history for an id, at the time that it names.
func (d *Desk) findAttempt(ctx context.Context, owners []string, id string) (tracking.Result, error) {
	session, _ := sessionid.Parse(id) // what is no id is found at no time
	latest := d.Now().Add(time.Hour)  // another pod's clock may be ahead
	for began := range sessionid.Times(session, time.Time{}, latest) {
		return d.Mail.Search(ctx, tracking.Query{Owners: owners, IDs: []string{id}, Since: began, Until: began.Add(longestSession), Limit: 1})
	}
	return tracking.Result{}, nil
}
