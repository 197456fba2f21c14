package web

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"sluice/config/settings"
	"sluice/internal/pace"
	"sluice/policy"
	"sluice/quarantine"
	"sluice/tracking"
	"sluice/tracking/remedy"
)

// An AfterBlock says what some blocks that were just saved do not stop, as far as the visitor may know that.
type AfterBlock struct {
	StillGets  []Gap `json:"still_gets"`
	More       int   `json:"more,omitempty"`
	Incomplete bool  `json:"incomplete,omitempty"`
	// Unproven are the entries that were taken from a message which may have forged them.
	Unproven []string `json:"unproven,omitempty"`
	// Path is that of the lists that have the first block. They take OverruleField.
	Path string `json:"-"`

	blocks []remedy.Block
}

// A Gap is a remedy.Gap for one visitor.
type Gap struct {
	remedy.Gap
	// Removable means that the visitor may remove the allow entry, and that it is not conditional, and so about other mail.
	Removable bool   `json:"removable,omitempty"`
	Name      string `json:"-"` // of the owner; "": everybody
	Main      string `json:"-"` // the main domain, if the gap is that the owner is its alias

	changes []settings.Change // that the page's button makes
}

// A MailBlock is a block that was taken from a message.
type MailBlock struct {
	Owner, Entry string
	Mail         *tracking.Outcome
}

// checkBlocks is the one way by which pages and the API learn who still gets a blocked sender's mail.
func (c *Gate) checkBlocks(q *Call, blocks []remedy.Block) *AfterBlock {
	rights := c.rights.WithMemo()
	// Whoever may change a list sees all owners below it. But an address in another tenant may lead to a mailbox.
	sees := func(owner string) bool { return !IsMailbox(owner) || rights.Over(q.Who, owner) != Nobody }
	found := c.conf.Site.Adviser().FindGaps(q.Context(), blocks, sees, c.listAliases)
	after := &AfterBlock{StillGets: []Gap{}, More: found.More, Incomplete: found.Incomplete, blocks: blocks}
	after.Path = q.KeepPlace(OwnerPath("/lists", blocks[0].Owner))
	for _, g := range found.Listed {
		one := Gap{Gap: g, Removable: g.Source == remedy.InConsole && !g.Conditional && rights.MaySet(q.Who, g.Owner, settings.Allow)}
		switch closing := found.Closings[g]; {
		case !one.Removable:
		case closing.Remove:
			one.changes = ListChanges(g.Owner, Listing{}, Listing{Allow: []string{g.Allow}})
		case rights.MaySet(q.Who, g.Owner, settings.Block):
			for _, entry := range closing.Blocks {
				one.changes = append(one.changes, settings.Change{Owner: g.Owner, Kind: settings.Block, Name: entry, Value: "yes"})
			}
		}
		if g.Owner != policy.Everybody && g.Owner != remedy.Commands {
			one.Name = c.setup.NameOwner(g.Owner)
		}
		if g.Why == remedy.ByAlias {
			one.Main = c.setup.MainDomain(g.Owner)
		}
		after.StillGets = append(after.StillGets, one)
	}
	return after
}

// listAliases returns the further addresses of a mailbox, or the aliases at a domain or a tenant.
func (c *Gate) listAliases(owner string) (all []string) {
	if IsMailbox(owner) {
		return c.conf.Site.Addresses(owner)
	}
	tenant, _ := c.setup.TenantOf(owner)
	for _, keeper := range append([]string{policy.TenantOwner + tenant}, c.setup.Tenant(tenant).Domains...) {
		all = slices.AppendSeq(all, maps.Keys(c.setup.At(keeper).Aliases))
	}
	return slices.DeleteFunc(all, func(alias string) bool { return !slices.Contains(policy.Levels(alias, tenant), owner) })
}

// CheckMailBlocks returns what blocks from messages leave, or nil if there are none.
func (c *Gate) CheckMailBlocks(q *Call, made []MailBlock) *AfterBlock {
	if len(made) == 0 {
		return nil
	}
	var blocks []remedy.Block
	var unproven []string
	places := map[[2]string]int{}
	for _, b := range made {
		i, isKnown := places[[2]string{b.Owner, b.Entry}]
		if !isKnown {
			i, blocks = len(blocks), append(blocks, remedy.Block{Owner: b.Owner, Entry: b.Entry})
			places[[2]string{b.Owner, b.Entry}] = i
		}
		blocks[i].Seen = addSeen(blocks[i].Seen, b.Mail)
		if !remedy.IsProven(b.Mail, b.Entry) {
			unproven = append(unproven, b.Entry)
		}
	}
	after := c.checkBlocks(q, blocks)
	after.Unproven = Union(unproven, nil)
	return after
}

