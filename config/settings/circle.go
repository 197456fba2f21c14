package settings

import (
	"cmp"
	"slices"
	"strings"

	lists "sluice/config/tenant/mailboxes"
	"sluice/policy"
)

// longestCircle is how many addresses of a chain are followed: 100, three times what the console lets aliases have.
const longestCircle = 100

// checkCircles returns an *Invalid if new aliases, or new further addresses in a list, lead back to themselves. Policy
// sees only circles of aliases alone. Other circles that exist already are no error, so that they can be taken apart.
func (b *Book) checkCircles(changes []checked, effects []lists.Effect) error {
	w := ways{b, b.inForce.Load(), map[string]string{}, map[string]lists.State{}}
	var added []checked
	for _, c := range changes {
		if c.Kind == Alias && c.Value != "" {
			w.aliases[c.Name], added = c.Value, append(added, c)
		} else if c.Kind == Alias {
			w.aliases[c.Name] = cmp.Or(w.aliases[c.Name], b.fileAlias(c.Name))
		}
	}
	for _, e := range effects {
		w.listed[e.Address] = e.After
		if e.After.Of != "" && e.After.Of != e.Before.Of {
			added = append(added, checked{Change: Change{Name: e.Address}})
		}
	}
	for _, c := range added {
		chain := []string{c.Name}
		for to := w.next(c.Name); to != "" && len(chain) < longestCircle; to = w.next(to) {
			// ann@ may stand for ann+shop@, which is her mailbox still.
			if to == c.Name && slices.ContainsFunc(chain, func(a string) bool { return withoutDetail(a) != withoutDetail(to) }) {
				return &Invalid{c.index, "value", "aliases and renamed or additional addresses would form a circle: " + strings.Join(append(chain, to), " → ")}
			} else if slices.Contains(chain, to) {
				break
			}
			chain = append(chain, to)
		}
	}
	return nil
}

// ways says where addresses lead once some aliases and entries of a list have changed.
type ways struct {
	book    *Book
	in      *policy.Snapshot // nil: there is no file
	aliases map[string]string
	listed  map[string]lists.State
}

// next returns the address that has the mail of another. At the end of a chain that is "", or the same.
func (w ways) next(address string) string {
	m := parseMailbox(address)
	if to, changes := w.aliases[address]; to != "" || w.in == nil {
		return to
	} else if to, is := w.in.NextHop(m); is && !changes {
		return normalMailbox(string(to.AppendAddress(nil)))
	}
	if state, changes := w.listed[address]; changes {
		return state.Of
	} else if to, is := w.book.lists.MailboxOf(w.in.TenantOf(m.Domain), m); is {
		return string(to.AppendAddress(nil))
	}
	if d := w.book.mailboxDeed(address); d.Left && d.Further && len(d.Renames) > 0 { // she has given up her old address
		return d.Renames[len(d.Renames)-1].To
	}
	return withoutDetail(address)
}

func withoutDetail(address string) string {
	if local, _, has := strings.Cut(address, "+"); has && local != "" {
		return local + "@" + policy.DomainOf(address)
	}
	return address
}
