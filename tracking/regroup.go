package tracking

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"

	"sluice/cluster/store"
)

// Pods store the mail of all tenants together. Once no pod has such segments in memory, a tidier regroups them: it sorts
// their outcomes by a key of the tenant, and writes objects that each have a range of keys. A tenant's search reads only
// those with its key.

const (
	// regroupAtOnce is the number of segments that are regrouped together, and about the largest number of objects that
	// a smaller amount is divided into: 16. A search of all mail reads as many in parallel.
	regroupAtOnce = loadsAtOnce
	// leastGroup is the size to which a group is filled in any case: 128 KiB. Less is not worth a request.
	leastGroup = segmentSize / 8
	// largestGroup leaves room for the words of a segment.
	largestGroup = segmentSize * 15 / 16
)

// A tenantKey places a tenant among the groups. Many tenants can have the same.
type tenantKey uint16

func keyOf(tenant string) tenantKey {
	sum := sha256.Sum256([]byte(tenant))
	return tenantKey(binary.BigEndian.Uint16(sum[:]))
}

// The serial of an object of classGroup has, from its highest bit on: a zero, its size in sixteenths of a segment (4
// bits, rounded up, less one), its first and its last key (16 each), and a hash of its content (27).
const (
	sizeShift     = 59
	firstKeyShift = 43
	lastKeyShift  = 27
)

// sealGroup gives a segment its serial. As in sealMerged, pods that regroup the same objects write the same.
func sealGroup(s segment, first, last tenantKey) segment {
	s = s.compact()
	sum := sha256.Sum256(s.octets)
	s.serial = int64((len(s.octets)-1)*16/segmentSize)<<sizeShift | int64(first)<<firstKeyShift | int64(last)<<lastKeyShift |
		int64(binary.BigEndian.Uint32(sum[:])>>(32-lastKeyShift))
	s.seal()
	return s
}

// weight returns about the share of a full segment's time that an object takes to read.
func (o *object) weight() float64 {
	if o.class != classGroup {
		return 1
	}
	return max(float64(o.serial>>sizeShift+1)/16, 0.25)
}

// mayBeIn reports whether an object may have mail that the owners may see.
func (m *matcher) mayBeIn(o *object) bool {
	return o.class != classGroup || m.keys == nil || slices.ContainsFunc(m.keys, o.hasKey)
}

// hasKey reports whether a key is in the range of a group.
func (o *object) hasKey(k tenantKey) bool {
	return tenantKey(o.serial>>firstKeyShift) <= k && k <= tenantKey(o.serial>>lastKeyShift)
}

// findKeys returns the keys of the tenants among whose mail a matcher may find some, or nil for all.
func (c *Config) findKeys(m *matcher) (keys []tenantKey) {
	if m.all {
		return nil
	}
	for name := range m.tenants {
		keys = append(keys, keyOf(name))
	}
	for _, o := range m.owners {
		var names []string
		if o.limited {
			for _, s := range o.spans {
				names = append(names, s.Name)
			}
		} else if c.TenantsOf != nil {
			names = c.TenantsOf(o.name)
		}
		if len(names) == 0 {
			return nil
		}
		for _, name := range names {
			keys = append(keys, keyOf(name))
		}
	}
	if slices.Contains(keys, keyOf("")) { // all versions group by Recipient.Tenant as it is stored
		keys = append(keys, keyOf(noTenant))
	}
	return keys
}

// nameWhole is folder.nameWhole, but marks a segment that is enough for two groups if there are several tenants.
func (c *Config) nameWhole(f folder, s *segment) string {
	if f.series == allMail && len(s.octets) >= 2*leastGroup && c.CountTenants != nil && c.CountTenants() > 1 {
		return f.name(classUngrouped, s.first, s.last, s.serial)
	}
	return f.nameWhole(s)
}

