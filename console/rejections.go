package console

import (
	"cmp"
	"math"
	"slices"

	"sluice/console/internal/web"
	"sluice/internal/filter/reported"
	"sluice/internal/ui/backend"
	"sluice/policy"
	"sluice/settings"
)

// A report leaves nothing behind once it is undone. So those that reject are also noted in the list of changes.

// listRejections returns the rejections in force, if r may end some. Which ones shows only afterwards.
func (c *reportsPages) listRejections(r Report) []*reported.Record {
	desk := c.site.ReportDesk()
	if desk == nil || r.By != "" || !r.Ham && !r.Undo {
		return nil
	}
	return slices.DeleteFunc(desk.List(reported.Scope{All: true}, nil, math.MaxInt32), func(r *reported.Record) bool { return !r.Rejects() })
}

// noteRejections notes that made rejects, if it does, and which rejections of before have ended. made may be nil.
func (c *reportsPages) noteRejections(q *web.Call, made *reported.Record, before []*reported.Record) {
	var changes []settings.Change
	add := func(r *reported.Record, value string) {
		change := settings.Change{Owner: policy.Everybody, Kind: backend.RejectionKind, Name: cmp.Or(r.Message, r.ID), Value: value}
		if !slices.Contains(changes, change) {
			changes = append(changes, change)
		}
	}
	if made != nil && made.Rejects() {
		add(made, "yes")
	}
	for _, r := range before {
		if now := c.site.ReportDesk().Get(r.ID); r.Rejects() && (now == nil || !now.Rejects()) {
			add(r, backend.RejectionEnded)
		}
	}
	if c.gate.Save(q, changes) != nil { // the report is in force all the same, and the trail has it
		c.log.Logger().Warn("a rejection or its end is missing in the list of changes")
	}
}
