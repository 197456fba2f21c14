package mailboxes

import (
	"cmp"
	"slices"
	"strings"
)

const (
	// MaxAddresses is the largest number of addresses in a tenant's list, further ones included:
	// 250,000, or five for each of 50,000 mailboxes.
	MaxAddresses = 250_000
	// MaxFurther is the largest number of further addresses of a mailbox: 1,000. Each request of its
	// user reads them all.
	MaxFurther = 1000
	// MaxMembers is the largest number of members who get a group's digest: 100. That of a larger
	// group goes to the group's address.
	MaxMembers = 100
	// MaxAddress is the longest address, in octets (RFC 5321 section 4.5.3.1).
	MaxAddress = 320
)

// Roles of a mailbox in its tenant.
const (
	Helpdesk = "helpdesk"
	Admin    = "admin"
)

// roles are in the order of their rights.
var roles = []string{"", Helpdesk, Admin}

// LowerRole returns the role with fewer rights.
func LowerRole(a, b string) string {
	return roles[max(0, min(slices.Index(roles, a), slices.Index(roles, b)))]
}

func higherRole(a, b string) string {
	return roles[max(0, slices.Index(roles, a), slices.Index(roles, b))]
}

// A Mailbox is an element of a list, as the API has it.
type Mailbox struct {
	Address   string   `json:"address"`
	Addresses []string `json:"addresses"` // further ones
	Role      string   `json:"role"`
	Members   []string `json:"members,omitempty"` // of a group: they get its digest
	Group     string   `json:"group,omitempty"`   // whose settings it has, see policy.Group
	Source    string   `json:"source,omitempty"`  // "ldap" if the directory has it; ignored in input
	// ID stands for the directory's entry, whatever its name and addresses are; 0: unknown. Only Follow reads it.
	ID uint64 `json:"-"`
}

// A Source is who has made an entry.
type Source int

// The sources.
const (
	Hand Source = iota // the console or the API
	Directory
)

// An Entry is what one source says about an address. The zero Entry says nothing.
type Entry struct {
	listed  bool
	tenant  string
	of      string // the mailbox of a further address; "": the address is a mailbox
	role    string
	members string // with tabs between
	group   string
	id      uint64 // of a mailbox from the directory
}

// entryFormat is the first field of a stored Entry. The others are tenant, of, role and the members,
// with tabs between.
const entryFormat = "1"

// Value returns e as the value of a record; "" for the zero Entry.
func (e Entry) Value() string {
	if !e.listed {
		return ""
	}
	return entryFormat + "\t" + e.tenant + "\t" + e.of + "\t" + e.role + "\t" + e.members
}

// ParseEntry returns the Entry of a record's value, or the zero Entry if it has another format.
func ParseEntry(value string) Entry {
	f := strings.SplitN(value, "\t", 5)
	if len(f) != 5 || f[0] != entryFormat {
		return Entry{}
	}
	return Entry{true, f[1], f[2], higherRole(f[3], ""), f[4], "", 0}
}

// Retag returns e for a tenant's new name, or the zero Entry if it is not of the old one.
func (e Entry) Retag(from, to string) Entry {
	if !e.isIn(from) {
		return Entry{}
	}
	e.tenant = to
	return e
}

// WithID returns e with the id of a directory's entry, if e is a mailbox.
func (e Entry) WithID(id uint64) Entry {
	if e.IsMailbox() {
		e.id = id
	}
	return e
}

// IsMailbox reports whether e lists its address as a mailbox of its own.
func (e Entry) IsMailbox() bool { return e.listed && e.of == "" }

func (e Entry) isIn(tenant string) bool { return e.listed && e.tenant == tenant }

func (e Entry) memberList() []string {
	if e.members == "" {
		return nil
	}
	return strings.Split(e.members, "\t")
}

// A pair has the entries of an address, by Source.
type pair [2]Entry

// in returns what both sources say together in a tenant. The entry by hand decides where the address
// belongs. A mailbox has the higher role.
func (p pair) in(tenant string) Entry {
	hand, read := p[Hand], p[Directory].WithID(0)
	switch {
	case !read.isIn(tenant) && !hand.isIn(tenant):
		return Entry{}
	case !hand.isIn(tenant):
		return read
	case read.isIn(tenant) && hand.of == "" && read.of == "":
		hand.role = higherRole(hand.role, read.role)
		hand.group = cmp.Or(hand.group, read.group)
		if hand.members == "" {
			hand.members = read.members
		}
	}
	return hand
}

// A Change replaces one source's entry of an address.
type Change struct {
	Address string
	Source  Source
	Entry   Entry
}
