package settings

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sluice/config/settings"
	"sluice/config/tenant/ruleset"
	"sluice/console/internal/web"
	"sluice/filter/links/pastedlink"
	"sluice/internal/textfile"
	"sluice/policy/banlist"
	"sluice/tracking"
)

// BannedOf returns the entries that people have set for an owner.
func (c *Pages) BannedOf(owner string) (all banlist.Entries) {
	for _, kind := range banlist.RecordKinds {
		for _, name := range c.setup.Names(owner, kind) {
			if k, entry, ok := banlist.ParseRecordName(name); ok {
				*all.Of(k) = append(*all.Of(k), entry)
			}
		}
	}
	return all
}

// addBanned completes the banned entries of a page of settings, or removes them if p may not see them.
func (c *Pages) addBanned(page *SettingsPage, p *web.Person) {
	file := page.File.Banned
	page.File.Banned = (banlist.Entries{})
	if c.rights.Over(p, page.Owner) < web.Admin {
		return
	}
	set := c.BannedOf(page.Owner)
	if len(file.Words)+len(file.Links)+len(set.Words)+len(set.Links) > 0 {
		none := banlist.Entries{} // With returns lists that are not nil
		page.File.Banned, page.Set.Banned, page.Now.Banned = file.With(none), set.With(none), file.With(set)
		page.Warnings = c.doubtLinks(page.Owner, set.Links)
		for _, word := range set.Words {
			if _, doubt, _ := banlist.ReadWord(word); doubt != "" && len(page.Warnings) < maxDoubts {
				page.Warnings = append(page.Warnings, word+": "+doubt)
			}
		}
	}
}

// maxDoubts is the largest number of warnings about entries that one answer has: 20.
const maxDoubts = 20

// doubtLinks returns a warning for each host that good mail has links to: the host, ": " and a sentence.
func (c *Pages) doubtLinks(owner string, hosts []string) (all []string) {
	tenant, _ := c.setup.TenantOf(owner)
	for _, host := range hosts {
		if doubt := c.backend.DoubtLink(tenant, host); doubt != "" && len(all) < maxDoubts {
			all = append(all, host+": "+doubt)
		}
	}
	return all
}

// changeBanned is setting.changes. A list that the JSON names replaces people's entries of that kind, and null all.
func (c *Pages) changeBanned(owner string, raw json.RawMessage) ([]settings.Change, error) {
	var in map[string][]string
	if err := read(banlist.Setting, raw, &in); err != nil {
		return nil, err
	}
	wanted, before := map[string]string{}, c.BannedOf(owner)
	for i, kind := range banlist.Kinds {
		k := banlist.Kind(i)
		texts, named := in[kind.Key]
		if !named && in != nil {
			for _, entry := range *before.Of(k) {
				wanted[k.RecordName(entry)] = "yes"
			}
		}
		others := len(wanted)
		for j, text := range texts {
			entry, _, err := pastedlink.ReadEntry(k, text) // addBanned has the doubts
			if err != nil {
				return nil, web.BadInput(fmt.Sprintf("banned.%s[%d]", kind.Key, j), tracking.Sentence(err.Error()))
			}
			wanted[k.RecordName(entry)] = "yes"
			if err := admitBanned(len(wanted)-others, k); err != nil {
				return nil, err
			}
		}
		delete(in, kind.Key)
	}
	if len(in) > 0 {
		return nil, web.BadInput("banned."+slices.Min(slices.Collect(maps.Keys(in))), noSetting)
	}
	var changes []settings.Change
	for _, kind := range banlist.RecordKinds {
		own := maps.Clone(wanted)
		maps.DeleteFunc(own, func(name, _ string) bool { return banlist.KindOfRecord(name) != kind })
		changes = append(changes, c.exactly(owner, kind, own)...)
	}
	return changes, nil
}

// bannedBoxes are the two boxes on the page Lists.
type bannedBoxes struct {
	Boxes     [len(banlist.Kinds)]bannedBox
	MayChange bool
}

// A bannedBox has an owner's own entries of one kind, and what became of its form.
type bannedBox struct {
	Key   string // "words" or "links"
	All   []entry
	Typed string // refused
	Wrong *web.Failure
	// Questions are about links of Typed. Nothing is saved until all have an answer.
	Questions []linkQuestion

	Saved  *web.Note
	Doubts [][]string
	Banned []string // the first entries that the lines with links have become
}

// openEntries is the largest number of entries that a box shows before it is opened: 20.
const openEntries = 20

// IsLong reports whether the entries are folded away.
func (b bannedBox) IsLong() bool { return len(b.All) > openEntries }

// bannedBoxesOf returns the boxes of an owner, or nil if p may not see them.
func (c *Pages) bannedBoxesOf(p *web.Person, owner string, file banlist.Entries) *bannedBoxes {
	if c.rights.Over(p, owner) < web.Admin {
		return nil
	}
	b, seen := &bannedBoxes{MayChange: c.rights.MaySet(p, owner, banlist.Setting)}, map[string]bool{}
	for _, e := range append(c.entries(owner, banlist.Setting, nil), c.entries(owner, banlist.PageRecords, nil)...) {
		if k, text, ok := banlist.ParseRecordName(e.Entry); ok {
			seen[e.Entry], e.Entry = true, text
			b.Boxes[k].All = append(b.Boxes[k].All, e)
		}
	}
	for i, kind := range banlist.Kinds {
		k, box := banlist.Kind(i), &b.Boxes[i]
		box.Key = kind.Key
		slices.SortFunc(box.All, newestFirst) // links are of two kinds of record
		for _, text := range *file.Of(k) {
			if !seen[k.RecordName(text)] {
				box.All = append(box.All, entry{Entry: text})
			}
		}
	}
	return b
}

