package policy

import (
	"fmt"
	"io"
	"slices"

	"sluice/policy/banlist"
)

// Banned returns the lists of banned words and links of all levels, the most specific first. None is empty.
// They must not be changed.
func (sc *Scope) Banned() []*banlist.List {
	if sc == nil {
		return nil
	}
	return sc.banned
}

// layBanned puts a level's lists before those of the levels above it. where is the name of the level.
func (b *builder) layBanned(sc *Scope, level *Level, where, path string) {
	for k, kind := range banlist.Kinds {
		entries := *level.Banned.Of(banlist.Kind(k))
		if len(entries) > kind.Most {
			b.fail(path+"banned."+kind.Key, fmt.Sprintf("one level can ban at most %d %s, and this would be %d", kind.Most, kind.Key, len(entries)))
		}
		if len(entries) > 0 {
			sc.banned = slices.Concat([]*banlist.List{banlist.NewList(banlist.Kind(k), where, entries)}, sc.banned)
		}
	}
}

// digestBanned adds the lists to a Scope's ID. Without any it adds nothing.
func (sc *Scope) digestBanned(h io.Writer) {
	for _, l := range sc.banned {
		fmt.Fprintf(h, " banned %s %x", l.Level, l.Sum)
	}
}
