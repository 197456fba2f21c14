package tenants

import (
	"cmp"
	"context"
	"slices"

	"sluice/config/tenant/mailboxes"
	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/policy/mailaddr"
	"sluice/tracking"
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
func (c *Pages) saveEdited(q *web.Call, list mailboxes.List, edited mailboxes.Mailbox) (done web.Note, unseen *web.Losses, err error) {
	var plan *mailboxes.Plan
	if old, address := edited.Address, mailaddr.Fold(q.Form("new_address")); address == "" || address == old {
		plan, err = list.Edit([]mailboxes.Mailbox{edited}, nil)
		done = web.Note{Head: "Saved", Text: web.Plain(old)}
	} else {
		plan, err = c.planRename(q, list, edited, address)
		done = web.Note{Head: "Renamed to " + web.Plain(address), Text: web.Plain(old) + " stays as an additional address."}
		if aliases := c.nameAliases(q.Who, old); aliases != "" {
			done.Text += " Keep it on your mail server as long as these aliases lead to it: " + aliases + "."
		}
	}
	if err != nil {
		return done, nil, failureOfPlan(err)
	}
	losses := c.findLosses(q, plan)
	if seen := losses.Seen(); seen != "" && seen != q.Form("seen") {
		return done, &losses, nil
	}
	if _, err := c.gate.ApplyPlan(q, plan, true); err != nil {
		return done, nil, err
	}
	c.held.KeepBelongings(q, losses)
	return done, nil, nil
}

var errSomebodys = web.Conflict("new_address", "This address is in use, or was somebody else’s. To merge two mailboxes, edit the one that stays, and add the other’s address.")

// planRename returns the plan that gives a mailbox another address.
func (c *Pages) planRename(q *web.Call, list mailboxes.List, m mailboxes.Mailbox, address string) (*mailboxes.Plan, error) {
	if err := list.Check(mailboxes.Mailbox{Address: address}); err != nil {
		return nil, web.BadInput("new_address", err.Error())
	}
	old, holder := m.Address, c.setup.RecordOwner(address)
	if holder != old && (holder != address || list.Has(address)) {
		return nil, errSomebodys
	}
	if saved, _ := findEdited(list, old); saved != nil && saved.Group == "" { // a group's members may name only the old address
		for _, level := range c.setup.Levels(old) {
			if _, name, isGroup := policy.ParseGroupOwner(level); isGroup {
				m.Group = cmp.Or(m.Group, name)
			}
		}
	}
	m.Address = address
	plan, err := list.Rename(old, m)
	if err != nil {
		return nil, err
	}
	if _, isRename := c.gate.Foresee(plan)(old); !isRename { // only then do her lists go along
		return nil, errSomebodys
	}
	if err := c.gate.CheckExists(q, "new_address", address, true); err != nil {
		return nil, err
	}
	if holder != old && mailaddr.Fold(q.Form("seen_address")) != address && c.mayHaveHadMail(q.Context(), address) {
		return nil, errHasHadMail
	}
	return plan, nil
}

// errHasHadMail is a question: nobody has to be listed, so only the admin can tell a colleague's address from one that
// was made for the rename some days ago.
var errHasHadMail = web.Conflict("new_address", "This address seems to get mail already. If it is a colleague’s, both would share their mail and roles, and renaming back would not part them. Confirm only if it is the same person’s.")

// mayHaveHadMail reports whether the history or the vault has mail for an address, or cannot tell.
func (c *Pages) mayHaveHadMail(ctx context.Context, address string) bool {
	found, err := c.mail.Search(ctx, tracking.Query{Owners: []string{address}, Limit: 1})
	if err != nil || len(found.Mail) > 0 {
		return true
	}
	belongings, err := c.held.FindBelongings(ctx, []string{address})
	return err != nil || len(belongings) > 0
}

// AsksAboutAddress reports whether saving the form again confirms its new address.
func (p *mailboxPage) AsksAboutAddress() bool { return p.Wrong == errHasHadMail }

// nameAliases names those that lead to an address, as far as p may see them.
func (c *Pages) nameAliases(p *web.Person, address string) string {
	in := c.backend.Adviser().Policy
	aliases := slices.DeleteFunc(c.setup.Resolver.AliasesThrough(address), func(a string) bool {
		m, _ := policy.ParseMailbox(a) // it is canonical
		_, isAlias := in.Alias(m)      // and no additional or joined address
		return !isAlias || c.rights.Over(p, a) == web.Nobody
	})
	return web.NameFirst(aliases)
}

// A removalPage asks before a mailbox is removed.
type removalPage struct {
	*mailboxes.Mailbox
	Owner   string
	Aliases string // that lead to it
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
	return &removalPage{
		Mailbox: mailbox, Owner: owner, Losses: c.findLosses(q, plan),
		Aliases: c.nameAliases(q.Who, address), MayPass: c.held.MailFor(q.Who).Administers(address),
	}, nil
}
