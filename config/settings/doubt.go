package settings

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"sluice/policy"
	"sluice/policy/tenure"
)

// This file has the one answer to "is this the same person?". The doubts of an address divide its past, and their
// answers say which parts belong together. Kept and Renames follow from them, and stored mail and reports from those.

// A doubt is a tenure.Question in the deed of the earlier address.
type doubt struct {
	At     int64  `json:"at"`     // when it arose, in microseconds; unique in a deed
	Holder string `json:"holder"` // as in an era
	// From is where the time of the earlier person begins. It counts only in the first doubt, as the others depend on
	// answers. End is where it ends, or zero while the address is the old name of a renamed mailbox.
	From tenure.Start `json:"from,omitzero"`
	End  tenure.Start `json:"end,omitzero"`
	// New is the mailbox that she may have now. Zero: the question is whether she is back at this address.
	New    newName `json:"new,omitzero"`
	Tenant string  `json:"tenant,omitempty"` // its name at End
	// Along has the further addresses that a rename has taken along, and that a wrong one has to give up.
	Along []string `json:"along,omitempty"`
	// Vacant is true while nobody has come of whom it could be asked.
	Vacant   bool   `json:"vacant,omitempty"`
	Answer   string `json:"answer,omitempty"`
	By       string `json:"by,omitempty"`
	Answered int64  `json:"answered,omitempty"`
}

// maxDoubts is how many doubts of an address are remembered: 20. Earlier ones stay as they are answered.
const maxDoubts = 20

func (q doubt) isRename() bool { return q.New.To != "" }
func (q doubt) hasEnd() bool   { return q.End.Number != 0 }
func (q doubt) isOpen() bool   { return q.Answer == "" && !q.Vacant }

// divides reports whether the address has another recipient from End on: the earlier one has moved, or is not back.
func (q doubt) divides() bool { return q.hasEnd() && q.isRename() == (q.Answer == tenure.Same) }

// addDoubt adds q to a deed that can be changed. A vacant doubt stays the last.
func (d *deed) addDoubt(q doubt) {
	q.From = d.findStart()
	at := len(d.Doubts)
	if at > 0 {
		q.At = max(q.At, d.Doubts[at-1].At+1)
		if d.Doubts[at-1].Vacant {
			at--
			q.From, d.Doubts[at].At = d.Doubts[at].From, q.At+1
		}
	}
	d.Doubts = slices.Insert(d.Doubts, at, q)
	if len(d.Doubts) > maxDoubts {
		d.Doubts[1].From = d.findStartBefore(1)
		d.Doubts = d.Doubts[1:]
	}
}

// findStartBefore returns where the time of the recipient begins who had the address before the doubt with an index.
func (d *deed) findStartBefore(i int) tenure.Start {
	for _, q := range slices.Backward(d.Doubts[:i]) {
		if q.divides() {
			return q.End
		}
	}
	return d.Doubts[0].From
}

// hasRival reports whether the doubt with an index asks for the new name of somebody who is known to have one, or to be back.
func (d *deed) hasRival(i int) bool {
	first, last := i, i
	for first > 0 && d.Doubts[first-1].isRename() {
		first--
	}
	for last+1 < len(d.Doubts) && d.Doubts[last].isRename() {
		last++
	}
	isSame := func(q doubt) bool { return q.Answer == tenure.Same }
	return d.Doubts[i].isRename() && !isSame(d.Doubts[i]) && slices.ContainsFunc(d.Doubts[first:last+1], isSame)
}

// isDecided reports whether it is known what has become of the person who had the address before a number.
func (d *deed) isDecided(number int) bool {
	for _, q := range d.Doubts {
		switch {
		case q.End.Number < number:
		case q.Answer == "":
			return false
		case !q.isRename() || q.Answer == tenure.Same:
			return true
		}
	}
	return false
}

