package settings

import (
	"cmp"
	"slices"
	"time"

	"sluice/config/settings"
	"sluice/console/internal/web"
)

// A changeRow is one Save on the page Changes.
type changeRow struct {
	Lines  []change
	More   int // its changes that have no line
	Time   time.Time
	Who    string
	Owners []string

	MayUndo  bool // saving may still refuse a value
	Replaced bool // a part of it, by a later change
}

// Size returns the number of its changes.
func (r changeRow) Size() int { return len(r.Lines) + r.More }

// mostLines is how many changes a row names: 5. A search shows all that it has found.
const mostLines = 5

// groupChanges returns a row for each Save that has some of these changes, the newest first, and those Saves.
func (c *Pages) groupChanges(p *web.Person, found []change, isSearch bool) (rows []changeRow, saves []settings.Save) {
	var times []time.Time
	for _, one := range found {
		times = append(times, one.Time)
	}
	saves = c.Book.Saves(c.rights.FilterChanges(p), times...)
	for rest := slices.Clone(found); len(rest) > 0; {
		var save settings.Save // there is none for an address that p has given up at another domain
		if i := slices.IndexFunc(saves, func(s settings.Save) bool { return s.Has(rest[0].record) }); i >= 0 {
			save = saves[i]
		}
		lines := []change{rest[0]}
		rest = slices.DeleteFunc(rest[1:], func(one change) bool {
			if save.Has(one.record) {
				lines = append(lines, one)
			}
			return save.Has(one.record)
		})
		rows = append(rows, c.newChangeRow(p, save, lines, isSearch))
	}
	return rows, saves
}

func (c *Pages) newChangeRow(p *web.Person, save settings.Save, lines []change, isSearch bool) changeRow {
	row := changeRow{Lines: lines, Time: lines[0].Time, Who: lines[0].Who, Owners: []string{lines[0].Owner}}
	slices.SortFunc(row.Lines, func(a, b change) int { return cmp.Or(cmp.Compare(a.rank(), b.rank()), a.Time.Compare(b.Time)) })
	if !isSearch {
		row.Lines = lines[:min(len(lines), mostLines)]
	}
	row.More = max(len(lines), len(save.Records)) - len(row.Lines)
	for _, r := range save.Records {
		if len(row.Owners) <= mostLines && !slices.Contains(row.Owners, r.Owner) {
			row.Owners = append(row.Owners, r.Owner)
		}
		row.Time, row.Replaced = r.Time, row.Replaced || !r.Stands && !web.IsAccess(r.Kind)
	}
	undo, err := web.PlanUndo(save, c.setup.Now())
	undo = slices.CompactFunc(undo, func(a, b settings.Change) bool { return a.Owner == b.Owner && web.GuardedAs(a) == web.GuardedAs(b) })
	isBarred := func(one settings.Change) bool { return !c.rights.MaySet(p, one.Owner, web.GuardedAs(one)) }
	row.MayUndo = err == nil && !slices.ContainsFunc(undo, isBarred)
	return row
}

// rank orders the lines of a row, so that what was asked for comes before what has followed from it.
func (c change) rank() int {
	switch {
	case web.IsFinal(c.Kind):
		return 0
	case c.After != "":
		return 1
	}
	return 2
}

// NameOwners returns the first owners of a row.
func (v *view) NameOwners(row changeRow) string {
	var names []string
	for _, owner := range row.Owners {
		names = append(names, v.OwnerName(owner))
	}
	return web.NameFirst(names)
}

func (v *view) ChangeDays(rows []changeRow) []web.Day[changeRow] {
	return web.ByDay(v.View, rows, func(r changeRow) time.Time { return r.Time })
}
