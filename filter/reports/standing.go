package reports

import (
	"slices"

	"sluice/filter/reports/reported"
	"sluice/fingerprint"
)

const (
	// enoughUsers is the number of a tenant's users who must report a campaign before that tenant
	// refuses it: 3. A single user is sometimes wrong, mostly about newsletters.
	enoughUsers = 3
	// enoughTenants is the number of tenants whose reports together give points to the mail of others,
	// and whose refusals count as one network of enoughEvidence: 3.
	enoughTenants = 3

	// enoughEvidence is the number of networks whose mail to traps makes all tenants refuse a campaign: 2. A single network
	// may belong to somebody who wants to get another's text refused. Reports of users count as one network, however many
	// there are. So even if one user in five reports a good message, only their own tenants refuse it.
	enoughEvidence = 2
)

// A standing is the result of the votes on a campaign.
type standing struct {
	state fingerprint.State // for everybody
	// tenants refuse the campaign in any state, as their own users have reported it.
	tenants []subject
	// objections tag it even if it comes from the owner of its text.
	objections []objection
	// audience are the only tenants whose mail the campaign affects. Nil: it affects all.
	audience []subject
	facts    fingerprint.Facts
	sketch   *fingerprint.Sketch
	taken    taking
	wrong    []reported.Voice // of users who are overruled
}

// An objection says that enough users of a tenant have reported mail from one sender.
type objection struct {
	tenant subject
	sender fingerprint.Owner
}

// judge returns the result of the votes on one campaign. It depends on nothing else, so that all
// pods get the same result.
//
//	an operator says ham    disputed
//	an operator says spam   refuse
//	a user says ham         disputed
//	evidence                score; refuse from enoughEvidence on
//	users                   score for their tenants; refuse for a tenant from enoughUsers on
func judge(votes []vote) (s standing) {
	var spam []vote
	var model *vote
	operatorHam, userHam := false, false
	for _, v := range votes {
		if v.Sketch != nil && (model == nil || v.precedes(model)) {
			model, s.sketch = &v, v.Sketch
		}
		switch {
		case v.Wrong, v.Source == byGentle:
		case v.Ham && v.Source == byOperator:
			operatorHam = true
		case v.Ham:
			userHam = true
		default:
			spam = append(spam, v)
			s.facts.Operator = s.facts.Operator || v.Source == byOperator
		}
	}
	s.audience, s.taken = audienceOf(spam), takingOf(votes)
	switch {
	case operatorHam:
		s.state, s.facts.Operator = fingerprint.Disputed, true
	case s.facts.Operator:
		s.state = fingerprint.Refuse
	case userHam:
		s.state = fingerprint.Disputed
	case len(spam) > 0:
		s.weigh(spam)
	}
	if s.state == fingerprint.Disputed { // "not spam" must not give points that the mail did not have
		s.facts.Owner = findExempt(spam)
		if len(spam) == 0 {
			s.audience = []subject{}
		}
	}
	return s
}

// precedes reports whether the campaign uses the sketch of this vote rather than another's. A user's
// comes last: he could have mixed good mail into the spam that an operator reports later. Then a
// campaign prefers the sketch from which its ID was computed.
func (v *vote) precedes(other *vote) bool {
	if v.isFirm() != other.isFirm() {
		return v.isFirm()
	}
	if v.isForAll() != other.isForAll() {
		return v.isForAll()
	}
	return other.Sketch.ID() != v.Campaign && (v.Sketch.ID() == v.Campaign || v.Sketch.ID() < other.Sketch.ID())
}

// isFirm reports whether a vote says spam, and is neither a user's nor gentle.
func (v *vote) isFirm() bool { return v.Source != byUser && v.Source != byGentle && !v.Ham }

// isForAll reports whether a vote is an operator's gentle one.
func (v *vote) isForAll() bool { return v.Source == byGentle && v.Voter == subject{} }

// accuses reports whether a vote says spam, and is not overruled.
func (v *vote) accuses() bool { return !v.Ham && !v.Wrong }

