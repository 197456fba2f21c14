package console

import (
	"fmt"

	"sluice/console/internal/imports"
	"sluice/console/internal/web"
	"sluice/internal/parse/addrlist"
	"sluice/internal/tenant/mailboxes"
	"sluice/policy"
	"sluice/settings"
)

func optionsFor(list mailboxes.List) addrlist.Options {
	return addrlist.Options{For: addrlist.Mailboxes, Owns: imports.ByDomain(list.Owns)}
}

// importMailboxes adds mailboxes and further addresses to a list.
func (c *tenantsPages) importMailboxes(q *web.Call, list mailboxes.List, owner string) (any, error) {
	text, err := imports.ReadJoined(q, "pasted")
	if err != nil {
		return nil, err
	}
	return imports.Run(q, text, &imports.Preview{Kind: settings.Mailboxes}, optionsFor(list), func(found *addrlist.Result, page *imports.Preview) (func() (any, error), error) {
		plan, err := list.Edit(findMailboxes(found, list, page), nil)
		return func() (any, error) {
			done, err := c.gate.ApplyPlan(q, plan, false)
			if err != nil {
				return nil, err
			}
			next, err := c.pageOfMailboxes(q, list, owner)
			if err != nil {
				return nil, err
			}
			next.Saved, next.Remarks = c.gate.Saved(q, web.Note{Head: fmt.Sprintf("%d added", done.Added)}), imports.GroupRemarks(found)
			return next, nil
		}, failureOfPlan(err)
	})
}

// findMailboxes returns the mailboxes that are new or get further addresses. An import only adds: an address that is
// listed keeps its place, and a mailbox its role and its members.
func findMailboxes(found *addrlist.Result, list mailboxes.List, page *imports.Preview) (add []mailboxes.Mailbox) {
	owns, places, twice := imports.ByDomain(list.Owns), map[string]string{}, map[string]bool{}
	for _, e := range found.Taken {
		if !owns(e.Text) {
			continue
		}
		if of, seen := places[e.Text]; seen && of != e.Of {
			twice[e.Text] = true
		}
		places[e.Text] = e.Of
	}
	index := map[string]int{} // in add
	mailboxOf := func(address string) *mailboxes.Mailbox {
		if _, is := index[address]; !is {
			m := mailboxes.Mailbox{Address: address}
			if list.Has(address) {
				listed, _ := list.Page(address, "", 1)
				if len(listed) == 0 || listed[0].Address != address || listed[0].Source != "" {
					return nil
				}
				m = listed[0]
			}
			index[address], add = len(add), append(add, m)
		}
		return &add[index[address]]
	}
	isAt := func(e addrlist.Entry) bool {
		m, _ := policy.ParseMailbox(e.Text)
		m, _ = list.Index.MailboxOf(list.Tenant, m)
		return string(m.AppendAddress(nil)) == e.Of
	}
	found.Sift(func(e addrlist.Entry) (string, addrlist.Cause) {
		_, isOpen := places[e.Text]
		switch {
		case !owns(e.Text):
			return e.Text, addrlist.Foreign
		case e.Of != "" && !owns(e.Of):
			return e.Text + " → " + e.Of, addrlist.Foreign
		case e.Of != "" && twice[e.Text]: // if one line has it as a mailbox, it is one
			return e.Text, addrlist.Twice
		case !isOpen:
			return "", ""
		case list.Has(e.Text) && e.Of != "" && !isAt(e):
			return e.Text, addrlist.Listed
		case list.Has(e.Text):
			page.Known++
		case e.Of == "":
			mailboxOf(e.Text)
			page.New = append(page.New, e)
		default:
			m := mailboxOf(e.Of)
			if m == nil {
				return e.Text, addrlist.Listed
			}
			m.Addresses, page.New = append(m.Addresses, e.Text), append(page.New, e)
		}
		delete(places, e.Text)
		return "", ""
	})
	return add
}
