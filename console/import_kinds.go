package console

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"sluice/internal/parse/addrlist"
	"sluice/internal/parse/textfile"
	"sluice/internal/tenant/mailboxes"
	"sluice/policy"
	"sluice/settings"
)

// maxUndone is the number of imported senders for which the page offers Undo, whose form has them all: 5,000.
const maxUndone = 5000

// importSenders adds senders to one of an owner's lists.
func (c *Console) importSenders(q *call, owner string) (any, error) {
	if !c.maySet(q.who, owner, settings.Allow) {
		return nil, errForbidden
	}
	text, err := q.readJoined("entries")
	kind := q.form("to")
	if err != nil {
		return nil, err
	} else if kind != settings.Allow && kind != settings.Block {
		return nil, badInput("", brokenForm)
	}
	plan := func(found *addrlist.Result, page *importPage) (func() (any, error), error) {
		listed, in := map[string]bool{}, listRequest{}
		for _, name := range c.names(owner, kind) {
			listed[name] = true
		}
		for _, entry := range found.Texts() {
			if listed[entry] {
				page.Known++
			} else if page.New = append(page.New, addrlist.Entry{Text: entry}); kind == settings.Allow {
				in.Add.Allow = append(in.Add.Allow, entry)
			} else {
				in.Add.Block = append(in.Add.Block, entry)
			}
		}
		return func() (any, error) {
			if err := c.save(q, listChanges(owner, in.Add, in.Remove)); err != nil {
				return nil, err
			}
			next := c.listsOf(q.who, owner)
			if next.Saved = c.saved(q, noteOfLists(owner, in.Add, in.Remove)); len(page.New) > maxUndone {
				next.Saved.Undo = nil
			}
			return next, nil
		}, c.checkRoom(owner, &in)
	}
	o := addrlist.Options{For: addrlist.Senders, List: kind}
	// One sender, typed as the list will have it, leaves nothing to guess, and the next page has Undo.
	if one := strings.TrimSpace(text); len(one) <= mailboxes.MaxAddress && !q.PostForm.Has("seen") {
		if found, _, err := admitText(one, o); err == nil && len(found.Counts) == 0 && len(found.Taken) == 1 && strings.EqualFold(found.Taken[0].Text, one) {
			q.PostForm.Set("do", "confirm")
			q.PostForm.Set("seen", (&importPage{Kind: kind, New: found.Taken}).hash())
		}
	}
	return c.runImport(q, text, &importPage{Kind: kind}, o, plan)
}

func optionsFor(list mailboxes.List) addrlist.Options {
	return addrlist.Options{For: addrlist.Mailboxes, Owns: byDomain(list.Owns)}
}

// byDomain returns a function that answers for an address as f does for its domain, and asks f once for each.
func byDomain(f func(domain string) bool) func(address string) bool {
	answers := map[string]bool{}
	return func(address string) bool {
		domain := policy.DomainOf(address)
		answer, asked := answers[domain]
		if !asked {
			answer = f(domain)
			answers[domain] = answer
		}
		return answer
	}
}

// importMailboxes adds mailboxes and further addresses to a list.
func (c *Console) importMailboxes(q *call, list mailboxes.List, owner string) (any, error) {
	text, err := q.readJoined("pasted")
	if err != nil {
		return nil, err
	}
	return c.runImport(q, text, &importPage{Kind: settings.Mailboxes}, optionsFor(list), func(found *addrlist.Result, page *importPage) (func() (any, error), error) {
		plan, err := list.Edit(findMailboxes(found, list, page), nil)
		return func() (any, error) {
			done, err := c.applyPlan(q, plan, false)
			if err != nil {
				return nil, err
			}
			next, err := c.pageOfMailboxes(q, list, owner)
			if err != nil {
				return nil, err
			}
			next.Saved, next.Remarks = c.saved(q, note{Head: fmt.Sprintf("%d added", done.Added)}), groupRemarks(found)
			return next, nil
		}, failureOfPlan(err)
	})
}

