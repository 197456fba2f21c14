package learning

import "slices"

// manyExamples is the number of a label's examples from which one user's share is limited: 500. Below
// it, a small site may have a single person who reports.
const manyExamples = 500

// A relation is a sender as one tenant sees him. The tenant 0 stands for all.
type relation struct{ sender, tenant uint64 }

// standings is what a set of examples says about their senders.
type standings struct {
	known   map[uint64]int        // messages that came while he was known to some tenant
	trusted map[relation]bool     // to this one
	stopped map[uint64]int        // messages of his that are spam, by the evidence or by its score
	words   map[relation]*example // the last that a person has said
}

func findStandings(all []*example) standings {
	s := standings{map[uint64]int{}, map[relation]bool{}, map[uint64]int{}, map[relation]*example{}}
	for _, x := range all {
		r := relation{x.Sender, x.Tenant}
		if x.Known {
			s.known[x.Sender], s.trusted[r] = s.known[x.Sender]+1, true
		}
		if x.Source == byOperator {
			r.tenant = 0
		}
		switch last := s.words[r]; {
		case x.Undone, x.isFiled(): // folders have mistakes
		case !x.isPersonal():
			s.stopped[x.Sender] += btoi(x.Spam)
		case last == nil || x.Labelled > last.Labelled || x.Labelled == last.Labelled && x.ID > last.ID:
			s.words[r] = x
		}
	}
	return s
}

// findWord returns the last label that a person gave to mail of x's sender, for x's tenant, or nil.
func (s *standings) findWord(x *example) *example {
	own, operator := s.words[relation{x.Sender, x.Tenant}], s.words[relation{x.Sender, 0}]
	if own == nil || operator != nil && operator.Labelled > own.Labelled {
		return operator
	}
	return own
}

// isTrusted reports whether mail of x's sender is good mail for x's tenant.
func (s *standings) isTrusted(x *example) bool {
	if word := s.findWord(x); word != nil {
		return !word.Spam
	}
	// An established sender is forgiven one stopped message, which may be a false positive.
	return s.trusted[relation{x.Sender, x.Tenant}] && s.stopped[x.Sender] <= btoi(s.known[x.Sender] >= leastHabit)
}

// isEstablished reports whether x is of a sender whose mail neither a score nor a user makes an example of spam. A few
// harmless letters are not enough for that.
func (s *standings) isEstablished(x *example) bool { return x.Known || s.known[x.Sender] >= leastHabit }

// teaches reports whether x is to be learned from.
func (s *standings) teaches(x *example) bool {
	switch {
	case x.Undone, x.isEmpty():
		return false
	case x.Source == byStanding:
		return s.isTrusted(x)
	case x.isFiled() && !x.Spam:
		word := s.findWord(x)
		return word == nil || !word.Spam
	case x.Source == byScore:
		return !s.isEstablished(x) && !s.isTrusted(x)
	case x.Source == byUser && x.Spam: // people report newsletters that others want
		return !s.isEstablished(x)
	}
	return true
}

// chooseLessons returns the examples to learn from. It reorders all.
func chooseLessons(all []*example) (good, spam []*example) {
	s, several := findStandings(all), hasSeveralTenants(all)
	sortNewestFirst(all)
	for _, x := range all {
		switch {
		case !s.teaches(x):
		case x.Spam:
			spam = append(spam, x)
		default:
			good = append(good, x)
		}
	}
	return limitShares(good, several), limitShares(spam, several)
}

// limitShares removes the older reports of users, and of several tenants, who have more than their
// share of one label's examples. Operators are not limited.
func limitShares(all []*example, several bool) []*example {
	if len(all) >= manyExamples {
		all = limitShare(all, func(x *example) uint64 { return x.Reporter })
	}
	if several {
		all = limitShare(all, func(x *example) uint64 { return x.Tenant })
	}
	return all
}

// limitShare keeps of each owner's reports a tenth of the examples that remain. Where that cannot
// be, as with three owners and nothing else, each keeps as many as the second has.
func limitShare(all []*example, owner func(*example) uint64) []*example {
	counts := map[uint64]int{}
	for _, x := range all {
		if x.Source == byUser {
			counts[owner(x)]++
		}
	}
	first, second := 0, 0
	for _, n := range counts {
		first, second = max(first, n), max(second, min(first, n))
	}
	most := first
	for most > max(second, leastShare) {
		remain := len(all)
		for _, n := range counts {
			remain -= max(0, n-most)
		}
		if most <= remain/oneShare {
			break
		}
		most = max(remain/oneShare, second, leastShare)
	}
	clear(counts)
	return slices.DeleteFunc(all, func(x *example) bool {
		if x.Source != byUser {
			return false
		}
		counts[owner(x)]++
		return counts[owner(x)] > most
	})
}

// leastShare is the number of reports that always count of each user and tenant: 30, enough for a model.
const leastShare = leastExamples
