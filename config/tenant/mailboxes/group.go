package mailboxes

import (
	"slices"
	"strings"

	"sluice/policy"
)

// groupFormat begins the stored group of an Entry. Its name follows.
const groupFormat = "1\t"

// GroupValue returns e's group as the value of a record; "" if it has none.
func (e Entry) GroupValue() string {
	if e.group == "" {
		return ""
	}
	return groupFormat + e.group
}

// WithGroupValue returns e with the group in a record's value, if e is a mailbox.
func (e Entry) WithGroupValue(value string) Entry {
	if name, is := strings.CutPrefix(value, groupFormat); is && e.listed && e.of == "" {
		e.group = name
	}
	return e
}

func (l List) hasGroup(name string) bool {
	return policy.IsGroupName(name) && (l.Groups == nil || slices.Contains(l.Groups, name))
}

// GroupsOf returns the group that each source has for a mailbox, or "". Package policy knows which counts.
func (x *Index) GroupsOf(tenant string, m policy.Mailbox) (byHand, byDirectory string) {
	if !x.Used() {
		return "", ""
	}
	var space [policy.AddressSpace]byte
	address := m.AppendAddress(space[:0])
	x.mu.RLock()
	defer x.mu.RUnlock()
	p := x.addresses[string(address)]
	if p[Hand].isIn(tenant) {
		byHand = p[Hand].group
	}
	if p[Directory].isIn(tenant) {
		byDirectory = p[Directory].group
	}
	return byHand, byDirectory
}
