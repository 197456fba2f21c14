package feedback

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"sluice/config/settings"
	"sluice/filter/reports/reported"
	"sluice/fingerprint"
	"sluice/policy"
	"sluice/quarantine"
	"sluice/tracking"
)

const (
	// several is how many users of one tenant have to report the same mail: 3. Two often dislike one newsletter.
	several = 3
	// mostReports is how many of the newest reports a round reads: 20,000, in some milliseconds.
	mostReports = 20_000
)

// A Source has what users have said, and what has become of it. All fields are required.
type Source struct {
	Book     *settings.Book
	Reports  *reported.Index
	TenantOf func(domain string) (string, bool)
	GetHeld  func(ctx context.Context, mailbox, id string) (quarantine.Held, error)
	Search   func(context.Context, tracking.Query) (tracking.Result, error)
}

// An item is a request, or mail that several users have reported.
type item struct {
	time int64 // in microseconds since 1970
	wave *Wave // nil: a request
	// isOpen reports whether it still needs staff. If that cannot be found out, it does.
	isOpen func(context.Context) bool
}

// listItems returns the items since a time, by tenant. It reads only memory.
func (s Source) listItems(since time.Time) map[string][]item {
	all := map[string][]item{}
	for r := range s.Book.All(settings.Ask) {
		if tenant, ok := s.TenantOf(policy.DomainOf(r.Owner)); ok && r.Time.After(since) {
			isOpen := func(ctx context.Context) bool { return s.isAsked(ctx, r) }
			all[tenant] = append(all[tenant], item{r.Time.UnixMicro(), nil, isOpen})
		}
	}
	for mail, reports := range s.groupReports(since) {
		if len(reports) >= several {
			r := reports[several-1] // further reports bring no further notice
			isOpen := func(ctx context.Context) bool { return !s.isReviewed(mail, reports) && s.isDelivered(ctx, reports) }
			all[mail.tenant] = append(all[mail.tenant], item{r.Time.UnixMicro(), &Wave{len(reports), r.ID}, isOpen})
		}
	}
	return all
}

func (s Source) isAsked(ctx context.Context, request settings.Record) bool {
	h, err := s.GetHeld(ctx, request.Owner, request.Name)
	if err != nil {
		return !errors.Is(err, quarantine.ErrGone)
	}
	return h.State != quarantine.Released
}

// A reportedMail is a message with its copies, or else the mail of one sender, at one tenant.
type reportedMail struct {
	tenant   string
	campaign fingerprint.ID // or the id of its sketch, if it is too short to have one
	sender   string
}

// groupReports returns each user's first report of each mail as spam, the oldest first. Reports that are too few for
// their campaign are grouped by sender, as a greeting gives each copy of a short lure a campaign of its own.
func (s Source) groupReports(since time.Time) map[reportedMail][]*reported.Record {
	groups := map[reportedMail][]*reported.Record{}
	add := func(mail reportedMail, r *reported.Record) {
		isKnown := mail.campaign != 0 || mail.sender != ""
		if isKnown && !slices.ContainsFunc(groups[mail], func(earlier *reported.Record) bool { return earlier.Who == r.Who }) {
			groups[mail] = append(groups[mail], r)
		}
	}
	var all []*reported.Record
	for _, r := range slices.Backward(s.Reports.List(reported.Scope{All: true}, nil, mostReports)) {
		if r.Time.Before(since) || r.Role != reported.User || r.Ham || !s.Reports.IsIn(reported.Scope{Tenants: []string{r.Tenant}}, r) {
			continue
		}
		all = append(all, r)
		add(identifyMail(r), r)
	}
	for _, r := range all {
		if len(groups[identifyMail(r)]) < several {
			add(reportedMail{tenant: r.Tenant, sender: cmp.Or(r.Author, r.Sender)}, r)
		}
	}
	return groups
}

func identifyMail(r *reported.Record) reportedMail {
	return reportedMail{tenant: r.Tenant, campaign: cmp.Or(cmp.Or(r.Campaigns...), r.Text)}
}

// isReviewed reports whether the tenant's staff or an operator have judged the mail.
func (s Source) isReviewed(mail reportedMail, reports []*reported.Record) bool {
	records := s.Reports.OfCampaign(mail.campaign)
	for _, r := range reports {
		records = append(records, s.Reports.FindReview(r.Message))
	}
	return slices.ContainsFunc(records, func(r *reported.Record) bool {
		return r != nil && !r.Bare && r.Role != reported.User && (r.Everywhere || r.Tenant == mail.tenant)
	})
}

// isDelivered reports false if the history shows that each of the reported messages was stopped, and not released.
func (s Source) isDelivered(ctx context.Context, reports []*reported.Record) bool {
	return slices.ContainsFunc(reports, func(r *reported.Record) bool {
		if r.Message == "" {
			return true
		}
		found, _ := s.Search(ctx, tracking.Query{Owners: []string{policy.Everybody}, IDs: []string{r.Message}})
		if len(found.Mail) == 0 {
			return true
		}
		o := &found.Mail[0]
		return slices.ContainsFunc(o.To, func(to tracking.Recipient) bool {
			return !slices.Contains([]string{"held", "quarantined", "rejected"}, cmp.Or(to.Verdict, o.Verdict))
		}) || s.isReleased(ctx, o, r.Who)
	})
}

// isReleased reports whether a later attempt has delivered a quarantined message to a mailbox.
func (s Source) isReleased(ctx context.Context, held *tracking.Outcome, mailbox string) bool {
	found, _ := s.Search(ctx, tracking.Query{Owners: []string{mailbox}, From: policy.DomainOf(held.From), Since: held.Time})
	return slices.ContainsFunc(found.Mail, func(o tracking.Outcome) bool {
		return o.Verdict == "delivered" && (o.ReleaseOf == held.ID || o.Hold != "" && o.Hold == held.Hold)
	})
}
