package links

import (
	"strings"

	"sluice/filter/links/redirect"
	"sluice/filter/sites/gateway"
)

// maxLayers is the depth down to which nested addresses are followed: 50.
const maxLayers = 50

// manyLayers is the largest number of redirectors around a link in ordinary mail: 3, such as those
// of two filters and a service that counts clicks.
const manyLayers = 3

// look examines a new link: the site that it leads to, and the addresses inside it.
func (s *scanner) look(at place, h *knownHost, rest, fragment string, depth int) {
	if at.neutral {
		s.unwrap(at, h, rest, depth)
		return
	}
	domain := h.domain
	if sum := s.traits.sum; at.decoy {
		sum.Decoys = true
	} else {
		addOnce(sum.Sites[:], domain)
	}
	if !at.passive {
		s.site(at, h, rest, depth)
	} else if domain == s.traits.from && !at.decoy {
		s.traits.ownPicture = true
	}
	if at.part.HTML && !s.isOwn(domain) {
		s.traits.calls(rest)
		s.traits.calls(fragment)
	}
	if target := redirect.Translated(h.outer(), rest); target != "" {
		s.layer(at, target, domain, depth)
	}
	if target := redirect.ShapeTarget(h.outer(), rest); target != "" {
		s.layer(at, target, domain, depth)
	}
	s.unwrap(at, h, rest, depth)
	if fragment != "" {
		s.unwrap(at, h, fragment, depth)
	}
}

// unwrap handles the addresses in rest, which is a part of a link to h.
func (s *scanner) unwrap(at place, h *knownHost, rest string, depth int) {
	redirect.Inner(rest, func(url string) bool {
		at.decoy = at.decoy || !redirect.Redirects(h.outer(), rest)
		s.layer(at, url, h.domain, depth)
		return !s.full
	})
}

// layer handles one address inside a link to domain.
func (s *scanner) layer(at place, url, domain string, depth int) {
	if depth > maxLayers || s.full {
		return
	}
	if depth > manyLayers {
		s.note(layers, at, "")
	}
	c := &s.canon
	if !c.parse([]byte(url)) {
		return
	}
	if oneSlash(url) {
		c.tricks &^= oddSlashes
	}
	s.judge(at, c.tricks)
	got, known := s.recall(at, depth+1)
	if !known {
		got = s.add(at, depth+1)
	}
	if got != "" && got != domain && !at.neutral {
		s.note(redirector, at, "")
	}
}

// oneSlash reports whether one slash follows the scheme of an address. QUIRK: servers merge two
// slashes in a path, and so do some of the services that put their own address around every link.
func oneSlash(url string) bool {
	_, rest, _ := strings.Cut(url, ":")
	return len(rest) > 1 && rest[0] == '/' && rest[1] != '/' && rest[1] != '\\'
}

// shownLayers is the number of layers that leadsTo searches: 8, more than ordinary mail has. It
// is called for each anchor, so it must be cheap.
const shownLayers = 8

// leadsTo reports whether the link href contains an address in domain. That in From would excuse the message, so
// the link must be known to lead there.
func (s *scanner) leadsTo(domain, href string) (found bool) {
	level := []string{href}
	for depth := 0; depth < shownLayers && len(level) > 0; depth++ {
		var next []string
		for _, url := range level {
			leads := func(url string) bool {
				if s.canon.parse([]byte(url)) {
					found = s.findHost().domain == domain
				}
				next = append(next, url)
				return !found && len(next) < shownLayers
			}
			_, rest, _ := strings.Cut(url, "/")
			rest = strings.TrimPrefix(rest, "/")
			n := redirect.HostLen(rest)
			h := &knownHost{name: strings.ToLower(rest[:n])}
			h.form = gateway.FormAt(h.name)
			if target := redirect.ShapeTarget(h.outer(), rest[n:]); target != "" && !leads(target) {
				break
			}
			if domain != s.traits.from || redirect.Redirects(h.outer(), rest[n:]) {
				redirect.Inner(rest, leads)
			}
			if found {
				return true
			}
		}
		level = next
	}
	return found
}