// addSeen adds a message to those of a block, unless one like it is there.
func addSeen(all []remedy.Seen, o *tracking.Outcome) []remedy.Seen {
	if seen := remedy.SeenIn(o); !slices.Contains(all, seen) {
		return append(all, seen)
	}
	return all
}

// A HeldBlock is a block in the list of a held message's mailbox.
type HeldBlock struct {
	Held  quarantine.Held
	Entry string
}

// CheckHeldBlocks is CheckMailBlocks for held messages, which may be deleted by now. One that the history has lost
// counts as unproven.
func (c *Gate) CheckHeldBlocks(q *Call, made ...HeldBlock) *AfterBlock {
	if len(made) == 0 {
		return nil
	}
	query := tracking.Query{Since: made[0].Held.Time, Limit: len(made)}
	for _, b := range made {
		query.Owners = Union(query.Owners, append([]string{b.Held.Rcpt}, c.conf.Site.Addresses(b.Held.Rcpt)...)) // a link's holder has none of his own
		query.IDs = append(query.IDs, b.Held.Mail)
		if b.Held.Time.Before(query.Since) {
			query.Since = b.Held.Time
		}
	}
	query.Since = query.Since.Add(-time.Hour) // the history has the time at which the session began
	ctx, cancel := context.WithTimeout(q.Context(), pace.Limit(time.Second))
	defer cancel()
	found, _ := c.conf.Mail.Search(ctx, query)
	known := found.Mail
	var blocks []MailBlock
	for _, b := range made {
		var o tracking.Outcome
		if i := slices.IndexFunc(known, func(o tracking.Outcome) bool { return o.ID == b.Held.Mail }); i >= 0 {
			o = known[i]
		}
		o.From, o.Author, o.List = b.Held.Sender, b.Held.From, b.Held.MailingList // the history may have hashes
		blocks = append(blocks, MailBlock{b.Held.Rcpt, b.Entry, &o})
	}
	return c.CheckMailBlocks(q, blocks)
}

// mostSought is for how many typed entries the history is searched: 10.
const mostSought = 10

// checkTypedBlocks is checkBlocks for entries that no message has led to. It looks for their senders' latest mail.
func (c *Gate) checkTypedBlocks(q *Call, owner string, entries []string) *AfterBlock {
	ctx, cancel := context.WithTimeout(q.Context(), pace.Limit(time.Second))
	defer cancel()
	var blocks []remedy.Block
	for i, entry := range entries[:min(len(entries), remedy.MostBlocks+1)] {
		b := remedy.Block{Owner: owner, Entry: entry}
		if normal, err := policy.NormalEntry(entry); err == nil {
			b.Entry = normal
		}
		if i < mostSought {
			for _, o := range c.findLatest(ctx, q.Who, b.Entry) {
				if !o.IsHashed() && !o.IsOutgoing() {
					b.Seen = addSeen(b.Seen, &o)
				}
			}
		}
		blocks = append(blocks, b)
	}
	return c.checkBlocks(q, blocks)
}

// findLatest returns up to 20 messages of the week from the sender of an entry. A note is true without them.
func (c *Gate) findLatest(ctx context.Context, p *Person, entry string) []tracking.Outcome {
	sender, _ := remedy.Split(entry)
	found, _ := c.conf.Mail.Search(ctx, tracking.Query{Owners: c.rights.OwnersOf(p), From: sender, Since: c.setup.Now().AddDate(0, 0, -7), Limit: 20})
	return found.Mail
}

// OverruleField is the field of a form with which the button of an AfterBlock sends Question.
const OverruleField = "overrule"

