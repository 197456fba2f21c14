package console

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"sluice/console/internal/web"
	"sluice/internal/parse/banlist"
	"sluice/internal/tenant/ruleset"
	"sluice/internal/tenant/tenure"
	"sluice/policy"
	"sluice/settings"
)

var errChangedAgain = &web.Failure{Status: http.StatusBadRequest, Text: "Somebody has changed this again since. Undo that change first."}

// A change is one change that somebody has made to a setting or a list.
type change struct {
	Time   time.Time `json:"time"`
	Who    string    `json:"who"`
	Owner  string    `json:"owner"`
	Kind   string    `json:"kind"`
	Name   string    `json:"name"`
	Before string    `json:"before"` // "": the configuration file's value
	After  string    `json:"after"`

	MayUndo  bool `json:"-"`
	Replaced bool `json:"-"` // by a later one
}

// A changePage has changes of the last 90 days, the newest first.
type changePage struct {
	Changes []change `json:"changes"`
	Next    string   `json:"next"`

	Saved *web.Note `json:"-"`
}

// changeLimit is the largest number of changes on a page.
const changeLimit = 100

func (c *settingsPages) listChanges(q *web.Call) (any, error) {
	before := time.Time{}
	if next := q.URL.Query().Get("next"); next != "" {
		var err error
		if before, err = time.Parse(time.RFC3339Nano, next); err != nil {
			return nil, web.ErrNext
		}
	}
	return c.changesBefore(q.Who, before), nil
}

func (c *settingsPages) changesBefore(p *web.Person, before time.Time) *changePage {
	c = c.judgedBy(c.rights.WithMemo())
	page := &changePage{Changes: []change{}}
	for _, r := range c.findChanges(p, before) {
		page.Next = r.Time.Format(time.RFC3339Nano)
		page.Changes = append(page.Changes, change{r.Time, r.Who, r.Owner, r.Kind, c.nameOfBanned(p, r), r.Before, r.Value, r.Stands && c.mayUndo(p, r), !r.Stands && !web.IsAccess(r.Kind)})
	}
	if len(page.Changes) < changeLimit {
		page.Next = ""
	}
	return page
}

// findChanges returns the records for a page. They include the time in which p had an address that she has given up.
func (c *settingsPages) findChanges(p *web.Person, before time.Time) []settings.Record {
	found := c.Book.Changes(settings.Filter{Owner: c.sees(p), Before: before, Limit: changeLimit, Present: !p.All, Within: c.rights.ReachOf(p)})
	if p.All {
		return found
	}
	for old, rename := range tenure.ListGivenUp(c.setup.Tenures(), tenure.ListOwn(c.setup.Tenures(), p.Mailbox, p.Addresses)) {
		f := settings.Filter{Owner: func(owner string) bool { return owner == old }, Before: before, Limit: changeLimit, Within: []string{policy.DomainOf(old)}}
		if end := tenure.Time(rename.End.Since); before.IsZero() || end.Before(before) {
			f.Before = end
		}
		for _, r := range c.Book.Changes(f) {
			if r.Stands = false; r.Time.UnixMicro() >= rename.Start.Since {
				found = append(found, r)
			}
		}
		slices.SortStableFunc(found, func(a, b settings.Record) int { return b.Time.Compare(a.Time) })
	}
	return found[:min(len(found), changeLimit)]
}

// sees returns a function that reports whether p may see the changes of an owner. Nil means all.
func (c *settingsPages) sees(p *web.Person) func(owner string) bool {
	if p.All && c.site.Provisions() {
		return nil // also those of tenants and domains that were removed
	}
	return func(owner string) bool {
		r := c.rights.Over(p, owner)
		if r == web.Nobody && p.All && web.IsMailbox(owner) { // staff at a foreign domain have second factors
			return c.rights.PersonAt(owner).Highest() > web.User
		}
		return r > web.User || r == web.User && (owner == p.Mailbox || c.site.TenureOf(owner).Lent == 0) // the past of an alias is not his
	}
}

// mayUndo reports whether to show p a button that undoes a change. save may still refuse its value.
func (c *settingsPages) mayUndo(p *web.Person, r settings.Record) bool {
	return !web.IsFinal(r.Kind) && c.rights.MaySet(p, r.Owner, web.GuardedAs(r.Change))
}

// undo restores the value before a change, unless somebody has changed it again since.
func (c *settingsPages) undo(q *web.Call) (any, error) {
	at, err := time.Parse(time.RFC3339Nano, q.Form("time"))
	if err != nil {
		return nil, web.ErrNotFound
	}
	found := c.Book.Changes(settings.Filter{Owner: c.sees(q.Who), Before: at.Add(1), Limit: 1, Present: !q.Who.All, Within: c.rights.ReachOf(q.Who)})
	if len(found) == 0 || !found[0].Time.Equal(at) || !found[0].Stands {
		return nil, errChangedAgain
	}
	r := found[0]
	if web.IsFinal(r.Kind) {
		return nil, web.ErrForbidden
	}
	if err := c.gate.Save(q, []settings.Change{{Owner: r.Owner, Kind: r.Kind, Name: r.Name, Value: r.Before}}); err != nil {
		return nil, err
	}
	page := c.changesBefore(q.Who, time.Time{})
	if r.Kind == banlist.Setting || ruleset.IsKind(r.Kind) { // the text of a note is translated, and a phrase must not be
		r.Name, r.Kind = "", ""
	}
	page.Saved = c.gate.Saved(q, web.Note{Head: "Undone", Text: cmp.Or(r.Name, r.Kind)})
	return page, nil
}
