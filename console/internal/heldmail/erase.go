package heldmail

import (
	"cmp"
	"context"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"sluice/console/internal/web"
	"sluice/policy/mailaddr"
	"sluice/policy/tenure"
	"sluice/quarantine/vault/vaultaccess"
	"sluice/tracking"
)

// Values of the parameter holder.
const PresentHolder, FormerHolder = "present", "former"

func readHolder(q *web.Call) string { return cmp.Or(q.Form("holder"), q.URL.Query().Get("holder")) }

// whose returns the person whose stored mail a request names, if the visitor is her admin. An alias or a further address
// stands for the mail that is filed under it, and never for that of the mailbox to which it leads.
func (c *Pages) whose(q *web.Call, holder string) (p vaultaccess.Person, err error) {
	address, err := mailaddr.Normal(q.PathValue("mailbox"))
	if mailbox := c.setup.RecordOwner(address); !slices.Contains(c.backend.Addresses(mailbox), address) {
		address = mailbox // a + form
	}
	_, ours := c.setup.TenantOf(address)
	switch {
	case err != nil || !web.IsMailbox(address) || c.rights.Over(q.Who, address) == web.Nobody && (!q.Who.All || holder != FormerHolder):
		return p, web.ErrNotFound
	case ours && c.rights.Over(q.Who, address) < web.Admin:
		return p, web.ErrForbidden
	case holder != "" && holder != PresentHolder && holder != FormerHolder:
		return p, web.BadInput("holder", "This must be present or former.")
	}
	p = vaultaccess.Person{Names: c.setup.Tenures(), Address: address, Present: holder != FormerHolder, Former: holder != PresentHolder}
	p.Strays = q.Who.All && !p.Present
	if c.setup.RecordOwner(address) == address {
		p.Addresses = c.backend.Addresses(address)
	} else if t := c.backend.TenureOf(address); t.Lent != 0 && t.To == "" {
		p.Present = true // a colleague holds the address, so its last recipient is a former holder too
	}
	return p, nil
}

// findErased is whose for an erasure. An address outside the present domains can only have former holders.
func (c *Pages) findErased(q *web.Call) (vaultaccess.Person, error) {
	p, err := c.whose(q, readHolder(q))
	if err == web.ErrNotFound && readHolder(q) == "" {
		return c.whose(q, FormerHolder)
	}
	return p, err
}

var errWhichHolder = web.Conflict("holder", "Another person has had this address before. Say whose mail you mean: holder is present or former.")

// askErasure shows what erasing does. Only admins and operators may erase.
func (c *Pages) askErasure(q *web.Call) (any, error) {
	p, err := c.findErased(q)
	if err == web.ErrNotFound {
		return c.explainNoMailbox(q.Who)
	} else if err != nil {
		return nil, err
	}
	return c.erasureOf(q, p), nil
}

func (c *Pages) erasureOf(q *web.Call, p vaultaccess.Person) *Erasure {
	_, ours := c.setup.TenantOf(p.Address)
	page := &Erasure{Mailbox: p.Address, Remains: c.describeRemains(q.Who), Former: !p.Present && ours, Lent: p.Addresses == nil, Outside: !ours}
	page.Shared = p.Present && p.Former && p.Addresses != nil && c.backend.TenureOf(p.Address).FindStart().Number > 0
	return page
}

// erase removes all held mail and all copies of a person, her reports, and her subjects in the history. On the page her address has to be typed again.
func (c *Pages) erase(q *web.Call) (any, error) {
	p, err := c.findErased(q)
	if err == web.ErrNotFound {
		return c.explainNoMailbox(q.Who)
	} else if err != nil {
		return nil, err
	}
	page := c.erasureOf(q, p)
	switch {
	case page.Shared:
		page.Wrong = errWhichHolder
	case !q.JSON && mailaddr.Fold(q.Form("address")) != page.Mailbox:
		page.Wrong = c.log.FailureOf(web.BadInput("address", "This is not the address above. Nothing was erased."))
	}
	if page.Wrong != nil {
		return page, page.Wrong
	}
	q.AllowTime(upkeepTime)
	done, ok := c.turns.TakePlace(q, c.Erasures, web.TurnWait)
	if !ok {
		return nil, errManyErasures
	}
	defer done()
	if err := c.erasePerson(q, p, page); err != nil {
		return nil, err
	}
	page.Removed = page.describeRemoved()
	if page.SignedOut {
		page.Removed += " The sessions and links of this address have ended."
	}
	switch {
	case page.HasErased(), !page.Outside, readHolder(q) != "": // scripts may repeat the erasure of a mailbox
		return page, nil
	case page.Silent != nil:
		return page, page.asFailure(http.StatusServiceUnavailable)
	}
	return page, page.asFailure(http.StatusNotFound)
}

// erasePerson erases in the vault, the history and the reports, and adds the results to page.
func (c *Pages) erasePerson(q *web.Call, p vaultaccess.Person, page *Erasure) (err error) {
	mail := c.MailFor(q.Who)
	if page.Erased, err = mail.erase(q, p); err != nil {
		return err
	}
	// The history can take minutes, so the record comes first. But an outside sender's address must not get into Changes.
	isMailbox := !page.Outside || page.HasErased()
	if isMailbox {
		mail.recordErasure(q, p)
	}
	if p.Present && !page.Outside {
		page.SignedOut = c.gate.SignOut(q, p.Address) == nil
		if !page.SignedOut {
			page.Silent = append(page.Silent, "The sessions")
			page.Remains = "The sessions and links of this mailbox could not be ended. Erase once more later.\n" + page.Remains
		}
	}
	var silent []string
	page.History, silent = c.eraseSubjects(q, p)
	if silent != nil {
		page.Silent = append(silent, page.Silent...)
		page.Remains = "Subjects or file names may remain in these pods and stores, which did not answer: " +
			strings.Join(silent, ", ") + ". Erase once more later.\n" + page.Remains
	}
	if page.Reports, err = c.eraseReports(q, p); err != nil {
		page.Silent = append(page.Silent, "The reports")
		page.Remains = "The reports of this mailbox could not be removed. Erase once more later.\n" + page.Remains
	}
	if !isMailbox && page.HasErased() {
		mail.recordErasure(q, p)
	}
	return nil
}

