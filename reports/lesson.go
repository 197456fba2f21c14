package reports

import "context"

// A Lesson is a report or a piece of evidence, for those who learn more from it than a fingerprint.
type Lesson struct {
	ID        string // of the message; empty: nothing confirms it
	Ham, Undo bool
	// Evidence reports that nobody has reported the message: it has just gone to a trap, or was refused.
	Evidence     bool
	User, Tenant string // as in a Report
	// Traced reports that it is known who sent the message. Then Name is the name that proves From, or
	// else Other is one that authenticates the message, or neither is set.
	Traced      bool
	Name, Other string
	Message     []byte // nil: the report has none
}

// Teach makes the Desk pass a Lesson to f for each report that Submit has heard, and for each piece of
// evidence. Call it before the Desk is used. f may wait until ctx ends, but not for evidence.
func (d *Desk) Teach(f func(context.Context, Lesson)) { d.teach = f }

// teachReport passes on a report. A message that has no campaign, or no new one, still teaches.
func (d *Desk) teachReport(ctx context.Context, r Report, result Result) {
	if d.teach == nil || result == Unheard || result == Full || result == Failed {
		return
	}
	l := Lesson{ID: r.ID, Ham: r.Ham, Undo: r.Undo, User: r.User, Tenant: r.Tenant, Traced: r.traced, Name: r.Domain}
	if r.relayed {
		l.Name, l.Other = "", r.Domain
	}
	if r.message != nil {
		l.Message = *r.message
	}
	d.teach(ctx, l)
}

func (d *Desk) teachEvidence(id string) {
	if d.teach != nil {
		d.teach(context.Background(), Lesson{ID: id, Evidence: true})
	}
}
