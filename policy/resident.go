package policy

import (
	"maps"
	"slices"
)

// A resident lists the addresses of one domain that a Snapshot knows, so that WithTenants finds them
// without a search. All keys are those of Mailbox.AppendTo.
type resident struct {
	mailboxes []string            // keys of those with settings
	aliases   []*alias            // at this domain
	into      map[string][]*alias // by the next alias or the mailbox of their way, which is here
	contacts  map[string]Mailbox

	aliasDomains []string // whose main domain this is
}

// resident returns the entry of a canonical domain for changing it.
func (b *builder) resident(domain string) *resident {
	r := b.residents.get(domain)
	if b.changeable[r] {
		return r
	}
	own := &resident{}
	if r != nil { // another Snapshot has it, too
		*own = resident{slices.Clip(r.mailboxes), slices.Clip(r.aliases), maps.Clone(r.into), maps.Clone(r.contacts), r.aliasDomains}
		for key, aliases := range own.into {
			own.into[key] = slices.Clip(aliases)
		}
	}
	b.changeable[own] = true
	b.residents.set(domain, own)
	return own
}

// incoming returns the aliases whose next step is at the domain.
func (r *resident) incoming() (all []*alias) {
	for _, aliases := range r.into {
		all = append(all, aliases...)
	}
	return all
}

// aliasesTo returns the aliases whose next step is the address with this key.
func (s *Snapshot) aliasesTo(key string) []*alias {
	if r := s.residents.get(DomainOf(key)); r != nil {
		return r.into[key]
	}
	return nil
}
