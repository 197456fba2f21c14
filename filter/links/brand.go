package links

import "sluice/internal/parse/escaping"

// Package traits decides whether a message under a brand's name is the brand's own. This file tells it where the
// message leads its reader.

// addWay notes an address that readers can click. If it has a host, s.canon has it. Each place counts: the address may
// have been seen before where nobody clicks it.
func (s *scanner) addWay(at place, raw []byte, hasHost bool) {
	sum, c := s.traits.sum, &s.canon
	switch {
	case hasHost:
		if host := s.findHost(); !s.isOwn(host.domain) {
			rest := string(c.out[c.hostEnd:])
			if len(c.fragment) > 0 {
				rest += "#" + string(c.fragment)
			}
			sum.AddPage(host.name, rest, at.decoy)
		}
	case hasPrefixFold(raw, "mailto:"):
		sum.AddText([]byte(" " + escaping.Unescape(string(raw)) + " "))
	case scheme(c.trim(raw)) > 0: // such as tel: or javascript:
		sum.AddDetour()
	}
}

// judgeWays notes the ways besides links that the text so far has. Call it at the end of each part.
func (s *scanner) judgeWays() {
	t := &s.traits
	mayShowMore := s.notes[pictureOnly].state != 0 || t.freePicture || s.full
	if mayShowMore {
		t.sum.AddDetour()
	}
	t.sum.JudgeText(s.isOwn)
}