// findMailboxes returns the mailboxes that are new or get further addresses. An import only adds: an address that is
// listed keeps its place, and a mailbox its role and its members.
func findMailboxes(found *addrlist.Result, list mailboxes.List, page *importPage) (add []mailboxes.Mailbox) {
	owns, places, twice := byDomain(list.Owns), map[string]string{}, map[string]bool{}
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

// importAliases replaces the aliases that people have made for an owner by those of the field, or adds those of a file.
func (c *Console) importAliases(q *call, owner string) (any, error) {
	if !c.maySet(q.who, owner, settings.Alias) {
		return nil, errForbidden
	}
	text, file, err := q.readImport("aliases")
	if err != nil {
		return nil, err
	}
	preview := &importPage{Kind: settings.Alias, Adds: q.form("adds") != "" || file != "" && !q.PostForm.Has("seen")}
	if file != "" {
		text = file
	}
	o := c.optionsForAliases(owner)
	return c.runImport(q, text, preview, o, func(found *addrlist.Result, page *importPage) (func() (any, error), error) {
		save, err := c.planAliases(q, owner, o, found, page)
		return func() (any, error) {
			if err := save(); err != nil {
				return nil, err
			}
			next := c.settingsOf(q.who, owner)
			next.Saved = c.saved(q, note{Head: "Saved"})
			return next, nil
		}, err
	})
}

// optionsForAliases returns how to read an owner's aliases. Names without a domain get the first that it has.
func (c *Console) optionsForAliases(owner string) addrlist.Options {
	o := addrlist.Options{For: addrlist.Aliases, Domain: owner}
	o.Owns = byDomain(func(domain string) bool { return slices.Contains(c.levels("postmaster@"+domain), owner) })
	if name, is := strings.CutPrefix(owner, policy.TenantOwner); is {
		o.Domain = cmp.Or(c.tenant(name).Domains...)
	}
	return o
}

// planAliases is the planner of aliases.
func (c *Console) planAliases(q *call, owner string, o addrlist.Options, found *addrlist.Result, page *importPage) (save func() error, _ error) {
	if c.siftAliases(found, o.Owns); found.Completed {
		page.Domain = o.Domain
	}
	before, after := c.Changed(owner).Aliases, map[string]string{}
	for _, e := range found.Taken {
		if after[e.Text] != "" {
			continue
		}
		if after[e.Text] = e.Of; before[e.Text] == e.Of {
			page.Known++
		} else {
			page.New = append(page.New, e)
		}
	}
	for _, alias := range slices.Sorted(maps.Keys(before)) {
		if after[alias] == "" && page.Adds {
			after[alias] = before[alias]
		} else if after[alias] != before[alias] {
			page.Removed = append(page.Removed, addrlist.Entry{Text: alias, Of: before[alias]})
		}
	}
	if len(after) > max(maxEntries, len(before)) {
		return nil, errManyAliases
	}
	return func() error {
		value, _ := json.Marshal(after) // texts always can be
		return c.patch(q, owner, map[string]json.RawMessage{"aliases": value})
	}, checkChains(after)
}

// addedAliases is the result of a program's import of aliases.
type addedAliases struct {
	Added   map[string]string `json:"added"`
	Known   int               `json:"known"`
	Domain  string            `json:"domain,omitempty"` // that names without one have got
	LeftOut []remark          `json:"left_out"`
	Doubts  []remark          `json:"doubts,omitempty"`
	More    int               `json:"more_left_out,omitempty"`
}

// addAliases adds the aliases in a file that a program sends as it is.
func (c *Console) addAliases(q *call) (any, error) {
	owner, err := c.ownerOf(q)
	if err != nil {
		return nil, err
	}
	if !c.maySet(q.who, owner, settings.Alias) {
		return nil, errForbidden
	}
	body, err := io.ReadAll(q.Body)
	if err != nil {
		return nil, bodyError(err, "The request has not arrived whole.")
	}
	text, err := textfile.Decode(body)
	if wrong, is := errors.AsType[*textfile.EncodingError](err); is && wrong.Kind != "" {
		return nil, errNotText
	}
	o, page := c.optionsForAliases(owner), &importPage{Adds: true}
	found, _, err := admitText(text, o)
	if err != nil {
		return nil, err
	} else if found.Unsure {
		return nil, badInput("aliases", unclearColumns)
	}
	save, err := c.planAliases(q, owner, o, found, page)
	if err != nil {
		return nil, err
	}
	done := addedAliases{Added: map[string]string{}, Known: page.Known, Domain: page.Domain, LeftOut: []remark{}, More: found.More}
	for _, e := range page.New {
		done.Added[e.Text] = e.Of
	}
	for _, n := range found.LeftOut {
		done.LeftOut = append(done.LeftOut, newRemark(n))
	}
	for _, n := range found.Doubts {
		done.Doubts = append(done.Doubts, newRemark(n))
	}
	return done, save()
}

// routed returns a function that reports whether a route takes mail for an address.
func (c *Console) routed() func(address string) bool {
	return byDomain(func(domain string) bool { _, is := c.Site.TenantOf(domain); return is })
}

// siftAliases leaves out the aliases that an owner cannot have.
func (c *Console) siftAliases(found *addrlist.Result, owns func(address string) bool) {
	routed, first, twice := c.routed(), map[string]string{}, map[string]bool{}
	for _, e := range found.Taken {
		if !owns(e.Text) {
			continue
		}
		if of, seen := first[e.Text]; !seen {
			first[e.Text] = e.Of
		} else if of != e.Of {
			twice[e.Text] = true
		}
	}
	isEndless := func(at string) bool {
		for n := 0; at != "" && !twice[at]; n++ {
			if at = first[at]; n > 2*maxChain { // checkChains speaks of chains that are only too long
				return true
			}
		}
		return false
	}
	found.Sift(func(e addrlist.Entry) (string, addrlist.Cause) {
		switch {
		case !owns(e.Text):
			return e.Text, addrlist.Foreign
		case !routed(e.Of):
			return e.Of, addrlist.Unrouted
		case isEndless(e.Text):
			return e.Text + " → " + e.Of, addrlist.Circle
		case twice[e.Text]:
			return e.Text + " → " + e.Of, addrlist.Twice
		}
		return "", ""
	})
}
