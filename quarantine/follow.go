package quarantine

import (
	"cmp"
	"context"
	"slices"
	"time"

	"sluice/internal/pace"
	"sluice/policy"
	"sluice/quarantine/vault"
	"sluice/tracking"
	"sluice/tracking/explain"
)

// follow returns what has become of a message that waited with its sender. The search for held mail does not find an
// attempt that was rejected, or that the vault took, after which the sender does not try again. The result is then the
// entry in the vault, the zero Held if that was deleted, or else h as Stopped.
func (d *Desk) follow(ctx context.Context, h Held) Held {
	if h.Where != AtSender || h.content == 0 || !h.Delivered.IsZero() {
		return h
	}
	found, _ := d.Mail.Search(ctx, tracking.Query{ // without an answer, h is all that is known
		Owners: d.Site.Addresses(h.Rcpt), From: cmp.Or(policy.DomainOf(h.Sender), "<>"), Since: h.LastAttempt, Limit: searchSize,
	})
	for _, o := range found.Mail {
		// An attempt that ends at RCPT has only its envelope to be known by.
		if len(o.To) > 0 && o.To[0].Code/100 == 5 && tracking.QuoteAddress(o.From) == h.Sender {
			h.Stopped, h.Refusal = true, explainRefusal(&o)
		}
		// The restart that has brought the vault may have brought a new key for Content too, as "sluice setup" does.
		isSame, mayBeSame := o.Content == h.content, o.Size == h.Size && h.LastAttempt.Before(d.opened)
		if !isSame && !mayBeSame || !endsRetries(&o) {
			continue
		}
		switch e, isKnown := d.findEntryOf(ctx, &o, h.Rcpt); {
		case isKnown && isSame, e.IsStored() && e.Sender == h.Sender && e.subject == h.subject:
			return e
		case isSame && o.Code/100 == 5:
			h.Refusal = sayGone + " " + explainRefusal(&o)
		}
		h.Stopped = h.Stopped || isSame
	}
	return h
}

// explainRefusal returns why an attempt was rejected for its first recipient.
func explainRefusal(o *tracking.Outcome) string {
	rule := cmp.Or(o.To[0].Rule, o.Rule)
	if rule == "" || cmp.Or(o.To[0].Verdict, o.Verdict) != "rejected" {
		return sayBounced
	}
	return tracking.Sentence(explain.Of(o, rule).Why)
}

// findEntryOf returns what an attempt has left in the vault for a mailbox. An entry that is known to be gone is the zero Held.
func (d *Desk) findEntryOf(ctx context.Context, o *tracking.Outcome, mailbox string) (_ Held, isKnown bool) {
	if d.Vault == nil {
		return Held{}, false
	}
	q := Query{Owners: []string{mailbox}, Shelf: string(vault.Held), Mail: o.ID, Since: o.Time.Add(-time.Hour)} // the two times differ
	p, err := d.listStored(ctx, q, "", 1)
	if len(p.Held) > 0 {
		return p.Held[0], true
	}
	wasStored := o.Hold == "" && !o.Duplicate && cmp.Or(o.To[0].Verdict, o.Verdict) == "quarantined"
	return Held{}, wasStored && err == nil && !p.Incomplete && p.Next == ""
}

// endsRetries reports whether an attempt got a final reply, and was not delivered.
func endsRetries(o *tracking.Outcome) bool {
	return slices.ContainsFunc(o.To, func(to tracking.Recipient) bool {
		verdict := cmp.Or(to.Verdict, o.Verdict)
		return to.Code/100 == 2 && (o.Code/100 == 5 || verdict == "quarantined" || verdict == "diverted" || verdict == "discarded")
	})
}

// followAll returns the rows of a page without those that the vault has taken over. A request stays until it is answered
// there. Each row costs a search, so only those are followed that promise a delivery or are likely to have moved.
func (d *Desk) followAll(ctx context.Context, rows []Held) []Held {
	ctx, cancel := context.WithTimeout(ctx, pace.Limit(followTime))
	defer cancel()
	kept := rows[:0]
	for _, h := range rows {
		if h.Where == AtSender && ctx.Err() == nil && (h.State == Released || d.Site.Quarantine(h.Rcpt) != AtSender) {
			now := d.follow(ctx, h)
			if now.ID == "" || now.IsStored() && (h.State != Asked || now.State != Waiting) {
				continue
			}
			h.Stopped, h.Refusal = now.Stopped, now.Refusal
		}
		kept = append(kept, h)
	}
	return kept
}

// followTime is how long the rows of one page are followed: 2 s. The others are when somebody opens or releases them.
const followTime = 2 * time.Second
