package daemon

import (
	"fmt"

	"sluice/console/backend"
	"sluice/daemon/site"
	"sluice/filter/reports/reported"
	"sluice/policy/problem"
)

// watchAppeals makes a problem of each rejection that staff call wrong, as problems are what operators are told of.
func watchAppeals(here *site.Site, reports *reported.Index) service {
	return service{problems: func() (found []problem.Problem) {
		for a := range here.Book().All(backend.AppealKind) {
			if backend.IsOpenAppeal(a, reports.Get(a.Name)) {
				found = append(found, problem.Problem{
					Code: problem.RejectionAppealed, Subject: a.Name, Since: a.Time,
					What:   fmt.Sprintf("The staff of %s say that the message %s was rejected wrongly, as a copy of reported mail", a.Owner, a.Value),
					Remedy: "Open its report under Spam reports, and press Undo or Keep rejecting.",
				})
			}
		}
		return found
	}}
}
