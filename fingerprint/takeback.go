package fingerprint

import (
	"slices"
	"sync/atomic"
)

// TakeBack forgets what a reported message and its copies have taught. Two things stay: passages
// that messages with other text have too, and the claim of a sender who had sent the text repeatedly
// before anybody else did, unless loses reports true for him.
func (g *Good) TakeBack(s *Sketch, loses func(Owner) bool) {
	g.turn()
	g.writing.Lock()
	defer g.writing.Unlock()
	own := slices.DeleteFunc(slices.Clone(s.Text), g.isPassage)
	known := 0
	for _, h := range own {
		if g.has(h) {
			known++
		}
	}
	switch {
	case 2*known >= len(own):
	case isExcerpt(s.Text): // of a long message only a few hashes were learned
		own = slices.DeleteFunc(own, g.common)
	default:
		own = nil // no copy was learned: these are phrases that many use
	}
	if id := half(s.Exact, 8); id != 0 {
		own = append(own, idHash(ID(id)))
	}
	for _, f := range s.Files {
		if h := uint32(fileKey(f)); !g.isPassage(h) {
			own = append(own, h)
		}
	}
	for _, l := range s.Links {
		if !g.common(uint32(l)) {
			own = append(own, uint32(l))
		}
	}
	for _, h := range own {
		g.forget(h, loses)
	}
}

// Disown is TakeBack for a message whose sender is not known: nobody keeps a claim to its text.
func (g *Good) Disown(s *Sketch) { g.TakeBack(s, func(Owner) bool { return true }) }

// forgetLink forgets a link of a campaign, unless it is a sender's own: phishing links to real pages.
func (g *Good) forgetLink(link uint64) {
	g.writing.Lock()
	defer g.writing.Unlock()
	g.forget(uint32(link), func(Owner) bool { return false })
}

// forget removes a hash, or all its senders but the first if he has a claim and does not lose it.
// Call it with writing held.
func (g *Good) forget(h uint32, loses func(Owner) bool) {
	switch p := g.find(h); {
	case p == nil:
	case p.is(isClaimed) && !loses(p.sender(0)):
		for i := severalOwners - 1; i > 0; i-- {
			atomic.StoreUint32(&p[placeOwners+i], 0)
		}
	default:
		atomic.StoreUint32(&p[placeDay], 0)
	}
}

// Reported returns the part of a sketch that a report has to store: at most MostSketch octets in
// binary form. It leaves out passages that are common in good mail, if enough text remains.
func (c *Catalogue) Reported(s *Sketch) *Sketch {
	g := c.Good
	g.turn()
	g.preload(s.Text[:min(len(s.Text), rowText)])
	text := s.pick(func(h uint32) bool { return g.isPassage(h) && g.common(h) })
	if len(text) < leastDistinct {
		text = s.pick(nil)
	}
	files, links := s.Files[:min(len(s.Files), rowFiles)], s.Links[:min(len(s.Links), rowLinks)]
	return &Sketch{Marks: Marks{Text: text, Exact: s.Exact, Files: files, Links: links}, own: s.own}
}

// ReportedFrom is Reported for a message from a sender, named as for Good.Add, or "" if there is none.
// It also leaves out his template: the text, files and links that he has put around different texts
// in good mail. For that, s must come from a Builder.
func (c *Catalogue) ReportedFrom(s *Sketch, sender string) *Sketch {
	var part *Marks
	if c.Good.turn(); sender != "" {
		part = c.Good.withoutTemplate(&s.Marks, c.config.Seed.Owner(sender))
	}
	if part == nil {
		part = c.sharedExcerpt(s)
	}
	if part == nil {
		return c.Reported(s)
	}
	return c.Reported(&Sketch{Marks: *part, own: s.own})
}
