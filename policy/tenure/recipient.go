package tenure

import (
	"iter"
	"slices"
)

// Rights end whenever an address leads elsewhere, but stored mail stays with its recipient. So she can span several
// numbers of holders: until somebody gets the address of whom no answer to a Question says that it is she, or until she
// has been renamed and gives up her old address. Then her mail goes with her.

// A Start is the first of a recipient's numbers, with its time as in a Span.
type Start struct {
	Number int   `json:"number,omitempty"`
	Since  int64 `json:"since,omitempty"`
}

// Precedes reports whether mail was stored from s on.
func (s Start) Precedes(f Filing) bool {
	if f.Stamp != nil {
		return f.Stamp.Mailbox >= s.Number
	}
	return s.Since == 0 || f.Time.UnixMicro() >= s.Since
}

// FindStart returns where the stored mail of the address's present recipient begins.
func (t Tenure) FindStart() Start {
	if t.Kept != nil {
		return *t.Kept
	}
	return Start{t.Number, t.Since}
}

// A Rename says whose mail is under an address that she has given up.
type Rename struct {
	Start  Start  `json:"start"`
	End    Start  `json:"end"` // of the next recipient
	Tenant string `json:"tenant"`
	// To is her mailbox at that time, and Number its holder's.
	To     string `json:"to"`
	Number int    `json:"number,omitempty"`
}

// MaxRenames is how many Renames of an address are remembered, and followed in a row: 20.
const MaxRenames = 20

// FindRecipient returns the address whose present recipient has the mail that is filed under an address, wherever it
// leads. That is the address itself, but for a Rename. It returns "" if she has left.
func FindRecipient(n Names, address string, f Filing) string {
	for range MaxRenames {
		t := n.TenureOf(address)
		if t.FindStart().Precedes(f) {
			return address
		}
		i := slices.IndexFunc(t.Renames, func(r Rename) bool { return r.Start.Precedes(f) && !r.End.Precedes(f) })
		if i < 0 {
			break
		}
		address, f.Stamp = t.Renames[i].To, &Stamp{Mailbox: t.Renames[i].Number}
	}
	return ""
}

// FindRecipient is the function of that name for the mail of r.
func (r Rename) FindRecipient(n Names) string {
	if address := FindRecipient(n, r.To, Filing{Stamp: &Stamp{Mailbox: r.Number}}); address != "" {
		if t := n.TenureOf(address); t.IsTenants(Filing{Tenant: r.Tenant, Time: Time(r.End.Since)}) {
			return address
		}
	}
	return ""
}

// ListOwn returns those of the addresses leading to a mailbox whose stored mail it is shown.
func ListOwn(n Names, mailbox string, addresses []string) []string {
	return slices.DeleteFunc(slices.Clone(addresses), func(a string) bool { return a != mailbox && n.TenureOf(a).Lent != 0 })
}

// ListFiledUnder returns a mailbox, and then the other addresses under which something of its holder may be filed. Place
// says what of that is hers. It reads only memory.
func ListFiledUnder(n Names, mailbox string) []string {
	all := ListOwn(n, mailbox, n.Addresses(mailbox))
	for old := range ListGivenUp(n, all) {
		if !slices.Contains(all, old) {
			all = append(all, old)
		}
	}
	return all
}

// ListGivenUp yields the addresses that the recipients of these have given up, each with its Rename.
func ListGivenUp(n Names, addresses []string) iter.Seq2[string, Rename] {
	return func(yield func(string, Rename) bool) {
		all := slices.Clone(addresses)
		for i := 0; i < len(all); i++ {
			t := n.TenureOf(all[i])
			for _, old := range t.Formerly {
				if !slices.Contains(all, old) {
					all = append(all, old)
				}
			}
			for _, r := range t.Renames {
				if slices.Contains(addresses, r.FindRecipient(n)) && !yield(all[i], r) {
					return
				}
			}
		}
	}
}
