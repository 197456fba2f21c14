package settings

import (
	"slices"
	"strings"
)

// Only operators may choose servers at private addresses, so it must be known who chose each
// server. The author of a record does not say that: he may have kept servers of somebody else, and
// may have another role by now. So each record of the kind Servers has a choice beside it, with the
// same owner and version. Its value is choiceFormat and the servers that operators chose, with
// blanks between. It is not in kinds: nobody can make one by itself, and no list of changes has it.
const (
	choiceNumber = 200
	choiceFormat = "1"
)

// SetOperators sets the function that reports whether an author is an operator. Policy asks it
// about servers that an older version of this program saved, which did not record the role.
// Without one, such servers must be at public addresses.
func (b *Book) SetOperators(operator func(who string) bool) { b.operator.Store(&operator) }

// addChoices returns the records of new changes, with a choice for each change of servers. A server that stays
// in the list remains the choice of who added it.
func (b *Book) addChoices(records batch, operator bool) (out batch) {
	for owner, p := range records.all() {
		for _, r := range p.ofKind(kindOf(Servers).number) {
			var before, chosen []string
			if old := recordsFrom(&b.memory, owner, r.kind).ofKind(r.kind); len(old) > 0 && old[0].holds(r.version.time) {
				before, chosen = strings.Fields(string(old[0].value)), b.chosenByOperators(owner, old[0])
			}
			choice := Change{Owner: owner}
			if len(r.value) > 0 { // else both are forgotten together
				choice.Value = choiceFormat
			}
			for server := range strings.FieldsSeq(string(r.value)) {
				if slices.Contains(chosen, server) || operator && !slices.Contains(before, server) {
					choice.Value += " " + server
				}
			}
			p = slices.Concat(p, pack(choice, choiceNumber, owner, r.version))
		}
		out = out.add(owner, p)
	}
	return out
}

// chosenByOperators returns the servers in r, an owner's record, that operators chose.
func (b *Book) chosenByOperators(owner string, r record) []string {
	records := recordsOf(&b.memory, owner)
	choices := records.ofKind(choiceNumber)
	history := slices.DeleteFunc(records.ofKind(r.kind), func(old record) bool { return old.version.compare(r.version) > 0 })
	return slices.DeleteFunc(strings.Fields(string(r.value)), func(server string) bool {
		var added record // the earliest record since which the server has been in the list
		for _, old := range history {
			if !slices.Contains(strings.Fields(string(old.value)), server) {
				break
			}
			if i := slices.IndexFunc(choices, func(c record) bool { return c.version == old.version }); i >= 0 {
				words := strings.Fields(string(choices[i].value))
				return len(words) == 0 || words[0] != choiceFormat || !slices.Contains(words[1:], server)
			}
			added = old
		}
		operator := b.operator.Load()
		return added.who == nil || operator == nil || !(*operator)(string(added.who))
	})
}

// ofKind returns the records of a kind. Of those with one name, the latest comes first.
func (p packed) ofKind(number byte) (all []record) {
	for r, rest := p.next(); r.raw != nil && r.kind <= number; r, rest = rest.next() {
		if r.kind == number {
			all = append(all, r)
		}
	}
	return all
}
