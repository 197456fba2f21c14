package reports

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strings"

	"sluice/console/internal/web"
	"sluice/filter/reports/reported"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/policy/mailaddr"
	"sluice/tracking"
)

var ErrNoContent = &web.Failure{Status: http.StatusConflict, Text: "This attempt cannot be reported, as no incoming message was judged for good."}

// A Reporting is what all requests for a report have.
type Reporting struct {
	Mailbox string `json:"mailbox"` // in whose name an operator reports
	Undo    bool   `json:"undo"`    // it withdraws a report
	Gentle  bool   `json:"gentle"`  // as with the buttons of pages
}

// BeginReport returns the report that a request asks for, without its message, if the visitor may make it. recipient is
// one of the message's.
func (c *Pages) BeginReport(q *web.Call, in Reporting, as, recipient string) (r web.Report, err error) {
	p, mailbox, domain := q.Who, mailaddr.Fold(strings.TrimSpace(in.Mailbox)), policy.DomainOf(mailaddr.Fold(recipient))
	r = web.Report{Ham: as == "ham", Undo: in.Undo, Gentle: in.Gentle || !q.JSON}
	switch {
	case mailbox == "" && p.All:
		r.Staff = p.Name
	case mailbox == "" && r.Gentle && c.backend.ReportDesk() != nil && c.rights.Over(p, domain) >= web.Helpdesk:
		r.By, r.Staff, r.StaffDomain, r.Everywhere = p.Name, p.Name, domain, p.SeesAll()
	default:
		r.By, err = c.rights.PermitReport(p, mailbox)
	}
	if err == nil && as != "spam" && as != "ham" {
		err = errNoOpinion
	}
	return r, err
}

// MayReport reports whether pages let p report any message.
func (c *Pages) MayReport(p *web.Person) bool {
	_, err := c.rights.PermitReport(p, "")
	return c.setup.TakesReports() && (err == nil || p.Highest() >= web.Helpdesk && c.backend.ReportDesk() != nil)
}

// ReportMail reports a message of the history. "Not spam" also ends the reports that have tagged it, as far as the
// visitor may undo them.
func (c *Pages) ReportMail(q *web.Call, in Reporting, as string, o *tracking.Outcome) (ReportResult, error) {
	r, err := c.BeginReport(q, in, as, c.ChooseRecipient(o))
	if err != nil {
		return ReportResult{}, err
	}
	if !HasContent(o) {
		return ReportResult{}, ErrNoContent
	}
	var ended []*reported.Record
	r.ID = o.ID
	if c.backend.ReportDesk() != nil {
		if c.mayBeInVault(q.Who, o) {
			r.Tenant, r.Arrived = o.Tenant, o.Time
		}
		if r.Staff != "" && r.Gentle && !r.Ham && !r.Undo && c.mayTagCustomer(q, o) {
			r.CustomerTenant, r.TagsCustomer = c.setup.TenantOf(c.ChooseRecipient(o))
		}
		if r.Ham && !r.Undo {
			ended = c.prepareHam(q.Who, &r, o)
		}
	}
	done, err := c.SubmitReport(q, r)
	if errors.Is(err, ErrTooOld) && len(ended) > 0 {
		done, err = ReportResult{Reported: web.Reported{State: "none", Result: "counted"}}, nil
	}
	if err != nil {
		return done, err
	}
	if made := done.Record; made != nil && made.Ham && made.Role != reported.User {
		done.StaysTagged = slices.ContainsFunc(c.backend.ReportDesk().OfCustomer(made.Author), func(r *reported.Record) bool {
			return c.backend.ReportDesk().IsIn(ScopeOf(q.Who), r) || slices.Contains(c.ListCauses(q.Who, o), r)
		})
	}
	return done, c.UndoReports(q, ended...)
}

// ChooseRecipient returns the mailbox of a recipient who is in the message's tenant, or "".
func (c *Pages) ChooseRecipient(o *tracking.Outcome) string {
	for _, to := range o.To {
		mailbox := c.backend.Mailbox(to.Address)
		if _, ours := c.setup.TenantOf(mailbox); ours && to.Tenant == "" {
			return mailbox
		}
	}
	return ""
}

