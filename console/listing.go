package console

import (
	"slices"
	"strconv"

	"sluice/settings"
)

// A listing has entries for both lists.
type listing struct {
	Allow []string `json:"allow"`
	Block []string `json:"block"`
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

// noteOfLists describes a change of an owner's lists.
func noteOfLists(owner string, add, remove listing) note {
	mailFrom := func(entries []string) string {
		if len(entries) == 1 {
			return "Mail from " + plain(entries[0])
		}
		return "Mail from " + strconv.Itoa(len(entries)) + " senders"
	}
	n := note{Head: "Saved", Undo: &undoing{owner, remove, add}}
	switch {
	case len(add.Allow) > 0:
		n.Text = mailFrom(add.Allow) + " is now accepted."
	case len(add.Block) > 0:
		n.Text = mailFrom(add.Block) + " is now refused."
	case len(remove.Allow)+len(remove.Block) > 0:
		n.Text = mailFrom(append(remove.Allow, remove.Block...)) + " is now checked like all other mail."
	default:
		return note{Head: "Nothing to change", Text: "Write an address or a domain first."}
	}
	return n
}