// chooseRegrouped returns the objects to regroup now, of those that no pod has in memory. While more will follow, it waits
// for regroupAtOnce. The last ones take small objects along.
func chooseRegrouped(ungrouped, small []object, moreFollow bool) []object {
	for _, all := range [...][]object{ungrouped, small} {
		slices.SortFunc(all, func(a, b object) int { return cmp.Or(cmp.Compare(a.first, b.first), cmp.Compare(a.name, b.name)) })
	}
	switch {
	case len(ungrouped) >= regroupAtOnce:
		return ungrouped[:regroupAtOnce]
	case len(ungrouped) == 0, moreFollow:
		return nil
	}
	return slices.Concat(ungrouped, small[:min(len(small), regroupAtOnce)])
}

// regroup replaces objects of a folder by groups. done is false if another pod is at work on them.
func (t *tidier) regroup(ctx context.Context, f folder, objects []object) (done bool, _ error) {
	var names []string
	var segments []segment
	for i := range objects {
		s, err := t.get(ctx, &objects[i])
		switch {
		case errors.Is(err, store.ErrNone):
			return false, nil
		case err == nil:
			names, segments = append(names, objects[i].name), append(segments, s)
		case !isDamaged(err):
			return false, err
		}
	}
	for _, group := range groupEntries(segments) {
		for _, s := range encodeGroup(group) {
			if err := t.own.Put(ctx, f.name(classGroup, s.first, s.last, s.serial), s.octets, 1); err != nil {
				return false, err
			}
		}
	}
	return true, t.own.Delete(ctx, names...)
}

// A keyedEntry is an entry of a segment, with the key of one of its tenants.
type keyedEntry struct {
	position
	key     tenantKey
	octets  []byte
	decoder *decoder
}

// groupEntries divides the entries of sound segments into groups, each sorted by key. All entries of a key are in one
// group, and a key that fills a group has it alone. An outcome with recipients of several tenants is there for each.
func groupEntries(segments []segment) (groups [][]keyedEntry) {
	var all []keyedEntry
	keys, sizes, total := map[string]tenantKey{}, map[tenantKey]int{}, 0
	for i := range segments {
		d := newDecoder(&segments[i])
		for e := range segments[i].entries() {
			d.read(e)
			add := func(tenant string) {
				key, known := keys[tenant]
				if !known {
					key = keyOf(tenant)
					keys[tenant] = key
				}
				all = append(all, keyedEntry{position{d.at, d.id}, key, e, d})
			}
			add(d.Tenant)
			for _, to := range d.To {
				if to.Tenant != "" {
					add(to.Tenant)
				}
			}
		}
	}
	slices.SortFunc(all, func(a, b keyedEntry) int { return cmp.Or(cmp.Compare(a.key, b.key), a.compare(b.position)) })
	all = slices.CompactFunc(all, func(a, b keyedEntry) bool { return a.key == b.key && a.position == b.position })
	for _, e := range all {
		sizes[e.key], total = sizes[e.key]+len(e.octets), total+len(e.octets)
	}
	most, begin, size := min(max(total/regroupAtOnce, leastGroup), largestGroup), 0, 0
	for i, e := range all {
		if i > 0 && e.key == all[i-1].key {
			continue
		}
		if size > 0 && size+sizes[e.key] > most {
			groups, begin, size = append(groups, all[begin:i]), i, 0
		}
		size += sizes[e.key]
	}
	if size > 0 {
		groups = append(groups, all[begin:])
	}
	return groups
}

// encodeGroup returns sealed segments that have each outcome of a group once, in the order of time.
func encodeGroup(group []keyedEntry) (all []segment) {
	first, last := group[0].key, group[len(group)-1].key
	slices.SortFunc(group, func(a, b keyedEntry) int { return a.compare(b.position) })
	var p encoder
	p.begin(startSize, 0)
	for _, e := range slices.CompactFunc(group, func(a, b keyedEntry) bool { return a.position == b.position }) {
		e.decoder.read(e.octets)
		if o := e.decoder.outcome(); !p.add(&o) {
			all = append(all, sealGroup(p.segment, first, last))
			p.begin(startSize, 0)
			p.add(&o) // every outcome fits into an empty segment
		}
	}
	return append(all, sealGroup(p.segment, first, last))
}
