package links

import (
	"bytes"

	"sluice/filter/internal/boilerplate"
	"sluice/filter/internal/phrases"
	sums "sluice/filter/internal/traits"
)

// largeFiles has the anchors that a program may have put in place of files. Only the whole message shows whether they count.
type largeFiles struct {
	anchors []fileAnchor // up to one more than fewLinks
	named   bool         // Outlook adds further anchors without text
}

type fileAnchor struct{ domain, href string }

// classifyAnchor returns why a program has added the open anchor, or "".
func (p *page) classifyAnchor() boilerplate.Kind {
	a := &p.anchor
	kind, text := boilerplate.KindOf(a.href), bytes.TrimSpace(a.text)
	hasOwnPicture := a.picture == large || a.picture == unsized && (!a.icon || a.pictures > 1)
	// QUIRK: the names of Google's documents have no extension.
	isDocument := a.icon && hasPrefixFold(a.href, "https://docs.google.com/") && p.showsAddress(text) == nil
	switch {
	case kind == boilerplate.Signature: // see maySign
		return ""
	case kind != boilerplate.File:
	case p.s.traits.plain == 0: // these programs write a text version first
		return ""
	case a.long, a.hidden, hasOwnPicture, len(text) > 0 && !isDocument && !boilerplate.NamesFile(text):
		return ""
	}
	return kind
}

func (f *largeFiles) add(domain string, href, text []byte) {
	f.named = f.named || len(bytes.TrimSpace(text)) > 0
	if len(f.anchors) <= fewLinks {
		f.anchors = append(f.anchors, fileAnchor{domain, string(href)})
	}
}

// countFiles counts those anchors like any other, unless the author writes openly and urges nothing.
func (s *scanner) countFiles(p sums.Proof) {
	t := &s.traits
	if s.files.named && !t.sum.Urges && !t.wording.Cues.Has(phrases.Unlock) && t.writesOpenly(p) {
		return
	}
	for _, a := range s.files.anchors {
		t.ownLinks.add([]byte(a.href), a.domain, t.from, false)
		t.countAnchor([]byte(a.href), nil)
		addOnce(t.targets[:], a.domain)
	}
}

// discountFooter takes a footer's words off the length of the page, which would excuse a lone link or picture.
func (p *page) discountFooter() {
	if !p.hasFooter {
		return
	}
	countLetters := func(b []byte) int { return len(b) - bytes.Count(b, blank) }
	text := bytes.Join(bytes.Fields(bytes.ToLower(p.hidden.shown)), blank)
	all := countLetters(text)
	if own := countLetters(boilerplate.Remove(text)); own < muchText {
		p.letters = max(0, p.letters-(all-own))
	}
}

var blank = []byte(" ")

// isFileName reports whether a host without scheme and path is more likely a file, though its ending is a top-level domain.
func isFileName(host []byte) bool {
	ending := host[bytes.LastIndexByte(host, '.')+1:]
	return (bytes.EqualFold(ending, []byte("zip")) || bytes.EqualFold(ending, []byte("mov"))) && !hasPrefixFold(host, "www.")
}
