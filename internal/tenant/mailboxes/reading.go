package mailboxes

import (
	"slices"
	"strings"
)

// Follow returns the Plan after which the directory's entries are those of a reading. Entries by hand
// stay. The error is an *Invalid.
//
// If the reading drops too many, or has no mailbox at all, the Plan has TooMany. Unless force is set, it
// then removes no address and gives no right, but still adds addresses and withdraws rights.
func (l List) Follow(reading []Mailbox, force bool) (*Plan, error) {
	wanted, err := l.entries(reading)
	if err != nil {
		return nil, err
	}
	x, d := l.Index, l.draft()
	x.mu.RLock()
	defer x.mu.RUnlock()
	var missing []string
	var addresses, mailboxes, dropped, droppedMailboxes, unchanged int
	l.each("", func(address string) bool {
		old := x.addresses[address][Directory]
		if !old.isIn(l.Tenant) || !l.owns(address) {
			return true
		}
		addresses++
		if old.of == "" {
			mailboxes++
		}
		if e := wanted[address]; e == old {
			unchanged++
		} else if !e.listed {
			missing = append(missing, address)
			if old.of == "" {
				droppedMailboxes++
			}
			if old.of == "" || wanted[old.of].listed {
				dropped++
			}
		}
		return true
	})
	tooMany := len(wanted) == 0 || isTooMany(droppedMailboxes, mailboxes) || isTooMany(dropped, addresses)
	doubted := tooMany && !force
	if unchanged == len(wanted) && len(missing) == 0 { // as after most readings
		return &Plan{Tenant: l.Tenant, TooMany: tooMany}, nil
	}
	d.pairs = make(map[string]pair, len(wanted)-unchanged+len(missing))
	for address, e := range wanted {
		if doubted {
			e = withoutGain(e, x.addresses[address][Directory])
		}
		d.set(address, Directory, e)
	}
	for _, address := range missing {
		var e Entry
		if old := x.addresses[address][Directory]; doubted {
			e = Entry{listed: true, tenant: l.Tenant, group: old.group}
			if !wanted[old.of].listed { // else its mailbox is known to have lost it
				e.of = old.of
			}
		}
		d.set(address, Directory, e)
	}
	p, err := d.plan()
	if err != nil {
		return nil, err
	}
	p.Dropped, p.TooMany = dropped, tooMany
	return p, nil
}

// withoutGain returns e without the rights that old does not give.
func withoutGain(e, old Entry) Entry {
	if !old.isIn(e.tenant) {
		old = Entry{of: e.of}
	}
	if e.of != old.of { // the entry that shares it may be among the missing
		e.of = ""
	}
	before := old.memberList()
	e.members = strings.Join(slices.DeleteFunc(e.memberList(), func(m string) bool { return !slices.Contains(before, m) }), "\t")
	e.role = LowerRole(e.role, old.role)
	if old.listed && e.of == "" { // such a reading changes no membership
		e.group = old.group
	}
	return e
}
