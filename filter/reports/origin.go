package reports

import (
	"cmp"
	"context"

	"sluice/filter/reports/origin"
	"sluice/filter/sender"
	"sluice/filter/sites"
	"sluice/fingerprint"
)

// Errors of Recall.
var (
	ErrForgotten = origin.ErrForgotten
	ErrSilent    = origin.ErrSilent
)

// setOrigin makes r a report on the message with this origin.
func (r *Report) setOrigin(o origin.Origin) {
	r.ID, r.Domain, r.address, r.relayed, r.traced = o.ID, cmp.Or(o.Name, o.Other), o.Author, o.Name == "", true
}

// Recall adds to a report the sketch and the sender of the message with an id, from the pod that judged it, a store, or
// what r is like. The error is ErrForgotten or ErrSilent. The caller must know that the reporter may see the message.
func (d *Desk) Recall(ctx context.Context, r *Report, id string) error {
	o, err := d.origins.Find(ctx, id)
	if err == nil {
		if r.Sketch, err = fingerprint.ParseSketch(o.Sketch); err == nil {
			r.setOrigin(o)
			return nil
		}
		err = ErrForgotten // or made by another version
	}
	if !d.recallFromVotes(r) {
		return err
	}
	r.ID = id
	return nil
}

// Trace adds to a report who sent its message, and reports whether that is known. r.Sketch must be
// the message's. It trusts only the pod that delivered the message, or a receipt: whoever reports can
// write any other field. shared has the domains that many people share, and may be nil.
func (d *Desk) Trace(ctx context.Context, r *Report, message []byte, shared *sites.List) (traced bool) {
	r.message = message
	f := readForwarded(message[:min(len(message), mostHeader)])
	claimed, ifLearned := sender.Assume(f.from, &f.header, shared)
	r.author = claimed.Name
	if receipt, err := d.receipts.open(f.id, f.receipt); err == nil {
		r.setOrigin(f.findOrigin(receipt, shared))
		r.judged = string(receipt.Sketch)
		if judged, err := fingerprint.ParseSketch(receipt.Sketch); err == nil && len(judged.Text) > 0 {
			r.fitSketch(func(s *fingerprint.Sketch) bool { return len(s.Text) > 0 }) // that of a bounce has none
		}
	} else if f.id != "" {
		o, err := d.origins.Find(ctx, f.id)
		if err == nil && r.fitSketch(func(s *fingerprint.Sketch) bool { return s.ID() == o.Text }) { // an id can be copied into another text
			r.setOrigin(o)
			r.judged = string(o.Sketch)
		}
	}
	if !r.traced && r.Domain != "" && r.Domain == claimed.Name { // the caller knows that From is true, as from the vault
		r.Domain, r.relayed = nameOf(claimed)
		r.address = claimed.Writer()
	}
	if r.Ham && r.address == "" { // ending the tags for a writer needs no proof
		r.address, r.customer = cmp.Or(claimed.Writer(), claimed.Author), ifLearned
	}
	return r.traced
}

// fitSketch reports whether the sketch of a file fits its delivery. It takes that of WithPath if only that does.
func (r *Report) fitSketch(fits func(*fingerprint.Sketch) bool) bool {
	if r.WithPath != nil && !fits(r.Sketch) {
		if s := r.WithPath(); s != nil && fits(s) {
			r.Sketch = s
		}
	}
	return fits(r.Sketch)
}
