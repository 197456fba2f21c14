package policy

import "sync/atomic"

// LiveLists are an allow and a block list that can change while a Snapshot is in force. They
// come just before those of the global level. The zero value has no entries. Several Snapshots
// may share one.
type LiveLists struct {
	current    atomic.Pointer[lists]
	incomplete atomic.Bool
}

// liveLevel is the name of their level in findings.
const liveLevel = "run time"

// Set replaces both lists; nil is an empty one.
func (l *LiveLists) Set(allow, block *List) {
	l.current.Store(&lists{allow: allow, block: block, level: liveLevel})
}

// SetIncomplete says whether entries may be missing, because they could not be read. See Snapshot.MayAllow.
func (l *LiveLists) SetIncomplete(is bool) { l.incomplete.Store(is) }

// MayAllow reports whether an entry that the LiveLists lack could allow the sender of c.
func (s *Snapshot) MayAllow(c *Case) bool {
	if s == nil || s.live == nil || !s.live.incomplete.Load() || c.Personal.Listing != Unlisted {
		return false
	}
	levels := c.scope(s).lists
	for i, l := range levels {
		if l.live != nil {
			before, _ := listed(levels[:i], c.Origin())
			return before == Unlisted
		}
	}
	return false
}

// now returns the current lists of l.live, or l itself if l.live is nil.
func (l lists) now() lists {
	if l.live == nil {
		return l
	}
	if current := l.live.current.Load(); current != nil {
		return *current
	}
	return lists{}
}
