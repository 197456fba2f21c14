package console

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"sluice/internal/parse/banlist"
	"sluice/policy"
	"sluice/settings"
)

// An entry is one sender on a list, with who added it and when.
type entry struct {
	Entry string    `json:"entry"`
	By    string    `json:"by"` // "": the configuration file
	Time  time.Time `json:"time,omitzero"`

	Until time.Time `json:"-"` // when an entry made by "sluice list" expires
}

// Fixed reports whether an entry cannot be removed on the page.
func (e entry) Fixed() bool { return e.By == "" || !e.Until.IsZero() }

// A listPage has both lists of an owner.
type listPage struct {
	Allow []entry `json:"allow"`
	Block []entry `json:"block"`
	intake

	Banned    *bannedBoxes `json:"-"` // nil: not for this visitor
	Reported  []reportRow  `json:"-"` // senders whose mail is tagged for a mailbox
	Owner     string       `json:"-"`
	Owners    []choice     `json:"-"`
	MayChange bool         `json:"-"`
	Saved     *note        `json:"-"`
	Pasted    string       `json:"-"` // entries that were refused; Wrong says why
	Wrong     *failure     `json:"-"`
}

// A listing has entries for both lists.
type listing struct {
	Allow []string `json:"allow"`
	Block []string `json:"block"`
}

func (c *Console) ownLists(q *call) (any, error) { return c.ownPage(q, "/lists") }

func (c *Console) showLists(q *call) (any, error) {
	owner, err := c.ownerOf(q)
	if err != nil {
		return nil, err
	}
	return c.listsOf(q.who, owner), nil
}

func (c *Console) listsOf(p *person, owner string) *listPage {
	page := &listPage{Owner: owner, Owners: c.choicesWithGroups(p, owner), MayChange: c.maySet(p, owner, settings.Allow)}
	file := c.Site.File(owner)
	page.Banned = c.bannedBoxesOf(p, owner, file.Banned)
	page.Allow = c.entries(owner, settings.Allow, file.Allow)
	page.Block = c.entries(owner, settings.Block, file.Block)
	page.Reported = c.listReportedSenders(p, owner)
	if owner == policy.Everybody {
		for _, e := range c.Site.Commanded() {
			list := &page.Allow
			if e.List == settings.Block {
				list = &page.Block
			}
			*list = append(*list, entry{Entry: e.Entry, By: "sluice list", Until: e.Until})
		}
	}
	return page
}

// entries returns one list, the newest entry first and the configuration file's last.
func (c *Console) entries(owner, kind string, file []string) []entry {
	all, listed := []entry{}, map[string]bool{}
	for _, r := range c.Book.Of(owner, kind) {
		all = append(all, entry{Entry: r.Name, By: r.Who, Time: r.Time})
		listed[r.Name] = true
	}
	slices.SortStableFunc(all, func(a, b entry) int { return b.Time.Compare(a.Time) })
	for _, text := range file {
		if !listed[text] {
			listed[text] = true
			all = append(all, entry{Entry: text})
		}
	}
	return all
}

func (c *Console) changeLists(q *call) (any, error) {
	owner, err := c.ownerOf(q)
	if err != nil {
		return nil, err
	}
	if q.wantsPreview() {
		return c.importSenders(q, owner)
	}
	if q.form("banned") != "" {
		return c.changeBannedBox(q, owner)
	}
	if id := q.form("remove_reported"); id != "" {
		return c.removeReportedSender(q, owner, id)
	}
	var in listRequest
	if err := q.input(&in); err != nil {
		return nil, err
	}
	if !c.maySet(q.who, owner, settings.Allow) {
		return nil, errForbidden
	}
	read, err := in.read(q)
	if err == nil {
		err = c.checkRoom(owner, &in)
	}
	if err == nil {
		err = c.save(q, listChanges(owner, in.Add, in.Remove))
	}
	wrong, mendable := errors.AsType[*failure](err)
	if err != nil && !mendable {
		return nil, err
	}
	page := c.listsOf(q.who, owner)
	if mendable {
		page.Wrong, page.Pasted = wrong, q.PostForm.Get("entries")
		if len(read.Taken) == 0 {
			page.intake = read
		}
		return page, err
	}
	page.intake, page.Pasted = read, read.faultyText()
	page.Saved = c.saved(q, noteOfLists(owner, in.Add, in.Remove))
	return page, nil
}

// A listRequest is a request to change an owner's lists.
type listRequest struct {
	Add    listing `json:"add"`
	Remove listing `json:"remove"`
	// Paste has text, of which the entries are added even if other lines are wrong.
	Paste struct {
		Allow string `json:"allow"`
		Block string `json:"block"`
	} `json:"paste"`
}

// read puts the exact entries of the JSON or the form into Add and Remove.
func (in *listRequest) read(q *call) (r intake, err error) {
	if in.Add.Allow, err = r.readItems(settings.Allow, in.Add.Allow); err != nil {
		return r, err
	}
	if in.Add.Block, err = r.readItems(settings.Block, in.Add.Block); err != nil {
		return r, err
	}
	in.Remove = listing{spellOut(in.Remove.Allow), spellOut(in.Remove.Block)}
	if !q.json {
		switch q.form("to") {
		case settings.Allow:
			in.Paste.Allow = q.PostForm.Get("entries")
		case settings.Block:
			in.Paste.Block = q.PostForm.Get("entries")
		}
		in.Add = listing{q.PostForm["add_allow"], q.PostForm["add_block"]} // undoes a removal
		in.Remove = listing{q.PostForm["remove_allow"], q.PostForm["remove_block"]}
	}
	allow, err := r.readList(settings.Allow, in.Paste.Allow)
	if err != nil {
		return r, err
	}
	block, err := r.readList(settings.Block, in.Paste.Block)
	if err != nil {
		return r, err
	}
	in.Add = listing{append(in.Add.Allow, allow...), append(in.Add.Block, block...)}
	if fault := r.Fault(); fault != nil && len(r.Taken) == 0 {
		return r, badInput(fault.Text, fault.Reason)
	}
	return r, nil
}

// listChanges returns the changes for these entries. An entry that is added to one list is removed
// from the other, because a sender on both lists is blocked.
func listChanges(owner string, add, remove listing) []settings.Change {
	var all []settings.Change
	put := func(kind, value string, entries []string) {
		for _, e := range entries {
			all = append(all, settings.Change{Owner: owner, Kind: kind, Name: e, Value: value})
		}
	}
	put(settings.Allow, "", slices.Concat(remove.Allow, add.Block))
	put(settings.Block, "", slices.Concat(remove.Block, add.Allow))
	put(settings.Allow, "yes", add.Allow)
	put(settings.Block, "yes", add.Block)
	return all
}

// fieldOf returns the name of the input field that a change came from, such as
// "thresholds.quarantine", or the list entry itself.
func fieldOf(change settings.Change) string {
	i := slices.IndexFunc(settable, func(s setting) bool { return s.kind == change.Kind })
	switch {
	case i < 0:
		return cmp.Or(change.Name, change.Kind)
	case change.Name == "", change.Kind == banlist.Setting:
		return settable[i].name
	}
	return settable[i].name + "." + change.Name
}
