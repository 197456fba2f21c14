package links

import (
	"bytes"
	"strings"

	"sluice/filter/internal/boilerplate"
	"sluice/filter/internal/phrases"
	sums "sluice/filter/internal/traits"
	"sluice/filter/sites"
)

// maySign reports whether the open anchor is one that people put below their letters: to a site's front page, a profile,
// a chat, a map or a booking page. domain is where it leads.
func (p *page) maySign(domain string) bool {
	a, t := &p.anchor, &p.s.traits
	if t.plain == 0 || t.listed || a.picture == large { // mail programs write a text version first
		return false
	}
	_, address, _ := bytes.Cut(a.href, []byte("//"))
	host, path, _ := bytes.Cut(bytes.TrimPrefix(address, []byte("www.")), []byte("/"))
	isFront := bytes.EqualFold(host, []byte(domain)) && isFrontPage(path) && t.sites.Of(domain) == 0
	if boilerplate.KindOf(a.href) != boilerplate.Signature {
		return isFront && t.isCaption(a.text, domain)
	}
	path, _, _ = bytes.Cut(path, []byte("?"))
	isMap := bytes.HasPrefix(host, []byte("maps.")) || bytes.HasPrefix(path, []byte("maps/")) // its text is any street
	return isMap || t.isCaption(a.text, domain) || strings.Contains(joinWords(path), joinWords(a.text))
}

// isCaption reports whether the text of a link only says what is there: it names the site, the writer or a kind of page.
func (t *traits) isCaption(text []byte, domain string) bool {
	var words phrases.Reader
	words.Write(text)
	words.Break()
	shown, site := joinWords(text), spellDomain(domain)
	return words.Cues.Has(phrases.Caption) || shown == "" || shown == site || shown == strings.Join(t.sum.Name, "") ||
		len(site) > 3 && strings.Contains(shown, site) || bytes.Contains(bytes.ToLower(text), []byte(domain))
}

func joinWords(text []byte) string { return strings.Join(sites.Words(string(text)), "") }

// isFrontPage reports whether a path has at most a language.
func isFrontPage(path []byte) bool { return len(bytes.TrimRight(path, "/")) <= len("en") }

// spareSignature forgets the anchors of a calm letter whose author writes openly, if all may be his signature's.
func (t *traits) spareSignature(p sums.Proof) {
	cues := t.wording.Cues
	urges := t.sum.Urges || cues&(phrases.Prompt|phrases.Unlock) != 0 || cues.Has(phrases.Account|phrases.Trouble)
	if !t.beyondSignature && t.blank.href == "" && !urges && !t.sum.Misleads && t.writesOpenly(p) {
		t.anchors, t.secure, t.targets, t.ownLinks = 0, false, [fewLinks]string{}, ownLinks{}
	}
}