// eraseReports undoes a person's reports, and counts them.
func (c *Pages) eraseReports(q *web.Call, p vaultaccess.Person) (int, error) {
	hers, former := c.reports.ListOwnReports(q.Who, p.Address)
	if !p.Present {
		hers = nil
	}
	if p.Former {
		hers = slices.Concat(hers, former)
	}
	if err := c.reports.UndoReports(q, hers...); err != nil {
		return 0, err
	}
	return len(hers), nil
}

// MaxErasures is how many erasures a pod runs at once: 2, and one for a tenant. They have places of their own, as one can
// take minutes, for which no import should wait.
const MaxErasures = 2

var errManyErasures = &web.Failure{Status: http.StatusServiceUnavailable, Text: "Nothing was erased, as other mail is being erased at present. Try again in a minute."}

// passOn gives the stored mail of somebody who has left to another mailbox.
func (c *Pages) passOn(q *web.Call) (any, error) {
	in := struct {
		To string `json:"to"`
	}{q.Form("to")}
	if err := c.needVault(); err != nil {
		return nil, err
	}
	p, err := c.whose(q, readHolder(q))
	if err == nil {
		err = q.Input(&in)
	}
	if err != nil {
		return nil, err
	}
	page := c.erasureOf(q, p)
	page.To, err = c.rights.Mailbox(in.To)
	theirs, _ := c.setup.TenantOf(p.Address)
	switch tenant, ours := c.setup.TenantOf(page.To); {
	case page.Shared:
		page.Wrong = errWhichHolder
	case err != nil || !ours || !q.Who.All && tenant != theirs:
		page.Wrong = c.log.FailureOf(web.BadInput("to", "Name a mailbox of the same organisation. Nothing was passed on."))
	default:
		if err := c.gate.CheckExists(q, "to", page.To, false); err != nil {
			page.Wrong = c.log.FailureOf(err)
		}
	}
	if page.Wrong != nil {
		return page, page.Wrong
	}
	q.AllowTime(upkeepTime)
	passed, err := c.MailFor(q.Who).pass(q, p, page.To)
	if err != nil {
		return nil, err
	}
	page.Passed = &passed
	if q.JSON {
		return passed, nil
	}
	return page, nil
}

// upkeepTime is how long an answer to erasing or care may take: 6 hours.
const upkeepTime = 6 * time.Hour

// careForVault runs the upkeep of the stores, and waits for its counts.
func (c *Pages) careForVault(q *web.Call) (any, error) {
	if err := c.needVault(); err != nil {
		return nil, err
	}
	q.AllowTime(upkeepTime)
	report, err := c.MailFor(q.Who).care(q.Context())
	report.Failed = append([]string{}, report.Failed...)
	return report, err
}

// dropEntry removes an entry that is damaged in all stores, or whose key is lost.
func (c *Pages) dropEntry(q *web.Call) (any, error) {
	if err := c.needVault(); err != nil {
		return nil, err
	}
	q.AllowTime(deliveryTime)
	return struct{}{}, c.MailFor(q.Who).drop(q, q.PathValue("id"))
}

// A period is a time in which an address was somebody's, in microseconds. The history knows people only by these.
type period struct{ since, until int64 }

const noEnd = math.MaxInt64

// eraseSubjects erases a person's subjects in the history, and returns the pods and stores that may still have some.
func (c *Pages) eraseSubjects(q *web.Call, p vaultaccess.Person) (changed bool, silent []string) {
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
		changed, silent = c.history.Erase(ctx, tenures, false)
	}
	if p.Strays { // all that is not the present tenant's
		present := c.limitHistory(p.Address, []period{{0, noEnd}})
		if _, ours := c.setup.TenantOf(p.Address); !ours {
			present.Tenant = tenure.Join("", nil)
		}
		alsoChanged, alsoSilent := c.history.Erase(ctx, map[string]*tracking.Tenure{p.Address: present}, true)
		changed, silent = changed || alsoChanged, append(silent, alsoSilent...)
	}
	slices.Sort(silent)
	return changed, slices.Compact(silent)
}

// findPeriods returns when the present recipient has had each of her addresses. Nil means as long as her history shows.
func (c *Pages) findPeriods(p vaultaccess.Person) map[string][]period {
	periods, addresses := map[string][]period{}, p.Addresses
	if addresses == nil {
		addresses = []string{p.Address}
	}
	for _, address := range addresses {
		switch t := c.backend.TenureOf(address); {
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
			periods[old] = []period{{c.backend.TenureOf(old).Lent, noEnd}}
		}
		periods[old] = append(periods[old], period{r.Start.Since, r.End.Since})
	}
	return periods
}

// findFormerPeriods returns the times of those who had an address and have left.
func (c *Pages) findFormerPeriods(address string) (all []period) {
	t, since := c.backend.TenureOf(address), int64(0)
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
func (c *Pages) limitHistory(address string, periods []period) *tracking.Tenure {
	if periods == nil {
		return nil
	}
	var spans []tenure.Span
	for _, whole := range c.backend.TenureOf(address).Spans {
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
