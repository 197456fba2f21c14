package mail

import (
	"maps"
	"slices"

	"sluice/config/settings"
	"sluice/console/internal/reports"
	"sluice/console/internal/web"
	"sluice/tracking"
	"sluice/tracking/remedy"
)

// Why the button of a wave does not block an address. The addresses follow.
const (
	skipsForged = "Block skips addresses that may be forged: "
	skipsShared = "Block skips addresses that many senders share: "
)

// explainSkip returns why a block entry for a row would hit the innocent, or "".
func (c *Pages) explainSkip(row *tableRow, entry string, customers map[string]reports.Customer) string {
	switch _, hasCustomer := customers[row.outcome.ID]; {
	case !remedy.IsProven(row.outcome, entry):
		return skipsForged
	case hasCustomer, c.reports.IsService(entry), c.reports.IsBrand(entry), entry == row.MailingList:
		return skipsShared
	}
	return ""
}

// A stopStep says what the buttons against a wave will do, or have done.
type stopStep struct {
	// These are about the ticked rows.
	Senders               int // that are still to be blocked
	IsReported, IsBlocked bool
	Customers             []reports.Customer // of all rows if none is ticked

	Skips []string // sentences about all rows, as the reader may tick any
}

// PlanStop returns the stopStep for the rows of a table.
func (v *view) PlanStop(rows []*tableRow) (s stopStep) {
	c, customers := v.pages, v.findCustomers(rows)
	skipped, open, lists := map[string][]string{}, map[string]bool{}, map[string][]string{}
	ticked, reported, hasTicks := 0, 0, slices.ContainsFunc(rows, (*tableRow).IsTicked)
	for _, row := range rows {
		if one, ok := customers[row.outcome.ID]; ok && row.MayJudge && row.IsTicked() == hasTicks && !slices.Contains(s.Customers, one) {
			s.Customers = append(s.Customers, one)
		}
		if row.IsTicked() && row.MayJudge {
			ticked++
			if row.Judged != nil && row.Judged.Word == "Spam" {
				reported++
			}
		}
		blocks, err := c.chooseEntries(v.Call.Who, reviewRequest{Do: settings.Block}, row)
		if err == errForgedFrom {
			skipped[skipsForged] = append(skipped[skipsForged], row.Sender())
		}
		blocks, _ = c.widenBlocks(v.Call.Who, blocks, reachTenant)
		for _, b := range blocks {
			if _, isRead := lists[b.Owner]; !isRead {
				lists[b.Owner] = c.setup.Names(b.Owner, settings.Block)
			}
			switch why := c.explainSkip(row, b.Entry, customers); {
			case slices.Contains(lists[b.Owner], b.Entry):
				s.IsBlocked = s.IsBlocked || row.IsTicked()
			case why != "":
				skipped[why] = append(skipped[why], b.Entry)
			case row.IsTicked():
				open[b.Entry] = true
			}
		}
	}
	for _, why := range [...]string{skipsShared, skipsForged} {
		if entries := slices.DeleteFunc(web.Union(skipped[why], nil), func(entry string) bool { return open[entry] }); len(entries) > 0 {
			s.Skips = append(s.Skips, why+web.Plain(web.NameFirst(entries))+".")
		}
	}
	s.Senders, s.IsBlocked, s.IsReported = len(open), s.IsBlocked && len(open) == 0, ticked > 0 && reported == ticked
	return s
}

func (v *view) findCustomers(rows []*tableRow) map[string]reports.Customer {
	var mail []*tracking.Outcome
	for _, row := range rows {
		mail = append(mail, row.outcome)
	}
	return v.pages.reports.FindCustomers(v.Call, mail...)
}

// ListCustomers is stopStep.Customers for one message.
func (v *view) ListCustomers(s *story) []reports.Customer {
	if !v.pages.isStaffFor(v.Call.Who, s.Outcome) {
		return nil
	}
	return slices.Collect(maps.Values(v.pages.reports.FindCustomers(v.Call, s.Outcome)))
}
