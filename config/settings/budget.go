package settings

import (
	"fmt"
	"strings"
	"sync"

	"sluice/policy"
)

const (
	// maxTenantOctets is the size of a tenant's records beyond which its lists take no more entries in bulk: 64 MiB, some
	// 900,000 entries. Every pod has them in memory, and an admin can make up any number of mailboxes.
	maxTenantOctets = 64 << 20
	// fewEntries is the number of entries that can always be added at once, so that people can still block a sender: 20.
	fewEntries = 20
)

// A sizeIndex has the octets of the records of some domains with their mailboxes, and of tenants with their groups.
type sizeIndex struct {
	mu     sync.Mutex // guards octets; no other lock is taken meanwhile
	octets map[string]int
}

// holderOf returns the domain, or the tenant as an owner, under which an owner's records are counted.
func holderOf(owner string) string {
	if tenant, _, isGroup := policy.ParseGroupOwner(owner); isGroup {
		return policy.TenantOwner + tenant
	}
	if strings.HasPrefix(owner, policy.TenantOwner) {
		return owner
	}
	return policy.DomainOf(owner)
}

// addSize adds n to the octets of a holder, and returns them.
func (m *memory) addSize(holder string, n int) int {
	x := &m[shardOf(holder)].sizes
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.octets == nil {
		x.octets = map[string]int{}
	}
	x.octets[holder] += n
	if x.octets[holder] == 0 {
		delete(x.octets, holder)
	}
	return x.octets[holder]
}

// checkBudgets returns an *Invalid if changes add many entries to the lists of a tenant that would then have more than
// most octets of records.
func (b *Book) checkBudgets(changes []checked, most int) error {
	const recordOverhead = 40
	in := b.inForce.Load()
	if in == nil || len(changes) <= fewEntries {
		return nil
	}
	entries, octets := map[string]int{}, map[string]int{}
	for _, c := range changes {
		if c.Value == "" || !c.kind.is(bulky) {
			continue
		}
		holder := holderOf(c.Owner)
		tenant, isTenant := strings.CutPrefix(holder, policy.TenantOwner)
		if !isTenant {
			tenant = in.TenantOf(holder)
		}
		if tenant == "" {
			continue
		}
		entries[tenant]++
		if entries[tenant] == 1 {
			octets[tenant] = b.memory.addSize(policy.TenantOwner+tenant, 0)
			counted := isTenant
			for _, domain := range in.DomainsOf(tenant) {
				octets[tenant] += b.memory.addSize(domain, 0)
				counted = counted || domain == holder
			}
			if !counted { // it is below a pattern
				octets[tenant] += b.memory.addSize(holder, 0)
			}
		}
		octets[tenant] += recordOverhead + len(c.Name)
		if octets[tenant] > most && entries[tenant] > fewEntries {
			return at(c.index, invalid("owner", fmt.Sprintf("a tenant's lists and settings can take %d MiB, with what was removed in 90 days; "+
				"beyond that only an operator can add more than %d entries at once", most>>20, fewEntries)))
		}
	}
	return nil
}