// audienceOf returns the tenants that votes of spam confine a campaign to, or nil. It is confined while only
// users of a few tenants have spoken against it: they may be wrong, or mean harm.
func audienceOf(spam []vote) []subject {
	byUsers, firm := splitVotes(spam)
	if tenants := tenantsOf(byUsers); len(tenants) < enoughTenants && len(firm) == 0 {
		return tenants
	}
	return nil
}

// splitVotes returns the votes of users, and the rest.
func splitVotes(votes []vote) (byUsers, rest []vote) {
	for _, v := range votes {
		if v.Source == byUser {
			byUsers = append(byUsers, v)
		} else {
			rest = append(rest, v)
		}
	}
	return byUsers, rest
}

// tenantsOf returns the tenants of users' votes, each once.
func tenantsOf(votes []vote) (all []subject) {
	for _, v := range votes {
		if !slices.Contains(all, v.Tenant) {
			all = append(all, v.Tenant)
		}
	}
	return all
}

// weigh judges a campaign that has only votes against it, and none by an operator.
func (s *standing) weigh(spam []vote) {
	s.state, s.facts.Owner, s.tenants = fingerprint.Score, findExempt(spam), tenantsAgainst(spam)
	s.objections = objectionsIn(spam)
	networks := countNetworks(spam)
	if s.facts.Owner == 0 && len(s.tenants) >= enoughTenants {
		networks++
	}
	if networks >= enoughEvidence {
		s.state = fingerprint.Refuse
	}
}

// findExempt returns the sender against whom votes of spam do not count, as the text is his, or 0. A further vote of a user
// can only end that: if it could begin it, reporting a spammer would let his copies in.
func findExempt(spam []vote) fingerprint.Owner {
	byUsers, evidence := splitVotes(spam)
	owner := ownerOf(evidence)
	switch {
	case len(evidence) == 0:
		owner = ownerOf(byUsers)
		if slices.ContainsFunc(byUsers, func(v vote) bool { return v.Owner != owner }) {
			return 0
		}
	case len(tenantsOf(byUsers)) < enoughTenants: // one tenant cannot take a text from a bank whose mail is forged
	case ownerOf(spam) != owner:
		return 0
	}
	return owner
}

// ownerOf returns the authenticated sender of the messages, or 0 if there is none or more than one.
// Messages without such a sender are ignored, as phishing copies the texts of banks and shops.
func ownerOf(votes []vote) (owner fingerprint.Owner) {
	for _, v := range votes {
		switch {
		case owner == 0:
			owner = v.Owner
		case v.Owner != 0 && v.Owner != owner:
			return 0
		}
	}
	return owner
}

// tenantsAgainst returns the tenants with enough users who have reported the campaign. Each user
// counts once, even if two pods have stored the vote at the same time.
func tenantsAgainst(votes []vote) (against []subject) {
	users, counted := map[subject]int{}, map[subject]bool{}
	for _, v := range votes {
		if v.Source != byUser || counted[v.Voter] {
			continue
		}
		counted[v.Voter] = true
		users[v.Tenant]++
		if users[v.Tenant] == enoughUsers {
			against = append(against, v.Tenant)
		}
	}
	return against
}

// objectionsIn returns the senders whom enough users of one tenant have reported.
func objectionsIn(votes []vote) (all []objection) {
	bySender := map[fingerprint.Owner][]vote{}
	for _, v := range votes {
		if v.Owner != 0 {
			bySender[v.Owner] = append(bySender[v.Owner], v)
		}
	}
	for sender, his := range bySender {
		for _, tenant := range tenantsAgainst(his) {
			all = append(all, objection{tenant, sender})
		}
	}
	return all
}

// countNetworks returns the number of networks that have sent the campaign to a trap.
func countNetworks(votes []vote) int {
	networks := map[subject]bool{}
	for _, v := range votes {
		if v.Source == byTrap {
			networks[v.Voter] = true
		}
	}
	return len(networks)
}
