package quarantine

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"sluice/mail/sessionid"
	"sluice/quarantine/vault"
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
	case d.Vault != nil && d.Vault.Shelves.Covers(vault.OfAll(), q.ID):
		return d.listStored(ctx, q, "", q.Limit)
	}
	return d.listTracked(ctx, q)
}

// listAttempt returns what is held for the recipients of the attempt that Query.ID names.
func (d *Desk) listAttempt(ctx context.Context, q Query) (p Page, err error) {
	found, began, err := d.findAttempt(ctx, q.Owners, strings.ToUpper(q.ID))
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
	keys, verdicts := map[uint64]bool{}, map[string]bool{}
	for place, to := range o.To {
		verdicts[cmp.Or(to.Verdict, o.Verdict)] = true
		if h, ok := heldFor(o, place); ok {
			keys[keyOf(d.Site.Mailbox(h.Rcpt), h.ID)] = true
		}
	}
	if len(keys) > 0 {
		tracked := q
		if len(o.To) == 1 { // these rows follow today's aliases, whereas those of the vault stay where they were filed
			tracked.Rcpt = cmp.Or(q.Rcpt, tracking.QuoteAddress(o.To[0].Address))
		}
		if p, err = d.listTracked(ctx, tracked); err != nil {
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
	// It began after the transaction before it in its session. If that is not found, only more cards are read.
	if n, _ := strconv.Atoi(strings.TrimPrefix(o.ID, o.Session+".")); n > 1 {
		if before, _, _ := d.findAttempt(ctx, q.Owners, fmt.Sprint(o.Session, ".", n-1)); len(before.Mail) > 0 {
			began = before.Mail[0].Time.Truncate(time.Second) // as the times of entries are
		}
	}
	q.Since = later(q.Since, began)
	// Spooled mail is held only when it has failed, perhaps days later.
	if !verdicts["spooled"] {
		q.ended = o.Time.Add(time.Millisecond) // the history rounds down
	}
	stored, err := d.listStored(ctx, q, "", q.Limit)
	p.Held, p.Unreadable = append(p.Held, stored.Held...), stored.Unreadable
	p.Incomplete = p.Incomplete || stored.Incomplete || stored.Next != ""
	return p, err
}

// findAttempt searches the history for an id, from the minute in which its session began.
func (d *Desk) findAttempt(ctx context.Context, owners []string, id string) (found tracking.Result, began time.Time, err error) {
	session, _ := sessionid.Parse(id) // what is no id is found at no time
	latest := d.Now().Add(time.Hour)  // another pod's clock may be ahead
	for began = range sessionid.Times(session, time.Time{}, latest) {
		break
	}
	found, err = d.Mail.Search(ctx, tracking.Query{Owners: owners, IDs: []string{id}, Since: began, Until: began.Add(longestSession), Limit: 1})
	return found, began, err
}
