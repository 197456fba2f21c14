package reported

import (
	"slices"

	"sluice/filter/sender"
	"sluice/fingerprint"
)

// A lure is a few words and a link. Once its greeting changes, too little of its text is left for the catalogue. So a
// report of staff also tags short mail that has nearly all that text, and the very same links.

const (
	// lureKind is the Kind of such a match. The catalogue never returns it.
	lureKind = fingerprint.Campaign + 1
	// lureHits is the least number of hashes that the texts share: 8, as in the list of copies.
	lureHits = 8
	// lureChanges is the number of hashes that either text may have alone: 4, for a name in the greeting and one at the
	// end. With more, a common signature would be enough.
	lureChanges = 4
	// longText is the number of hashes of which half are enough for the catalogue: 24.
	longText = 24
)

// IsShort reports whether a message has so little text that a small change can hide a copy.
func IsShort(s *fingerprint.Sketch) bool { return len(s.Text) < longText }

// hashLure returns one hash of all links of a lure, or 0 if s is nil or no lure. One link in common would not do, as
// that may be in a signature.
func hashLure(s *fingerprint.Sketch) (links uint64) {
	if s == nil || !IsShort(s) || len(s.Text) < lureHits {
		return 0
	}
	for _, link := range s.Links {
		links ^= link
	}
	return links
}

// ReplaceSketch notes that the sketch of a campaign has changed. Either may be nil.
func (x *Index) ReplaceSketch(id fingerprint.ID, before, now *fingerprint.Sketch) {
	x.mu.Lock()
	defer x.mu.Unlock()
	old := hashLure(before)
	delete(x.lures[old], id)
	if len(x.lures[old]) == 0 {
		delete(x.lures, old)
	}
	links := hashLure(now)
	if links == 0 {
		return
	}
	if x.lures == nil {
		x.lures = map[uint64]map[fingerprint.ID][]uint32{}
	}
	if x.lures[links] == nil {
		x.lures[links] = map[fingerprint.ID][]uint32{}
	}
	x.lures[links][id] = now.Text
}

// FindLures returns the campaigns of the lures that staff have reported, and of which a message is a copy.
func (x *Index) FindLures(s *fingerprint.Sketch) (found []fingerprint.ID) {
	x.mu.RLock()
	defer x.mu.RUnlock()
	for id, text := range x.lures[hashLure(s)] {
		shared := 0
		for _, h := range text {
			if slices.Contains(s.Text, h) {
				shared++
			}
		}
		isReported := slices.ContainsFunc(x.lists[key{kind: ofCopies, campaign: id}], func(r *Record) bool { return r.Thorough })
		if isReported && shared >= lureHits && max(len(text), len(s.Text))-shared <= lureChanges {
			found = append(found, id)
		}
	}
	slices.Sort(found)
	return found
}

// AddLures adds to m the lures of which its sketch is a copy.
func (x *Index) AddLures(m *Message, s *fingerprint.Sketch, c *fingerprint.Catalogue) {
	for _, id := range x.FindLures(s) {
		at := slices.IndexFunc(m.Matches, func(old fingerprint.Match) bool { return old.ID == id })
		if at >= 0 && m.Matches[at].Kind == fingerprint.Campaign {
			continue
		}
		m.MayBeImitated = m.MayBeImitated || at >= 0 && m.Matches[at].WrittenBy(m.Sender) || linksTo(s, sender.Carrier(m.Account), c)
		m.Matches = append(slices.Clip(m.Matches), fingerprint.Match{ID: id, Kind: lureKind})
	}
}

// linksTo reports whether a message has a link to a registered domain.
func linksTo(s *fingerprint.Sketch, domain string, c *fingerprint.Catalogue) bool {
	b := c.Builder()
	defer b.Close()
	b.Link(domain, domain, "")
	return slices.ContainsFunc(b.Finish().Links, func(link uint64) bool { return slices.Contains(s.Links, link) })
}
