package heldmail

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"

	"sluice/config/settings"
	"sluice/console/internal/web"
	"sluice/filter/reports/reported"
	"sluice/policy"
	"sluice/policy/tenure"
	"sluice/quarantine/vault"
	"sluice/quarantine/vault/vaultaccess"
	"sluice/tracking"
)

// A namedTenant is the tenant that a request for an erasure means.
type namedTenant struct {
	name   string // as in the request
	holder tenure.Holder
	mail   *vaultaccess.Selection // nil without a vault
}

// An erasurePlan says what the erasure of a tenant would remove.
type erasurePlan struct {
	vault.Erased
	Reports int    `json:"reports"`
	Plan    string `json:"plan"` // all that, for people
	Remains string `json:"remains"`
}

var (
	errTenantsMailWaits = &web.Failure{Status: http.StatusConflict, Text: "Nothing was erased, as spooled mail is waiting for this tenant. Try again when it has been delivered, or passed on to another mailbox."}
	errHoldersUnknown   = &web.Failure{Status: http.StatusServiceUnavailable, Text: "Nothing was erased, as no store has told this pod yet who has had this name. Try again in a minute."}
)

func (c *Pages) findTenant(q *web.Call) (t namedTenant, err error) {
	which := readHolder(q)
	switch {
	case which != "" && which != PresentHolder && which != FormerHolder:
		return t, web.BadInput("holder", "This must be present or former.")
	case c.backend.Incomplete():
		return t, errHoldersUnknown
	}
	t.name = q.PathValue("name")
	if t.holder, err = tenure.ChooseHolder(t.name, which, c.backend.ListHolders(t.name)); err != nil {
		return t, web.Conflict("holder", "Nothing was erased: "+err.Error()+".")
	}
	if c.setup.HasVault() {
		t.mail = vaultaccess.SelectTenant(c.MailFor(q.Who).access().Shelves, c.setup.Tenures(), t.name, t.holder)
	}
	q.AllowTime(upkeepTime)
	if err = vaultaccess.CheckName(q.Context(), t.name, t.holder, t.mail); errors.Is(err, vaultaccess.ErrNoTenant) {
		return t, &web.Failure{Status: http.StatusNotFound, Text: "Nothing was erased: " + err.Error() + "."}
	}
	return t, vaultError(err)
}

// planTenantErasure counts what eraseTenant would remove, and refuses what that would.
func (c *Pages) planTenantErasure(q *web.Call) (any, error) {
	t, err := c.findTenant(q)
	if err != nil {
		return nil, err
	}
	plan, waiting := &erasurePlan{Reports: len(c.listReports(t.holder))}, 0
	if t.mail != nil {
		for shelf, n := range map[vault.Shelf]*int{vault.Waiting: &waiting, vault.Held: &plan.Held, vault.Copy: &plan.Copies} {
			if *n, err = t.mail.Count(q.Context(), shelf); err != nil {
				return nil, vaultError(err)
			}
		}
	}
	if waiting > 0 {
		return nil, errTenantsMailWaits
	}
	plan.Plan = fmt.Sprintf("%s\nThis erases for good: Quarantined messages: %d. Copies: %d. Reports: %d. In the history: all subjects, senders’ names, file names and details of findings.",
		t.describe(), plan.Held, plan.Copies, plan.Reports)
	plan.Remains = c.describeTenantsRemains(q.Who, t)
	return plan, nil
}

// eraseTenant removes all held mail, copies and reports of a tenant, and its subjects in the history.
func (c *Pages) eraseTenant(q *web.Call) (any, error) {
	t, err := c.findTenant(q)
	if err != nil {
		return nil, err
	}
	done, ok := c.turns.TakePlace(q, c.Erasures, web.TurnWait)
	if !ok {
		return nil, errManyErasures
	}
	defer done()
	ctx, result := context.WithoutCancel(q.Context()), &Erasure{}
	if t.mail != nil {
		if result.Erased, err = t.mail.Erase(ctx); errors.Is(err, vault.ErrMailWaits) {
			return nil, errTenantsMailWaits
		} else if err != nil {
			return nil, vaultError(err)
		}
	}
	told := policy.Everybody // another tenant may have the name now
	if t.holder.Name != "" {
		told = policy.TenantOwner + t.name
	}
	c.MailFor(q.Who).recordDeed(q, told, settings.Erase, tenure.NameOf(t.name))
	result.History, result.Silent = c.history.Erase(ctx, c.limitTenantsHistory(t), false)
	if reports := c.listReports(t.holder); c.reports.UndoReports(q, reports...) == nil {
		result.Reports = len(reports)
	} else {
		result.Silent = append(result.Silent, "The reports")
	}
	result.Removed, result.Remains = result.describeRemoved(), c.describeTenantsRemains(q.Who, t)
	if result.Silent != nil {
		result.Remains = "These did not answer, and may have more: " + strings.Join(result.Silent, ", ") + ". Erase once more later.\n" + result.Remains
	}
	return result, nil
}

// limitTenantsHistory returns a tenant's part of the history: that under its names, and what its domains came with.
func (c *Pages) limitTenantsHistory(t namedTenant) map[string]*tracking.Tenure {
	tenures := map[string]*tracking.Tenure{policy.TenantOwner + t.name: {Tenant: tenure.Join("", t.holder.Spans)}}
	if t.holder.Name == "" {
		return tenures
	}
	present, _ := c.setup.Resolver.Tenant(t.name)
	for _, domain := range present.Domains {
		if spans := c.backend.TenureOf(domain).Spans; len(spans) > len(t.holder.Spans) {
			tenures[domain] = &tracking.Tenure{Tenant: tenure.Join("", spans)}
		}
	}
	return tenures
}

// listReports returns the reports of a tenant's users and staff.
func (c *Pages) listReports(h tenure.Holder) []*reported.Record {
	desk := c.backend.ReportDesk()
	if desk == nil {
		return nil
	}
	return slices.DeleteFunc(desk.List(reported.Scope{All: true}, nil, math.MaxInt32), func(r *reported.Record) bool { return !h.Has(r.Filing()) })
}

// describe says who is meant, so that an operator notices a wrong name.
func (t namedTenant) describe() string {
	text := fmt.Sprintf("The tenant %q exists, and goes on getting mail.", t.name)
	if !t.holder.IsLast {
		text = fmt.Sprintf("This is about the tenant that had the name %q earlier.", t.name)
	} else if t.holder.Name == "" {
		text = fmt.Sprintf("No tenant has the name %q now.", t.name)
	}
	var others []string
	for _, s := range t.holder.Spans {
		if s.Name != t.name {
			others = append(others, s.Name)
		}
	}
	slices.Sort(others)
	if others != nil {
		text += " The same tenant was also called " + strings.Join(slices.Compact(others), ", ") + "."
	}
	return text
}

// describeTenantsRemains is describeRemains for a tenant whose mail has been counted or erased.
func (c *Pages) describeTenantsRemains(who *web.Person, t namedTenant) string {
	var lines []string
	if t.mail != nil {
		for why, n := range t.mail.LeftOut {
			lines = append(lines, fmt.Sprintf("Messages that stay, as they are %s: %d.", why, n))
		}
		if c.MailFor(who).lacksKey() {
			lines = append(lines, remainsWithoutKey)
		}
	}
	lines = append(lines, "Other tenants keep what they got from this tenant, sent to it or share with it, with subjects and file names.")
	lines = append(lines, c.describeRecordsExpiry(who)...)
	return strings.Join(append(lines, remainsTraining, "Settings, lists, the counts for billing and the entries under Changes stay.", remainsOutside), "\n")
}
