package vault

import (
	"maps"
	"slices"
)

// maxPrefixes is how many lists are made of one day, for single tenants or boxes: 32. Beyond that, the whole day
// is listed.
const maxPrefixes = 32

// A Scope says whose entries are meant. The zero value means nobody's.
type Scope struct {
	tenants, addresses    []string
	anyTenant, anyAddress bool
	box                   string
}

// OfMailbox means the entries that a tenant has for any of these addresses.
func OfMailbox(tenant string, addresses ...string) Scope {
	return Scope{tenants: []string{tenant}, addresses: addresses}
}

// OfMailboxes is OfMailbox for a tenant that has had several names.
func OfMailboxes(tenants, addresses []string) Scope {
	return Scope{tenants: tenants, addresses: addresses}
}

// OfAddresses means the entries for these addresses in any tenant. That takes as long as listing all.
func OfAddresses(addresses ...string) Scope { return Scope{anyTenant: true, addresses: addresses} }

// OfTenants means all entries of these tenants.
func OfTenants(tenants ...string) Scope { return Scope{tenants: tenants, anyAddress: true} }

// OfBox means the entries with this Entry.Box.
func OfBox(box string) Scope { return Scope{box: box} }

// OfAll means all entries.
func OfAll() Scope { return Scope{anyTenant: true, anyAddress: true} }

// Covers reports whether an id is within a scope, without asking a store.
func (v *Vault) Covers(s Scope, id string) bool {
	n, err := parseID(id)
	return err == nil && v.ring.Load().hashScope(s).covers(n)
}

// A selection is a Scope as hashes, under all keys. A nil map means any.
type selection struct {
	tenants, boxes map[string]bool
	// prefixes are what is listed below a day, in order. The only one may be empty.
	prefixes []string
}

func (r *keyring) hashScope(s Scope) selection {
	if isHex(s.box, 2*hashSize) {
		tenant, box := s.box[:hashSize], s.box[hashSize:]
		return selection{map[string]bool{tenant: true}, map[string]bool{box: true}, []string{tenant + "/" + box + "/"}}
	}
	sel := selection{tenants: map[string]bool{}, boxes: map[string]bool{}}
	prefixes := map[string]bool{}
	for _, k := range r.keys {
		var boxes []string
		for _, address := range s.addresses {
			box := k.hashAddress(address)
			sel.boxes[box], boxes = true, append(boxes, box)
		}
		for _, tenant := range s.tenants {
			tenant = k.hashTenant(tenant)
			sel.tenants[tenant] = true
			if s.anyAddress || len(boxes) > maxPrefixes {
				prefixes[tenant+"/"] = true
				continue
			}
			for _, box := range boxes {
				prefixes[tenant+"/"+box+"/"] = true
			}
		}
	}
	sel.prefixes = slices.Sorted(maps.Keys(prefixes))
	if s.anyTenant {
		sel.tenants = nil
	}
	if s.anyAddress {
		sel.boxes = nil
	}
	if s.anyTenant || s.anyAddress && len(prefixes) > maxPrefixes {
		sel.prefixes = []string{""}
	}
	return sel
}

func (s selection) covers(n name) bool {
	return (s.tenants == nil || s.tenants[n.tenant]) && (s.boxes == nil || s.boxes[n.box])
}

// isWide reports whether whole days are listed.
func (s selection) isWide() bool { return slices.Contains(s.prefixes, "") }