// prepareHam gives a report the campaign that has stopped its message, and returns the reports that it ends.
func (c *Pages) prepareHam(p *web.Person, r *web.Report, o *tracking.Outcome) (ended []*reported.Record) {
	desk := c.backend.ReportDesk()
	if r.Staff == "" {
		p = &web.Person{Mailbox: r.By}
	}
	for _, f := range o.Findings {
		if campaign := reported.CampaignOf(f.Rule, f.Detail); campaign != 0 {
			if f.Rule == o.Rule {
				r.LikeCampaign = campaign
			}
			continue
		}
		for _, cause := range desk.ListCauses(f.Rule, f.Detail, o.Tenant) {
			if f.Rule == reported.RuleSender {
				ended = append(ended, desk.OfAuthor(cause.Who, cause.Author)...)
				continue
			}
			if cause.TagsCustomer { // it may have no campaign, and names the customer of a forgotten message
				r.Like = cause.ID
				continue
			}
			r.LikeCampaign = cmp.Or(r.LikeCampaign, cause.Campaigns[0])
			if cause.Role == reported.User { // among staff the latest word counts anyway
				others := func(r *reported.Record) bool { return r.Ham || r.Reporter() != cause.Reporter() }
				ended = append(ended, slices.DeleteFunc(desk.OfCampaign(cause.Campaigns[0]), others)...)
			}
		}
	}
	return slices.DeleteFunc(ended, func(r *reported.Record) bool { return !c.MayUndoReport(p, r) })
}

func (c *Pages) mayBeInVault(p *web.Person, o *tracking.Outcome) bool {
	switch o.Ending() {
	case tracking.Held:
		return o.Hold == "" && c.setup.HasVault()
	case tracking.Delivered, tracking.Marked:
		return slices.ContainsFunc(o.To, func(to tracking.Recipient) bool { return c.backend.KeepsCopies(to.Address) })
	}
	return false
}

// ListCauses returns the reports on which a message's findings rest, if they are still in force. It leaves out those
// that other recipients have made only for themselves.
func (c *Pages) ListCauses(p *web.Person, o *tracking.Outcome) (all []*reported.Record) {
	desk := c.backend.ReportDesk()
	for i := 0; desk != nil && i < len(o.Findings); i++ {
		f := &o.Findings[i]
		for _, r := range desk.ListCauses(f.Rule, f.Detail, o.Tenant) {
			isPersonal := f.Rule == reported.RuleCopy || f.Rule == reported.RuleSender
			if !slices.Contains(all, r) && (!isPersonal || desk.IsIn(ScopeOf(p), r)) {
				all = append(all, r)
			}
		}
	}
	return all
}

// An Offer says which reports of a message can work.
type Offer struct{ Spam, Ham bool }

// MakeOffer returns the offer for a message that has content.
func (c *Pages) MakeOffer(q *web.Call, o *tracking.Outcome) Offer {
	desk := c.backend.ReportDesk()
	if desk == nil {
		return Offer{Spam: true, Ham: true}
	}
	old, causes := !c.mayBeInVault(q.Who, o) && len(desk.ListForgotten(q.Context(), []string{o.ID})) > 0, c.ListCauses(q.Who, o)
	decided := len(causes) > 0 && catalog.Find(o.Rule).IsIn(catalog.Fuzzy, catalog.Reports)
	return Offer{Spam: !old, Ham: (!old || decided) && (q.Who.All || !slices.ContainsFunc(causes, (*reported.Record).Rejects))}
}

// MayReportFile reports whether the visitor can report a file, which belongs to no tenant but that of his own mailbox.
func (c *Pages) MayReportFile(q *web.Call) bool {
	_, err := c.BeginReport(q, Reporting{}, "spam", q.Who.Mailbox)
	return err == nil
}

// HasContent reports whether an outcome is that of a whole incoming message which will not come again by itself.
func HasContent(o *tracking.Outcome) bool {
	return !o.IsOutgoing() && !o.Own && o.Size > 0 && (o.Ending() != tracking.Waiting || o.Verdict == "spooled") && o.Verdict != "refused_by_server" && o.Verdict != "taken"
}
