package settings

import (
	"maps"
	"slices"

	"sluice/internal/parse/banlist"
	lists "sluice/internal/tenant/mailboxes"
)

// carriedKinds are the lists and settings that follow a mailbox to its new address. Aliases and the marks on
// held mail count for all its addresses anyway.
var carriedKinds = []string{Allow, Block, Sensitivity, Threshold, SubjectMark, Digest, Language, Key, banlist.Setting}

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
			}
			changes[recordKey{to, k.number, r.Name}] = checked{Change: c, kind: k}
		}
	}
}
