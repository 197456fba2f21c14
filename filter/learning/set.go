package learning

import (
	"cmp"
	"maps"
	"slices"
)

const (
	// mostOfLabel is the number of examples that are kept of each label: the newest 4,096. As many
	// again may teach nothing, but say what somebody thinks of a sender.
	mostOfLabel = 4096
	// mostOfSender is the number of a sender's examples that are kept of each label: the newest 8.
	mostOfSender = 8
	// oneShare divides the examples of a label: one user, or one of several tenants, supplies a tenth.
	oneShare = 10
)

// An entry is a labelled example, with the number of the change that brought it.
type entry struct {
	*example
	change uint64
}

// A set has the labelled examples of all pods. Merging is a union, after which the oldest go. Examples
// in it never change: a new label comes with a new example.
type set struct {
	entries map[uint64]entry // by ID
	changes uint64           // counts the examples that were entered
	news    uint64           // adds up how much the changes matter to the model
	room    int64            // octets for each label
	octets  int64
}

// wants reports whether merge would enter x.
func (s *set) wants(x *example) bool {
	old, ok := s.entries[x.ID]
	return x.Source != unlabelled && (!ok || x.replaces(&old.head))
}

// merge enters examples, and applies the limits.
func (s *set) merge(all []*example) {
	before := s.changes
	for _, x := range all {
		if s.wants(x) {
			s.changes++
			s.news += x.weighNews()
			s.entries[x.ID] = entry{x, s.changes}
		}
	}
	if s.changes != before {
		s.trim()
	}
}

// trim applies the limits.
func (s *set) trim() {
	s.octets = 0
	kept, surplus := splitSurplus(s.list(), s.room)
	for _, x := range surplus {
		delete(s.entries, x.ID)
	}
	for _, x := range kept {
		s.octets += x.countOctets()
	}
}

// list returns all examples, in any order.
func (s *set) list() []*example {
	all := make([]*example, 0, len(s.entries))
	for _, e := range s.entries {
		all = append(all, e.example)
	}
	return all
}

// listSince returns the examples that were entered after a change.
func (s *set) listSince(change uint64) (all []*example) {
	for _, e := range s.entries {
		if e.change > change {
			all = append(all, e.example)
		}
	}
	return all
}

// listLacking returns those of another pod's heads that merge would enter and keep.
func (s *set) listLacking(heads []*example) []*example {
	heads = slices.DeleteFunc(heads, func(x *example) bool { return !s.wants(x) })
	if len(heads) == 0 {
		return nil
	}
	trial := set{entries: maps.Clone(s.entries), room: s.room}
	trial.merge(heads)
	return slices.DeleteFunc(heads, func(x *example) bool { return trial.entries[x.ID].example != x })
}

// Shelves, for the limits.
const (
	goodShelf = iota
	spamShelf
	opinionShelf // examples that have no features
	// Filed examples that were taken out. All must fit, or other pods would keep some.
	unfiledGoodShelf
	unfiledSpamShelf
	shelves
)

func (x *example) chooseShelf() int {
	switch {
	case x.isFiled() && x.Undone:
		return unfiledGoodShelf + btoi(x.Spam)
	case x.sizes == [groups]uint16{}:
		return opinionShelf
	case x.Spam:
		return spamShelf
	}
	return goodShelf
}

// sortNewestFirst sorts examples by the time of their label, or of their arrival if they are filed.
func sortNewestFirst(all []*example) {
	slices.SortFunc(all, func(a, b *example) int { return cmp.Or(cmp.Compare(b.dated(), a.dated()), cmp.Compare(a.ID, b.ID)) })
}

// A quota counts the examples of senders, users or tenants.
type quota map[quotaKey]int

type quotaKey struct {
	shelf int
	name  uint64
}