// changeBannedBox takes a form of a box. Its fields add and remove have an entry on each line.
func (c *Pages) changeBannedBox(q *web.Call, owner string) (any, error) {
	k := banlist.Word
	if q.Form("banned") == banlist.Kinds[banlist.Link].Key {
		k = banlist.Link
	}
	if !c.rights.MaySet(q.Who, owner, banlist.Setting) {
		return nil, web.ErrForbidden
	}
	form, err := c.readBannedBox(q, owner, k)
	if err == nil && !form.isOpen {
		var changes []settings.Change
		for value, entries := range map[string][]string{"yes": form.add, "": form.remove} {
			for _, entry := range entries {
				name := k.RecordName(entry)
				changes = append(changes, settings.Change{Owner: owner, Kind: banlist.KindOfRecord(name), Name: name, Value: value})
			}
		}
		err = c.gate.Save(q, changes)
	}
	wrong, mendable := errors.AsType[*web.Failure](err)
	page := c.listsOf(q.Who, owner)
	if err != nil && !mendable || page.Banned == nil {
		return nil, cmp.Or(err, error(web.ErrForbidden))
	}
	box := &page.Banned.Boxes[k]
	if mendable || form.isOpen {
		box.Wrong, box.Typed, box.Questions = wrong, q.PostForm.Get("add"), form.questions
		return page, err
	}
	box.Saved, box.Doubts = c.confirmSaved(q, owner), form.doubts
	box.Saved.UndoTime = q.UndoTime
	if k == banlist.Link {
		box.Banned = form.meant[:min(len(form.meant), openEntries)]
	}
	if len(form.questions) > 0 && len(form.meant) == 0 {
		box.Saved = &web.Note{Head: "Nothing was changed"}
	}
	return page, nil
}

// A bannedForm is what the form of a box asks for.
type bannedForm struct {
	meant       []string   // the entries of its lines
	add, remove []string   // those that make a difference
	doubts      [][]string // each a line and a sentence
	questions   []linkQuestion
	isOpen      bool // a question has no answer
}

// readBannedBox reads the form of a box.
func (c *Pages) readBannedBox(q *web.Call, owner string, k banlist.Kind) (f bannedForm, _ error) {
	before, has, seen := c.BannedOf(owner), map[string]bool{}, map[string]bool{"": true}
	for _, entry := range *before.Of(k) {
		has[entry] = true
	}
	for _, line := range textfile.Lines(q.PostForm.Get("remove")) {
		line = strings.TrimSpace(line)
		if has[line] {
			f.remove = append(f.remove, line)
		}
	}
	typed := textfile.Unify(q.PostForm.Get("add"))
	if k == banlist.Link {
		typed = pastedlink.JoinWrapped(typed)
	}
	for _, line := range textfile.Lines(typed) {
		if textfile.Clean(line) == "" {
			continue
		}
		entry, doubt, err := pastedlink.ReadEntry(k, line)
		if k == banlist.Link && err == nil {
			entry = c.chooseLink(q, owner, line, &f)
		}
		if err != nil {
			return bannedForm{}, web.BadInput(web.Plain(line), tracking.Sentence(err.Error()))
		}
		if doubt != "" && len(f.doubts) < maxDoubts {
			f.doubts = append(f.doubts, []string{web.Plain(line), doubt})
		}
		if !seen[entry] {
			f.meant, seen[entry] = append(f.meant, entry), true
			if !has[entry] {
				f.add = append(f.add, entry)
			}
		}
		if err := admitBanned(max(len(f.add), len(f.questions)), k); err != nil {
			return bannedForm{}, err
		}
	}
	return f, nil
}

// nameOfBanned returns the name of a change of the kind banned as p may see it.
func (c *Pages) nameOfBanned(p *web.Person, r settings.Record) string {
	if k, entry, ok := banlist.ParseRecordName(r.Name); ok && banlist.IsRecordKind(r.Kind) && c.rights.Over(p, r.Owner) < web.Admin {
		return k.RecordName(banlist.Tag(entry))
	}
	return r.Name
}

// Entry returns the word, link, rule, name or sender that a change is about, or "". Pages show it apart, so that it is
// not translated.
func (c change) Entry() string {
	if ruleset.IsKind(c.Kind) {
		return c.Name
	}
	if _, entry, ok := banlist.ParseRecordName(c.Name); ok && banlist.IsRecordKind(c.Kind) {
		return entry
	}
	return ""
}

// admitBanned is imports.AdmitCount for banned words or links.
func admitBanned(n int, k banlist.Kind) error {
	if kind := &banlist.Kinds[k]; n > kind.Most {
		return web.BadInput(banlist.Setting, fmt.Sprintf("One level can ban at most %d %s.", kind.Most, kind.Key))
	}
	return nil
}
