package settings

import (
	"maps"
	"slices"
	"strings"

	"sluice/policy"
	"sluice/policy/tenure"
)

// ListHolders implements tenure.Ledger.
func (p People) ListHolders(name string) (all []tenure.Holder) {
	deeds := p.deeds.all()
	maps.DeleteFunc(deeds, func(owner string, _ *deed) bool {
		return !strings.HasPrefix(owner, policy.TenantOwner) || owner == policy.Everybody
	})
	own, known := p.tenantDeed(name)
	if !known {
		own = own.leave()
	}
	deeds[policy.TenantOwner+name] = own
	var listed []string
	for _, e := range slices.Backward(own.Eras) {
		if !slices.Contains(listed, e.Holder) {
			listed, all = append(listed, e.Holder), append(all, p.describeHolder(e.Holder, deeds))
		}
	}
	all[0].IsLast, all[0].IsUnknown = true, !known
	return all
}

// describeHolder looks for a Holder in the deeds of all tenants, as the deed of an old name does not have the new one.
func (b *Book) describeHolder(holder string, deeds map[string]*deed) (h tenure.Holder) {
	var t tenure.Tenure
	for owner, d := range deeds {
		name := strings.TrimPrefix(owner, policy.TenantOwner)
		if slices.ContainsFunc(d.Eras, func(e era) bool { return e.Holder == holder }) {
			b.addSpans(&t, formerName{Name: name, Holder: holder})
		}
		if !d.Left && d.now().Holder == holder {
			h.Name = name
		}
	}
	h.Spans = t.Spans
	return h
}
