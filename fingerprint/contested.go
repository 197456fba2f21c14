package fingerprint

import "slices"

// enoughDomains is the number of domains whose good mail makes a link common although a campaign has it: 8. A spammer
// has the three that are enough for other hashes.
const enoughDomains = 8

// AddContested counts the links of a good message that shares one with a campaign. domain is the registered one of its
// sender. Unlike those that Add learns, such a link counts against mail until eight domains have had it.
func (g *Good) AddContested(s *Sketch, domain string) {
	g.turn()
	g.writing.Lock()
	defer g.writing.Unlock()
	g.countLinks(s.Links, s.own.Owner(domain))
	for i := range s.feeds {
		g.countLinks(s.feeds[i].Links, s.feeds[i].seed.Owner(domain))
	}
}

func (g *Good) countLinks(links []uint64, o Owner) {
	for _, link := range links {
		h := uint32(link)
		if g.common(h) {
			g.note(h, o, 0)
		} else if domains := g.addDomain(h, o); len(domains) >= enoughDomains {
			for _, domain := range domains {
				g.note(h, domain, 0)
			}
		}
	}
}

// addDomain adds a domain to those that have had a contested link, and returns them all. A place has room for three, so
// they fill those of some hashes that follow from the link's.
func (g *Good) addDomain(h uint32, o Owner) (all []Owner) {
	for range (enoughDomains + severalOwners - 1) / severalOwners {
		h = h*0x9E3779B1 + 1
		if !slices.Contains(all, o) {
			g.note(h, o, 0)
		}
		p := g.find(h)
		for i := 0; p != nil && i < severalOwners; i++ {
			if one := p.sender(i); one != 0 && !slices.Contains(all, one) {
				all = append(all, one)
			}
		}
	}
	return all
}
