package daemon

import (
	"cmp"
	"context"
	"slices"
	"time"

	"sluice/filter/reports"
	"sluice/filter/reports/origin"
	"sluice/filter/reports/reported"
	"sluice/fingerprint"
	"sluice/quarantine"
)

// vaultReadWait is how long a message may take to be read from the vault for its sketch: 10 s.
const vaultReadWait = 10 * time.Second

// reportedCopies looks quarantined mail up in the catalogue again, as if it arrived now.
type reportedCopies struct {
	reporting *reporting
	origins   *origin.Memory
	finder    *origin.Finder
}

func newReportedCopies(rp *reporting, origins *origin.Memory) *reportedCopies {
	return &reportedCopies{rp, origins, origin.NewFinder(origins)}
}

func (c *reportedCopies) HasStaffReports(mailbox string) bool {
	return c.reporting.campaigns != nil && c.reporting.pod.reports.MayWarn(mailbox)
}

func (c *reportedCopies) FindReportedCopies(ctx context.Context, all []quarantine.QuarantinedMail, requests int) []bool {
	ids := make([]string, len(all))
	for i, one := range all {
		ids[i] = one.Mail
	}
	messages := map[string]reported.Message{}
	ids = slices.Compact(ids)
	if len(ids) == 1 {
		messages[ids[0]] = c.matchOne(ctx, all[0])
	} else {
		for id, o := range c.finder.FindMany(ctx, ids, requests) {
			messages[id], _ = c.matchOrigin(o)
		}
	}
	isCopy := make([]bool, len(all))
	for i, one := range all {
		isCopy[i] = c.reporting.pod.reports.Warns(messages[one.Mail], one.Mailbox)
	}
	return isCopy
}

// matchOne returns the matches of a message. It reads the message from the vault if no pod or store has its sketch, or if
// that matches anything: only the whole text tells a copy from mail with the same long footer.
func (c *reportedCopies) matchOne(ctx context.Context, one quarantine.QuarantinedMail) reported.Message {
	rp := c.reporting
	o, _ := c.origins.Find(ctx, one.Mail) // after an error it has no sketch
	m, ok := c.matchOrigin(o)
	if ok && len(m.Matches) == 0 || one.Entry == nil {
		return m
	}
	// The wait may be over, but the vault is what the page and the delivery wait for anyway.
	var stored reports.Report
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), vaultReadWait)
	defer cancel()
	if rp.readStored(ctx, &stored, rp.site.Parts.Vault, *one.Entry) != nil {
		return m
	}
	return c.match(stored.Sketch, cmp.Or(o.Name, o.Other, stored.Domain))
}

// matchOrigin returns the matches of a remembered message. ok is false if it has no sketch that this version reads.
func (c *reportedCopies) matchOrigin(o origin.Origin) (_ reported.Message, ok bool) {
	sketch, err := fingerprint.ParseSketch(o.Sketch)
	if err != nil {
		return reported.Message{}, false
	}
	return c.match(sketch, cmp.Or(o.Name, o.Other)), true
}

// match returns the matches of a sketch. account answers for its message, and may be "".
func (c *reportedCopies) match(sketch *fingerprint.Sketch, account string) (m reported.Message) {
	m.Matches = c.reporting.campaigns.Catalogue.Lookup(sketch, nil)
	if len(m.Matches) > 0 {
		m.Sender = reported.ChooseSender(m.Matches, account, &c.reporting.pod.reportKeys()[0].Seed)
	}
	m.Account = account
	c.reporting.pod.reports.AddLures(&m, sketch, c.reporting.campaigns.Catalogue)
	return m
}
