package settings

import "slices"

// An evidence is what is known of a name that the file gives to a tenant.
type evidence struct {
	deed       *deed
	isKnown    bool // the name has had a holder; else deed is made up
	isFirst    bool // deeds begin with this file
	isProvided bool // the API has the name too

	hasDomains bool
	domains    []*deed // of those of its domains that have one

	predecessor    string // the Holder that leaves the file, and all of whose domains the name has now
	hasPredecessor bool

	elsewhere     []string // the Holders in deed that are here under another name
	isHolderNamed bool     // the last Holder in deed had some name until now
}

// An identity says who has a name from now on.
type identity int

const (
	firstHolder   identity = iota // who had it before there were deeds
	sameHolder                    // who has it
	renamedHolder                 // the predecessor
	unusedName                    // a new customer; nobody had it
	lastHolder                    // who had it last, and was away
	earlierHolder                 // the holder of the era that findEra returns
	newCustomer                   // who inherits nothing from those who had it
)

// identify decides who a tenant of the file is. follow.go has the rules in words.
func identify(e evidence) identity {
	d, back := e.deed, e.findEra()
	keepsDomain := slices.ContainsFunc(e.domains, func(domain *deed) bool { return domain.now().Holder == d.now().Holder })
	switch {
	case e.isFirst:
		return firstHolder
	case e.isProvided, e.isKnown && !d.Left && (keepsDomain || !d.Bound || !e.hasDomains):
		return sameHolder
	case e.hasPredecessor && (back < 0 || d.Eras[back].Holder == e.predecessor):
		return renamedHolder
	case !e.isKnown:
		return unusedName
	case back == len(d.Eras)-1, !d.Bound && !e.isHolderNamed:
		return lastHolder
	case back >= 0:
		return earlierHolder
	}
	return newCustomer
}

// findEra returns the latest era of the name whose holder has had one of its domains and is not elsewhere, or -1.
func (e *evidence) findEra() int {
	for i, own := range slices.Backward(e.deed.Eras) {
		wasHis := func(domain *deed) bool {
			return slices.ContainsFunc(domain.Eras, func(one era) bool { return one.Holder == own.Holder })
		}
		if e.isKnown && slices.ContainsFunc(e.domains, wasHis) && !slices.Contains(e.elsewhere, own.Holder) {
			return i
		}
	}
	return -1
}
