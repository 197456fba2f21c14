package settings

import (
	"cmp"
	"maps"
	"slices"

	"sluice/internal/parse/banlist"
	"sluice/internal/tenant/factor"
	lists "sluice/internal/tenant/mailboxes"
	"sluice/internal/tenant/tenure"
)

// carriedKinds are the lists and settings that follow a mailbox to its new address. Aliases and the marks on
// held mail count for all its addresses anyway.
var carriedKinds = []string{Allow, Block, Sensitivity, Threshold, SubjectMark, Digest, Language, Key, banlist.Setting, factor.Kind}

// carrySettings returns the changes that give each mailbox which a plan renames the settings of its old address.
// They stay there too, for a pod of an older version that reads the directory and renames it back.
//
// A mailbox is renamed if it becomes a further address of one of its own further addresses, or of a new one
// without settings. One that joins another mailbox must not change that one's settings.
func (b *Book) carrySettings(plan *lists.Plan) (all []checked) {
	before := map[string]lists.State{} // of the addresses that become mailboxes
	for _, e := range plan.Effects {
		if e.After.Listed && e.After.Of == "" && (!e.Before.Listed || e.Before.Of != "") {
			before[e.Address] = e.Before
		}
	}
	for _, e := range plan.Effects {
		to := e.After.Of
		was, isNew := before[to]
		if !isNew || !e.Before.Listed || e.Before.Of != "" {
			continue
		}
		changes := map[recordKey]checked{}
		b.copySettings(changes, to, to, false)
		if was.Of == e.Address || !was.Listed && len(changes) == 0 {
			b.copySettings(changes, e.Address, to, true)
			all = slices.AppendSeq(all, maps.Values(changes))
			delete(before, to)
		}
	}
	return all
}

// copySettings adds a change for each setting of one address to those for another: with its value, or its removal.
func (b *Book) copySettings(changes map[recordKey]checked, from, to string, withValue bool) {
	records, now := recordsOf(&b.memory, from), b.now().UnixMicro()
	for _, name := range carriedKinds {
		k := kindOf(name)
		for _, r := range records.standing(from, k.number, now) {
			c := Change{Owner: to, Kind: name, Name: r.Name}
			if withValue {
				c.Value, c.Until = r.Value, r.Until
				if name == factor.Kind { // r hides it
					c.Value, _ = people{b}.Authenticator(from)
				}
			}
			changes[recordKey{to, k.number, r.Name}] = checked{Change: c, kind: k}
		}
	}
}

// findRenamed returns the new names of mailboxes by their old ones: those that become a further address of a new mailbox,
// or of one of their own. isFresh reports whether the plan adds an address to the list.
func findRenamed(plan *lists.Plan) (renamed map[string]string, isFresh func(string) bool) {
	before, sources := map[string]lists.State{}, map[string]int{}
	for _, e := range plan.Effects {
		if !e.After.Listed { // no further address leads to it
			continue
		}
		if before[e.Address] = e.Before; e.Before.Listed && e.Before.Of == "" && e.After.Of != "" {
			sources[e.After.Of]++
		}
	}
	isFresh = func(mailbox string) bool {
		was, changes := before[mailbox]
		return changes && !was.Listed
	}
	renamed = map[string]string{}
	for _, e := range plan.Effects {
		if to := e.After.Of; e.Before.Listed && e.Before.Of == "" && sources[to] == 1 && (isFresh(to) || before[to].Of == e.Address) {
			renamed[e.Address] = to
		}
	}
	return renamed, isFresh
}

// findNewName returns where the recipient of a further address went, if that became one by a rename. If an earlier
// version has made it one, its entry before that tells, for 90 days.
func (b *Book) findNewName(e lists.Effect) newName {
	wasMailbox := func(number byte) bool {
		_, before := b.single(e.Address, number)
		return len(before.value) > 0 && lists.ParseEntry(string(before.value)).IsMailbox()
	}
	switch d := b.mailboxDeed(e.Address); {
	case e.Before.Of == "":
	case d.Renamed != nil:
		return *d.Renamed
	case d.Lent == 0 && slices.ContainsFunc(entryNumbers[:], wasMailbox):
		return newName{e.Before.Of, b.mailboxDeed(e.Before.Of).now().Number}
	}
	return newName{}
}

// noteRename lets the mail under an old name stay with its mailbox. The name has just got its next holder.
func (s *clearing) noteRename(tenant, old string, n newName) {
	d := s.deeds[old]
	d.Renames = appendLatest(d.Renames, tenure.Rename{
		Start:  tenure.Start{Number: s.book.mailboxDeed(old).findStart().Number, Since: s.book.accessedSince(old)},
		End:    d.findStart(),
		Tenant: tenant, To: n.To, Number: n.Number,
	})
	if hers := cmp.Or(s.deeds[n.To], s.book.mailboxDeed(n.To)).edit(); !slices.Contains(hers.Formerly, old) {
		hers.Formerly = appendLatest(hers.Formerly, old)
		s.setDeed(n.To, hers)
	}
}

// appendLatest returns a new slice of at most tenure.MaxRenames elements, of which one is the last.
func appendLatest[T any](all []T, one T) []T {
	return append(slices.Clone(all[max(0, len(all)+1-tenure.MaxRenames):]), one)
}