// Overrule makes the blocks that a form names win over allow entries, as far as the visitor may. These are sought
// again, since a page shows only the first.
func (c *Gate) Overrule(q *Call) (*Note, error) {
	var blocks []remedy.Block
	if err := json.Unmarshal([]byte(q.PostForm.Get(OverruleField)), &blocks); err != nil || len(blocks) == 0 || len(blocks) > remedy.MostBlocks {
		return nil, BadInput("", BrokenForm)
	}
	blocked := map[string][]string{}
	for _, b := range blocks {
		if blocked[b.Owner] == nil {
			if !c.rights.MaySet(q.Who, b.Owner, settings.Block) {
				return nil, ErrForbidden
			}
			blocked[b.Owner] = c.setup.Names(b.Owner, settings.Block)
		}
		if !slices.Contains(blocked[b.Owner], b.Entry) {
			return nil, Conflict("", "This sender is no longer blocked. Nothing was changed.")
		}
	}
	var changes []settings.Change
	before, isPlanned, removed := c.checkBlocks(q, blocks), map[settings.Change]bool{}, 0
	for _, g := range before.StillGets {
		for _, change := range g.changes {
			if !isPlanned[change] { // one block can beat several entries of a list
				isPlanned[change], changes = true, append(changes, change)
			}
			if change.Kind == settings.Allow {
				removed++
			}
		}
	}
	if err := c.Save(q, changes); err != nil {
		return nil, err
	}
	n := Note{Head: "Saved", IsInChanges: len(changes) > 0}
	if before.AddsBlocks() {
		n.Text = "Wider allow entries stay, and their lists now have the block too."
	}
	if removed > 0 {
		n.Text = strings.TrimSpace(n.Text + " " + SayRemoved(removed))
	}
	n.AddBlock(c.checkBlocks(q, blocks))
	return c.Saved(q, n), nil
}

// nameBlocking names the first owners below another who still block one of these entries, as Overrule leaves them.
func (c *Gate) nameBlocking(q *Call, above string, entries []string) string {
	var names []string
	rights := c.rights.WithMemo()
	for _, owner := range c.conf.Site.Adviser().ListBlocking(q.Context(), above, entries) {
		if rights.Over(q.Who, owner) != Nobody {
			names = append(names, c.setup.NameOwner(owner))
		}
	}
	return NameFirst(names)
}

// SayRemoved says how many allow entries were removed.
func SayRemoved(n int) string {
	if n == 1 {
		return "1 allow entry is removed."
	}
	return strconv.Itoa(n) + " allow entries are removed."
}

// IsTight reports whether nobody is known to get the mail, and all lists were compared.
func (a *AfterBlock) IsTight() bool { return len(a.StillGets) == 0 && !a.Incomplete }

// Sentence says what the blocks do.
func (a *AfterBlock) Sentence() string {
	var entries []string
	for _, b := range a.blocks {
		entries = append(entries, b.Entry)
	}
	entries = Union(entries, nil)
	switch {
	case a.IsTight() && len(entries) == 1:
		return Plain(entries[0]) + " is on the block list."
	case a.IsTight():
		return strconv.Itoa(len(entries)) + " senders are on the block list."
	case len(a.blocks) > remedy.MostBlocks:
		return "These senders are blocked."
	}
	return mailFrom(entries) + " is blocked, but can still arrive."
}

// mostShown is how many gaps a page names: 10.
const mostShown = 10

// Shown returns the gaps that a page names.
func (a *AfterBlock) Shown() []Gap { return a.StillGets[:min(len(a.StillGets), mostShown)] }

// CountUnshown returns the number of the other gaps.
func (a *AfterBlock) CountUnshown() int { return len(a.StillGets) - len(a.Shown()) + a.More }

// CountRemovable returns how many gaps the button removes.
func (a *AfterBlock) CountRemovable() int {
	return len(slices.DeleteFunc(slices.Clone(a.StillGets), func(g Gap) bool { return g.changes == nil }))
}

// AddsBlocks reports whether the button adds a block to a list, as its allow entry is for other senders too.
func (a *AfterBlock) AddsBlocks() bool {
	return slices.ContainsFunc(a.StillGets, func(g Gap) bool { return g.changes != nil && g.changes[0].Kind == settings.Block })
}

// NameUnproven returns the first entries of Unproven.
func (a *AfterBlock) NameUnproven() string { return NameFirst(a.Unproven) }

// IsWide reports whether a block is for more than a mailbox, and so for postmasters.
func (a *AfterBlock) IsWide() bool {
	return slices.ContainsFunc(a.blocks, func(b remedy.Block) bool { return !IsMailbox(b.Owner) })
}

// Question returns the value of OverruleField.
func (a *AfterBlock) Question() string {
	text, _ := json.Marshal(a.blocks[:min(len(a.blocks), remedy.MostBlocks)]) // they are texts and numbers
	return string(text)
}
