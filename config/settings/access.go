package settings

import (
	"slices"
	"strings"

	"sluice/policy"
)

// Records of access change no setting. They tell a mailbox's user who has been at his mail. Each
// stands for a day, and is then in the list of changes for 90 days. Earlier versions keep them and pass
// them on, but do not show them.

// Kinds of access. The owner is a mailbox, or policy.Everybody if that is not, or no longer, one of a tenant's.
// Value is "yes".
const (
	Read     = "read"     // Name: the id of a message in the vault
	Search   = "search"   // Name: the words
	Download = "download" // Name: the id of a message in the vault
	Restore  = "restore"  // Name: the id of a copy, or which copies
	Erase    = "erase"    // Name: the mailbox
	SignIn   = "sign_in"  // Name: for whom a link was made
	Resume   = "resume"   // Name: a sender whose suspension was ended. The owner is his tenant
)

const (
	// maxAccesses is how many records of access a mailbox can have under names of their own: 1,000. They
	// do not count towards maxRecords, so that no reader can keep its user from changing his lists, nor
	// the user a reader from reading.
	maxAccesses = 1000
	// moreBy begins the name of further records. The author follows, and the value is what the name would
	// have been. So the last maxVersions of each author stay, and nobody can crowd out those of another.
	moreBy = "more by "
	// maxAccessName is the longest name of a record of access, in bytes: 500.
	maxAccessName = 500
)

func checkAccess(_, name, value string) (string, string, error) {
	if name == "" || len(name) > maxAccessName {
		return "", "", invalid("name", "must have between 1 and 500 bytes")
	}
	return name, value, nil
}

// isAccess reports whether records of a kind are records of access.
func isAccess(number byte) bool { return kindNumbered(number).is(access) }

// ownerOf returns the owner under which records of a kind are stored. What is done to stored mail is told to the
// mailbox under which it is filed, wherever its address leads by now. An authenticator follows no alias either.
func (b *Book) ownerOf(owner string, k *kind) string {
	if isAccess(k.number) || k.number == authenticatorNumber {
		return owner
	}
	return b.person(owner)
}

// accessedSince is heldSince for records of access, which stay with the stored mail that they are about.
func (b *Book) accessedSince(owner string) int64 {
	if d := b.deeds.of(owner); d != nil && d.Kept != nil {
		return max(d.Kept.Since, b.heldSince(policy.DomainOf(owner)))
	}
	return b.heldSince(owner)
}

// boundAccesses renames the records of access for which their owner has no more room.
func (b *Book) boundAccesses(changes []Change, who string) []Change {
	changes = slices.Clone(changes)
	for i := range changes {
		c := &changes[i]
		if k := kindOf(c.Kind); k == nil || !isAccess(k.number) {
			continue
		}
		if owner, _, err := normalOwner(c.Owner); err == nil && recordsOf(&b.memory, owner).accesses() >= maxAccesses {
			c.Name, c.Value = moreBy+strings.ToValidUTF8(cut(who), ""), c.Name
		}
	}
	return changes
}

// accessed returns the name that a record of access had before boundAccesses.
func (c checked) accessed() string {
	if strings.HasPrefix(c.Name, moreBy) {
		return c.Value
	}
	return c.Name
}

// accesses returns the number of records of access.
func (p packed) accesses() (n int) {
	for r, rest := p.next(); r.raw != nil; r, rest = rest.next() {
		if isAccess(r.kind) {
			n++
		}
	}
	return n
}
