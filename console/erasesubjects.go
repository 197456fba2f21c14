package console

import (
	"context"
	"math"
	"slices"

	"sluice/console/internal/web"
	"sluice/internal/tenant/tenure"
	"sluice/internal/vault/vaultaccess"
	"sluice/tracking"
)

// A period is a time in which an address was somebody's, in microseconds. The history knows people only by these.
type period struct{ since, until int64 }

const noEnd = math.MaxInt64

// eraseSubjects erases a person's subjects in the history, and returns the pods and stores that may still have some.
func (c *heldmailPages) eraseSubjects(q *web.Call, p vaultaccess.Person) (silent []string) {
	ctx, periods, tenures := context.WithoutCancel(q.Context()), map[string][]period{}, map[string]*tracking.Tenure{}
	if p.Present {
		periods = c.findPeriods(p)
	}
	if former := c.findFormerPeriods(p.Address); p.Former && former != nil {
		periods[p.Address] = append(periods[p.Address], former...)
	}
	for address, all := range periods {
		tenures[address] = c.limitHistory(address, all)
	}
	if len(tenures) > 0 {
		silent = c.subjects.EraseTenures(ctx, tenures, false)
	}
	if p.Strays { // all that is not the present tenant's
		present := c.limitHistory(p.Address, []period{{0, noEnd}})
		if _, ours := c.setup.TenantOf(p.Address); !ours {
			present.Tenant = tenure.Join("", nil)
		}
		silent = append(silent, c.subjects.EraseTenures(ctx, map[string]*tracking.Tenure{p.Address: present}, true)...)
	}
	slices.Sort(silent)
	return slices.Compact(silent)
}

// findPeriods returns when the present recipient has had each of her addresses. Nil means as long as her history shows.
func (c *heldmailPages) findPeriods(p vaultaccess.Person) map[string][]period {
	periods, addresses := map[string][]period{}, p.Addresses
	if addresses == nil {
		addresses = []string{p.Address}
	}
	for _, address := range addresses {
		switch t := c.site.TenureOf(address); {
		case p.Addresses == nil && t.Lent != 0:
			periods[address] = []period{{t.FindStart().Since, t.Lent}}
		case address == p.Address && t.IsWhole(), address != p.Address && (t.To != "" || t.Lent != 0):
			periods[address] = nil
		default:
			periods[address] = []period{{t.FindStart().Since, noEnd}}
		}
	}
	for old, r := range tenure.ListGivenUp(c.setup.Tenures(), tenure.ListOwn(c.setup.Tenures(), p.Address, addresses)) {
		if all, hasAgain := periods[old]; hasAgain && all == nil {
			periods[old] = []period{{c.site.TenureOf(old).Lent, noEnd}}
		}
		periods[old] = append(periods[old], period{r.Start.Since, r.End.Since})
	}
	return periods
}

// findFormerPeriods returns the times of those who had an address and have left.
func (c *heldmailPages) findFormerPeriods(address string) (all []period) {
	t, since := c.site.TenureOf(address), int64(0)
	add := func(until int64) {
		if since < until {
			all = append(all, period{since, until})
		}
	}
	for _, r := range t.Renames {
		if r.FindRecipient(c.setup.Tenures()) != "" {
			add(r.Start.Since)
			since = r.End.Since
		}
	}
	add(t.FindStart().Since)
	return all
}

// limitHistory returns the mail that came in some periods for the present tenant of an address, or nil without periods.
func (c *heldmailPages) limitHistory(address string, periods []period) *tracking.Tenure {
	if periods == nil {
		return nil
	}
	var spans []tenure.Span
	for _, whole := range c.site.TenureOf(address).Spans {
		for _, p := range periods {
			s := tenure.Span{Name: whole.Name, Since: max(whole.Since, p.since), Until: p.until}
			if whole.Until != 0 {
				s.Until = min(whole.Until, p.until)
			}
			spans = append(spans, s)
		}
	}
	return &tracking.Tenure{Tenant: tenure.Join("", spans)}
}
