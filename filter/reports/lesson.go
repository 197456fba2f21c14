package reports

import (
	"cmp"
	"context"
	"slices"

	"sluice/filter/reports/reported"
)

// A Lesson is a report or a piece of evidence, for those who learn more from it than a fingerprint.
type Lesson struct {
	ID        string // of the message; empty: nothing confirms it
	Ham, Undo bool
	// Evidence reports that nobody has reported the message: it has just gone to a trap.
	Evidence     bool
	User, Tenant string // as in a Report
	// Traced reports that it is known who sent the message. Then Name is the name that proves From, or
	// else Other is one that authenticates the message, or neither is set.
	Traced      bool
	Name, Other string
	Message     []byte // nil: the report has none
}

// Teach makes the Desk pass a Lesson to f for each report that Take has heard, and for each piece of
// evidence. Call it before the Desk is used. f may wait until ctx ends, but not for evidence.
func (d *Desk) Teach(f func(context.Context, Lesson)) { d.teach = f }

// teachReport passes on a report. A message that has no campaign, or no new one, still teaches.
func (d *Desk) teachReport(ctx context.Context, r Report, a act, p *plan) {
	if d.teach == nil || a == review || a == withdraw || p.result == Unheard || p.result == Full || p.result == Failed {
		d.unteach(ctx, p.dropped)
		return
	}
	l := Lesson{ID: r.ID, Ham: r.Ham, Undo: r.Undo, User: r.User, Tenant: r.Tenant, Traced: r.traced, Name: r.Domain, Message: r.message}
	if r.relayed {
		l.Name, l.Other = "", r.Domain
	}
	if p.record != nil {
		l.ID = exampleOf(p.record)
	}
	d.unteach(ctx, slices.DeleteFunc(p.dropped, func(old *reported.Record) bool { return exampleOf(old) == l.ID }))
	d.teach(ctx, l)
}

// exampleOf returns the id under which a report is taught. A file from elsewhere gets one, so that an undo finds it.
func exampleOf(r *reported.Record) string { return cmp.Or(r.Message, "text "+r.Text.String()) }

// unteach takes back what some reports have taught. Where an equal has reported the same message, that report counts again.
func (d *Desk) unteach(ctx context.Context, dropped []*reported.Record) {
	for _, gone := range dropped {
		if d.teach == nil || gone.Bare || gone.Neutral {
			continue
		}
		r := gone
		for _, other := range d.records.OfMessage(gone.Message) {
			if other.TenantOrDomain() == gone.TenantOrDomain() {
				r = other
			}
		}
		l := Lesson{ID: exampleOf(r), Ham: r.Ham, Undo: r == gone, Tenant: r.TenantOrDomain()}
		if r.Role != reported.Operator {
			l.User = r.Who
		}
		d.teach(ctx, l)
	}
}

func (d *Desk) teachEvidence(id string) {
	if d.teach != nil {
		d.teach(context.Background(), Lesson{ID: id, Evidence: true})
	}
}