// settle sets Kept and Renames as the answers have it. What is older than since was another tenant's.
func (d *deed) settle(since int64) {
	if len(d.Doubts) == 0 {
		return
	}
	d.Renames = slices.DeleteFunc(slices.Clone(d.Renames), func(r tenure.Rename) bool {
		return slices.ContainsFunc(d.Doubts, func(q doubt) bool { return q.isRename() && q.End.Number == r.End.Number })
	})
	for i, q := range d.Doubts {
		if start := d.findStartBefore(i); q.isRename() && q.divides() && start.Number < q.End.Number {
			start.Since = max(start.Since, since)
			d.Renames = appendLatest(d.Renames, tenure.Rename{Start: start, End: q.End, Tenant: q.Tenant, To: q.New.To, Number: q.New.Number})
		}
	}
	d.Kept = new(d.findStartBefore(len(d.Doubts)))
	if d.Kept.Number == d.now().Number {
		d.Kept = nil
	}
}

// isHeldBy reports whether what a holder has noted about an address counts for a tenant.
func (b *Book) isHeldBy(tenant, holder, address string) bool {
	if holder == b.holderOf(tenant) {
		return true
	}
	domain := b.domainDeed(policy.DomainOf(address)) // it may have had no tenant then
	return domain != nil && slices.ContainsFunc(domain.broughtAlong(), func(n formerName) bool { return n.Holder == holder })
}

// findMailbox returns the listed mailbox of the person who had an address under a number, or "" if she has none.
func (b *Book) findMailbox(tenant string, n newName) string {
	for range tenure.MaxRenames {
		d, parsed := b.mailboxDeed(n.To), parseMailbox(n.To)
		mailbox, isListed := b.lists.MailboxOf(tenant, parsed)
		switch i := slices.IndexFunc(d.Renames, func(r tenure.Rename) bool { return r.Start.Number <= n.Number && n.Number < r.End.Number }); {
		case i >= 0:
			n = newName{d.Renames[i].To, d.Renames[i].Number}
		case n.Number < d.findStart().Number || !isListed:
			return ""
		case mailbox == parsed:
			return n.To
		case d.Renamed == nil:
			return ""
		default:
			n = *d.Renamed
		}
	}
	return ""
}

func parseMailbox(address string) policy.Mailbox {
	m, _ := policy.ParseMailbox(address) // checked when it was listed
	return m
}

// findAsked returns the mailbox about whose holder the doubt with an index asks, or "" if there is nothing to ask.
func (b *Book) findAsked(tenant, address string, d *deed, i int) string {
	switch q := d.Doubts[i]; {
	case q.Vacant, d.hasRival(i), !b.isHeldBy(tenant, q.Holder, address), q.hasEnd() && d.findStartBefore(i).Number >= q.End.Number:
		return ""
	case !q.isRename():
		return b.findMailbox(tenant, newName{address, q.End.Number})
	case !q.hasEnd() && b.findMailbox(tenant, q.New) == address: // she has taken her old name again
		return ""
	default:
		return b.findMailbox(tenant, q.New)
	}
}

func (q doubt) id(address string) string { return fmt.Sprint(q.At, ":", address) }

// ListQuestions implements tenure.Questions.
func (p People) ListQuestions(answered bool) (all []tenure.Question) {
	in, since := p.inForce.Load(), horizon(p.now())
	if in == nil {
		return nil
	}
	for address, d := range p.deeds.inDoubt(answered) {
		tenant := in.TenantOf(policy.DomainOf(address))
		for i, q := range d.Doubts {
			if !q.isOpen() && (!answered || q.Answered < since) || in.Route(policy.DomainOf(address)) == nil {
				continue
			}
			if mailbox := p.findAsked(tenant, address, d, i); mailbox != "" {
				all = append(all, tenure.Question{
					ID: q.id(address), Mailbox: mailbox, Earlier: address, Since: tenure.Time(q.At).UTC(), Answer: q.Answer, By: q.By, Tenant: tenant,
				})
			}
		}
	}
	slices.SortFunc(all, func(a, b tenure.Question) int {
		return cmp.Or(min(1, len(a.Answer))-min(1, len(b.Answer)), b.Since.Compare(a.Since), strings.Compare(a.ID, b.ID))
	})
	return all
}
