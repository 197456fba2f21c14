package backend

import (
	"sluice/config/settings"
	"sluice/filter/reports/reported"
)

const (
	// RejectionKind is the kind of the records by which the list of changes tells of reports that reject. They have no
	// effect. Name is the id of the reported message, or else of the report. Value is "yes", or RejectionEnded.
	RejectionKind  = "rejection"
	RejectionEnded = "ended"

	// AppealKind is the kind of the record by which the staff of a domain ask operators to end such a report. Name is
	// the report's id, and Value that of a message which it has rejected.
	AppealKind = "appeal"
)

// IsOpenAppeal reports whether a record of AppealKind is about r, which may be nil, and r still rejects. A report that is
// made again has the same id.
func IsOpenAppeal(appeal settings.Record, r *reported.Record) bool {
	return r != nil && r.Rejects() && appeal.Name == r.ID && appeal.Time.After(r.Time)
}