// splitSurplus returns the examples that are within the limits, and the others. room is the memory
// for each label. No user or tenant can push out what others have reported.
func splitSurplus(all []*example, room int64) (kept, surplus []*example) {
	sortNewestFirst(all)
	// What people said of a sender outlasts his further mail.
	slices.SortStableFunc(all, func(a, b *example) int { return cmp.Compare(btoi(b.isReported()), btoi(a.isReported())) })
	senders := quota{}
	all = slices.DeleteFunc(all, func(x *example) bool {
		key := quotaKey{x.chooseShelf(), x.Sender}
		senders[key]++
		if senders[key] > mostOfSender {
			surplus = append(surplus, x)
		}
		return senders[key] > mostOfSender
	})
	sortNewestFirst(all)
	s := newShelving(room)
	if hasSeveralTenants(all) {
		// What tenants have taught keeps half of the room, however much mail passes, and gets what that leaves.
		taught := listTaught(all)
		s.takeTaught(taught, room/2)
		s.takeShared(all, true)
		s.takeTaught(taught, 0)
	} else {
		s.takeShared(all, false)
	}
	for _, x := range all {
		if s.taken[x] {
			kept = append(kept, x)
		} else {
			surplus = append(surplus, x)
		}
	}
	return kept, surplus
}

// A shelving has the examples that fit.
type shelving struct {
	taken map[*example]bool
	left  [shelves]int64 // octets
}

func newShelving(room int64) *shelving {
	return &shelving{map[*example]bool{}, [shelves]int64{room, room, room / 8, room / 8, room / 8}}
}

// take takes an example if that leaves so many octets of its shelf, and reports whether it is taken.
func (s *shelving) take(x *example, spare int64) bool {
	if left := &s.left[x.chooseShelf()]; !s.taken[x] && *left-x.countOctets() >= spare {
		*left -= x.countOctets()
		s.taken[x] = true
	}
	return s.taken[x]
}

// takeShared takes the first examples that are within the shares of their users and, if there are several, tenants.
func (s *shelving) takeShared(all []*example, several bool) {
	users, tenants := quota{}, quota{}
	var count [shelves]int
	for _, x := range all {
		shelf := x.chooseShelf()
		user, tenant := quotaKey{shelf, x.Reporter}, quotaKey{shelf, x.Tenant}
		// A tenant must be able to take out all that it has taught, or other pods would keep some.
		hasShare := several && shelf < unfiledGoodShelf
		if count[shelf] == mostOfLabel ||
			x.Source == byUser && (users[user] == mostOfLabel/oneShare || hasShare && tenants[tenant] == mostOfLabel/oneShare) || !s.take(x, 0) {
			continue
		}
		if x.Source == byUser {
			users[user]++
			tenants[tenant]++
		}
		count[shelf]++
	}
}

func (s *shelving) takeTaught(taught []*example, spare int64) {
	for _, x := range taught {
		s.take(x, spare)
	}
}

// listTaught returns the examples that tenants' people have labelled: the first of each tenant, then the second of
// each, and so on. So those who have most lose theirs first.
func listTaught(all []*example) []*example {
	var byRank [][]*example
	users, tenants := quota{}, quota{}
	for _, x := range all {
		shelf := x.chooseShelf()
		user, tenant := quotaKey{shelf, x.Reporter}, quotaKey{shelf, x.Tenant}
		rank := tenants[tenant]
		if x.Source != byUser || shelf > spamShelf || rank == mostOfLabel || users[user] == mostOfLabel/oneShare {
			continue
		}
		if rank == len(byRank) {
			byRank = append(byRank, nil)
		}
		byRank[rank] = append(byRank[rank], x)
		users[user]++
		tenants[tenant]++
	}
	return slices.Concat(byRank...)
}

func hasSeveralTenants(all []*example) bool {
	first := uint64(0)
	return slices.ContainsFunc(all, func(x *example) bool {
		first = cmp.Or(first, x.Tenant)
		return x.Tenant != 0 && x.Tenant != first
	})
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}
