package tenants

import (
	"slices"

	"sluice/console/internal/web"
	"sluice/internal/tenant/mailboxes"
	"sluice/internal/tenant/routing"
	"sluice/policy"
)

// findLosses returns what a plan would hide: of the addresses that leave the list, or lead to another mailbox.
func (c *Pages) findLosses(q *web.Call, plan *mailboxes.Plan) web.Losses {
	var changes []web.Loss
	for _, e := range plan.Effects {
		if isJoined := e.After.Of != "" && e.After.Of != e.Before.Of; isJoined || !e.After.Listed {
			changes = append(changes, web.Loss{Address: e.Address, From: e.Before.Of, To: e.After.Of})
		}
	}
	losses := c.held.FindLosses(q, changes)
	if len(losses.All) == 0 {
		return losses
	}
	keeps := c.gate.Foresee(plan)
	for i, l := range losses.All {
		keepsMail, keepsLists := keeps(l.Address)
		if keepsMail {
			losses.All[i].Stored, losses.All[i].AtSenders = 0, 0
		}
		if keepsLists {
			losses.All[i].Entries = nil
		}
	}
	losses.All = slices.DeleteFunc(losses.All, web.Loss.IsEmpty)
	return losses
}

// A listAnswer tells a program what its request has done to a list.
type listAnswer struct {
	*web.ListChange
	Warnings []string `json:"warnings,omitempty"`
}

// applyAndWarn saves a plan that nobody was asked about.
func (c *Pages) applyAndWarn(q *web.Call, plan *mailboxes.Plan, force bool) (any, error) {
	losses := c.findLosses(q, plan)
	done, err := c.gate.ApplyPlan(q, plan, force)
	if err != nil {
		return nil, err
	}
	q.Once.Warnings = append(q.Once.Warnings, losses.Sentences()...)
	return listAnswer{done, q.Once.Warnings}, nil
}

// saveEdited saves the form of one mailbox. If that would hide something which the form has not shown, it returns that instead.
func (c *Pages) saveEdited(q *web.Call, list mailboxes.List, edited mailboxes.Mailbox) (unseen *web.Losses, _ error) {
	plan, err := list.Edit([]mailboxes.Mailbox{edited}, nil)
	if err != nil {
		return nil, failureOfPlan(err)
	}
	losses := c.findLosses(q, plan)
	if seen := losses.Seen(); seen != "" && seen != q.Form("seen") {
		return &losses, nil
	}
	if _, err := c.gate.ApplyPlan(q, plan, true); err != nil {
		return nil, err
	}
	c.held.KeepBelongings(q, losses)
	return nil, nil
}

// A removalPage asks before a mailbox is removed.
type removalPage struct {
	*mailboxes.Mailbox
	Owner   string
	Listed  bool // "recipients: listed" will reject its mail
	MayPass bool
	Losses  web.Losses
}

func (*removalPage) Template() string { return "mailbox-removal" }

// askRemoval returns the page that says what removing a mailbox does.
func (c *Pages) askRemoval(q *web.Call, list mailboxes.List, owner string) (any, error) {
	address := q.Form("ask")
	mailbox, _ := findEdited(list, address)
	if mailbox == nil {
		return web.Redirect(web.OwnerPath(web.MailboxesPath, owner)), nil
	}
	plan, err := list.Edit(nil, []string{address})
	if err != nil {
		return nil, failureOfPlan(err)
	}
	parsed, _ := policy.ParseMailbox(mailbox.Address) // it is canonical
	isRejected := c.settings.RecipientsOf(owner) == mailboxes.Listed && !routing.MayHaveMoved(c.backend.Adviser().Policy, parsed)
	return &removalPage{
		Mailbox: mailbox, Owner: owner, Losses: c.findLosses(q, plan),
		Listed: isRejected, MayPass: c.held.MailFor(q.Who).Administers(address),
	}, nil
}
