package mailboxes

import (
	"slices"
	"strings"

	"sluice/policy/mailaddr"
)

// fewNewIDs is how many mailboxes can get new ids at once, even if the directory has no others: 2.
const fewNewIDs = 2

// Follow returns the Plan after which the directory's entries are those of a reading. Entries by hand
// stay. The error is an *Invalid.
//
// If the reading drops too many, has too many new ids, or has no mailbox at all, the Plan has TooMany. Unless force is set, it
// then removes no address and gives no right, but still adds addresses and withdraws rights.
func (l List) Follow(reading []Mailbox, force bool) (*Plan, error) {
	wanted, err := l.entries(reading)
	if err != nil {
		return nil, err
	}
	x, d := l.Index, l.draft()
	x.mu.RLock()
	defer x.mu.RUnlock()
	replaced := l.addIDs(wanted, reading)
	var missing []string
	known := map[uint64]bool{}
	var addresses, mailboxes, dropped, droppedMailboxes, unchanged, newIDs int
	l.each("", func(address string) bool {
		old := x.addresses[address][Directory]
		if !old.isIn(l.Tenant) || !l.owns(address) {
			return true
		}
		addresses++
		if old.of == "" {
			mailboxes++
		}
		if len(replaced) > 0 {
			known[old.id] = true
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
	// A colleague's id proves that an address has changed hands. Many new ones rather mean a directory that was filled anew.
	replaced = slices.DeleteFunc(replaced, func(address string) bool { return known[wanted[address].id] })
	if n := len(replaced); isTooMany(n, mailboxes) || n > fewNewIDs && n >= mailboxes-droppedMailboxes {
		newIDs, tooMany = n, true
		if !force {
			for _, address := range replaced {
				wanted[address] = wanted[address].WithID(x.addresses[address][Directory].id)
			}
		}
	}
	doubted := tooMany && !force
	if unchanged == len(wanted) && len(missing) == 0 { // as after most readings
		return &Plan{Tenant: l.Tenant, NewIDs: newIDs, TooMany: tooMany}, nil
	}
	d.pairs = make(map[string]pair, len(wanted)-unchanged+len(missing))
	staying := map[uint64]bool{} // a doubted reading leaves these ids where they are, and the forced one moves them
	for _, address := range missing {
		staying[x.addresses[address][Directory].id] = doubted
	}
	for address, e := range wanted {
		if old := x.addresses[address][Directory]; doubted && old.IsMailbox() && e.of != "" {
			staying[old.id] = true
		}
	}
	for address, e := range wanted {
		if old := x.addresses[address][Directory]; doubted {
			e = withoutGain(e, old)
			if e.id == 0 || staying[e.id] {
				e = e.WithID(old.id)
			}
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
			e = e.WithID(old.id)
		}
		d.set(address, Directory, e)
	}
	p, err := d.plan()
	if err != nil {
		return nil, err
	}
	p.Dropped, p.NewIDs, p.TooMany, p.ByDirectory, p.IDs = dropped, newIDs, tooMany, true, map[string]uint64{}
	for address, after := range d.pairs {
		if id := after[Directory].id; id != 0 && id != x.addresses[address][Directory].id && d.entry(address).IsMailbox() {
			p.IDs[address] = id
		}
	}
	return p, nil
}

// addIDs gives the wanted mailboxes their ids, and returns those that have had another. One keeps its id if the reading
// has none, or if an entry by hand makes it a further address. The caller has the lock.
func (l List) addIDs(wanted map[string]Entry, reading []Mailbox) (replaced []string) {
	for _, m := range reading {
		address, _ := mailaddr.Normal(m.Address) // entries has checked it
		p, id := l.Index.addresses[address], m.ID
		if old := p[Directory].id; id == 0 || p[Hand].isIn(l.Tenant) && p[Hand].of != "" {
			id = old
		} else if old != 0 && old != id {
			replaced = append(replaced, address)
		}
		wanted[address] = wanted[address].WithID(id)
	}
	return replaced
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
