package daemon

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"sluice/console"
	"sluice/console/backend"
	"sluice/filter/reports"
	"sluice/filter/reports/origin"
	"sluice/filter/sites"
	"sluice/fingerprint"
	"sluice/quarantine/vault"
)

// consoleReporter returns what takes the console's reports, or nil if nothing can be learned.
func (rp *reporting) consoleReporter() console.Reporter {
	if rp.campaigns == nil {
		return nil
	}
	return func(ctx context.Context, r console.Report) (console.Reported, error) {
		report := reports.Report{
			Ham: r.Ham, Undo: r.Undo, Gentle: r.Gentle, Neutral: r.Neutral, Like: r.Like, LikeCampaign: r.LikeCampaign,
			Staff: r.Staff, StaffDomain: r.StaffDomain, Everywhere: r.Everywhere, TagsCustomer: r.TagsCustomer, CustomerTenant: r.CustomerTenant,
		}
		if domain := r.StaffDomain; domain != "" { // staff need not have a mailbox
			report.User, report.Tenant = r.By, cmp.Or(rp.site.Policy().TenantOf(domain), domain)
		} else if err := rp.setReporter(&report, r.By); err != nil {
			return console.Reported{}, err
		}
		if err := rp.findReported(ctx, &report, r); err != nil {
			return console.Reported{}, err
		}
		return rp.submitReport(ctx, report)
	}
}

// findReported adds to a report the message that the console names by its id, or has as a file.
func (rp *reporting) findReported(ctx context.Context, report *reports.Report, r console.Report) error {
	switch {
	case r.ID == "" && r.Like == "":
		if _, _, err := rp.readReport(ctx, report, bytes.NewReader(r.Message)); err != nil {
			return console.ErrUnreadable
		}
		return nil
	case r.Undo && r.Gentle, r.Neutral: // its record has all that is needed
		report.ID = r.ID
		return nil
	}
	err := rp.desk.Recall(ctx, report, r.ID)
	if err == nil {
		return nil
	}
	switch found, failed := rp.readFromVault(ctx, report, r); {
	case found || failed != nil:
		return failed
	case errors.Is(err, reports.ErrSilent):
		return console.ErrPodSilent
	}
	return console.ErrTooOld
}

// vaultReach is how far the time of a stored message may be from that in the history: 1 hour.
const vaultReach = time.Hour

// readFromVault adds to a report the message that r names, if the vault has it in quarantine or as a copy.
func (rp *reporting) readFromVault(ctx context.Context, report *reports.Report, r console.Report) (found bool, _ error) {
	v := rp.site.Parts.Vault
	if v == nil || r.Arrived.IsZero() {
		return false, nil
	}
	for _, reach := range [...]time.Duration{5 * time.Second, vaultReach} { // each entry in reach costs a request
		for _, shelf := range [...]vault.Shelf{vault.Held, vault.Copy} {
			page, err := v.List(ctx, vault.Query{
				Shelf: shelf, Scope: vault.OfTenants(r.Tenant), Since: r.Arrived.Add(-reach), Until: r.Arrived.Add(reach), Limit: 1,
				Match: func(e vault.Entry) bool { return e.Card.Tracking == r.ID },
			})
			if err != nil {
				return false, err
			}
			if len(page.Entries) > 0 {
				return true, rp.readStored(ctx, report, v, page.Entries[0])
			}
		}
	}
	return false, nil
}

// consoleDesk returns what lists and undoes reports, or nil if nothing can be learned.
func (rp *reporting) consoleDesk(origins *origin.Memory) *backend.ReportDesk {
	if rp.campaigns == nil {
		return nil
	}
	return &backend.ReportDesk{
		Index: rp.pod.reports, Undo: rp.undoReports, ListForgotten: origins.ListForgotten, CheckRead: rp.checkRead,
		IsCrowded: func() bool {
			_, isRedisFull := rp.pod.ReportRoom()
			return isRedisFull || rp.pod.Fill()["report"] >= nearlyFull
		},
		Sites:       func() *sites.List { return rp.site.Config().KnownSites },
		FindOrigins: origin.NewFinder(origins).FindMany,
		// The Peer has no reports, so this is the sender's standing before them.
		IsKnown: func(domain, sender string, ago time.Duration) bool {
			known := rp.site.Config().NewKnownSenders(rp.pod.Peer)
			known.After += ago
			return known.Is(cmp.Or(rp.site.Policy().TenantOf(domain), domain), sender)
		},
		FindCopies: origins.FindCopies,
		NewTarget: func(hosts []string, hashes [][]byte) (origin.Target, error) {
			return origin.NewTarget(rp.listSeeds(), cmp.Or(rp.site.Config().KnownSites, sites.Default()), hosts, hashes)
		},
		FindOrigin: func(ctx context.Context, message, report string) (o origin.Origin, err error) {
			if o, err = origins.Find(ctx, message); len(o.Sketch) > 0 {
				return o, nil
			}
			r := reports.Report{Like: report}
			if rp.desk.Recall(ctx, &r, "") != nil {
				return o, cmp.Or(err, origin.ErrForgotten)
			}
			o.Sketch, err = r.Sketch.AppendBinary(nil)
			return o, err
		},
	}
}

// listSeeds returns the seeds that remembered and stored sketches may have.
func (rp *reporting) listSeeds() (seeds []fingerprint.Seed) {
	for _, keys := range slices.Concat(rp.pod.reportKeys(), rp.keeper.listStoredKeys()) {
		if !slices.Contains(seeds, keys.Seed) {
			seeds = append(seeds, keys.Seed)
		}
	}
	return seeds
}

func (rp *reporting) undoReports(ctx context.Context, ids ...string) error {
	result, err := rp.desk.Undo(ctx, ids...)
	if err = cmp.Or(err, rp.explainResult(result)); err == nil && result == reports.Counted {
		rp.log.Info("reports undone", "reports", ids)
	}
	return err
}
