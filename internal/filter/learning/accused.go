package learning

import "slices"

// An accusation sums up the examples of spam from one sender.
type accusation struct {
	tenant   uint64  // whose users have reported them
	shared   bool    // somebody else says so too: another tenant, an operator, a trap or other modules
	examples int     // so many
	sum      float64 // of their sums, by a model that has not seen the sender
}

// accusations has an accusation for each sender of spam.
type accusations map[uint64]accusation

func (all accusations) add(x *example, sum float64) {
	if !x.Spam {
		return
	}
	a := all[x.Sender]
	a.shared = a.shared || x.Source != byUser || a.examples > 0 && a.tenant != x.Tenant
	a.tenant, a.examples, a.sum = x.Tenant, a.examples+1, a.sum+sum
	all[x.Sender] = a
}

// listAccusers returns, by sender, the one tenant whose reports alone make his mail look like spam.
// The model has learned these senders by heart, so it must not score their mail to other tenants.
func (all accusations) listAccusers(edge float64) map[uint64]uint64 {
	accusers := map[uint64]uint64{}
	for sender, a := range all {
		if !a.shared && a.sum/float64(a.examples) < edge {
			accusers[sender] = a.tenant
		}
	}
	return accusers
}

// spares reports whether only another tenant's reports speak against a sender.
func (m *model) spares(sender, tenant uint64) bool {
	accuser, is := m.accusers[sender]
	return is && accuser != tenant
}

// findSoleTeacher returns the tenant without whose reports there would be too little spam for a model,
// or 0. Nothing can contradict him yet, so the model scores only his own mail.
func findSoleTeacher(spam []*example) (sole uint64) {
	reports := map[uint64]int{}
	for _, x := range spam {
		if x.Source == byUser {
			reports[x.Tenant]++
		}
	}
	for tenant, n := range reports {
		if 2*n > len(spam) && len(spam)-n < leastExamples {
			sole = tenant
		}
	}
	return sole
}

// scores reports whether the model may score a tenant's mail.
func (m *model) scores(tenant uint64) bool {
	return (m.sole == 0 || m.sole == tenant) && !slices.Contains(m.leftOut, tenant)
}
