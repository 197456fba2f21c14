package links

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/filter/links/redirect"
	"sluice/internal/escaping"
	"sluice/mail/unpack"
)

// Browsers treat a picture in SVG like a page, and run its scripts. Phishing uses that; few other
// pictures have scripts, and none has a form.

// isSVG reports whether a part is a picture in SVG.
func isSVG(p *filter.Part) bool {
	return slices.Contains(p.Types, unpack.TypeSVG) || slices.Contains(p.Declared, "image/svg+xml") ||
		slices.ContainsFunc(p.Names, func(name string) bool { return strings.HasSuffix(strings.ToLower(name), ".svg") })
}

// pictureTag notes a tag that a picture does not need. Scripts are judged by their content.
func (p *page) pictureTag(name []byte) {
	prefixed := false
	if colon := bytes.LastIndexByte(name, ':'); colon >= 0 {
		name, prefixed = name[colon+1:], true
	}
	switch string(name) {
	case "script":
		if prefixed { // else its content is collected
			p.active("script")
		}
	case "form", "input":
		p.active("form")
	case "iframe", "embed", "object":
		p.active("frame")
	case "meta":
		p.active("redirect") // the only use of a meta tag in a picture
	}
}

// pictureScript notes a script, and whether it redirects.
func (p *page) pictureScript(b []byte) {
	if !p.svg {
		return
	}
	for _, leads := range [...]string{"location", "window.open", "http-equiv"} {
		if bytes.Contains(b, []byte(leads)) {
			p.active("redirect")
			return
		}
	}
	p.active("script")
}

// leaving matches code that replaces the page, or runs what it has decoded. Charts only read their address.
var leaving = regexp.MustCompile(`(?:^|[^\w\s]|\n)\s*location(?:\.href)?\s*=[^=]|location\.(?:href\s*=[^=]|(?:replace|assign)\s*\()|\[["']location["']]|location\[|` +
	`(?:eval|Function|open|write)\s*\(\s*(?:window\.)?(?:atob|unescape|decodeURI|String\.fromCharCode)`)

// startScript notes a script that leads away from a picture without a click. That of a file is judged at its end.
func (p *page) startScript(b []byte) {
	if p.svg && leaving.Match(b) {
		p.s.note(leavingPicture, p.place(nil), "")
	} else if p.isFile() {
		p.departure.addScript(b)
	}
}

// startRefresh is startScript for a meta refresh.
func (p *page) startRefresh(z *tokenizer, delay, url []byte) {
	if p.svg {
		p.s.note(leavingPicture, p.place(nil), "")
	} else if p.isFile() && z.depth == 0 {
		p.departure.addRefresh(delay, url)
	}
}

// active notes that the picture has active content.
func (p *page) active(detail string) {
	if p.svg {
		p.s.note(activePicture, p.place(nil), detail)
	}
}

// codedAddresses handles the addresses that a script has in base64.
func (p *page) codedAddresses(b []byte) {
	const http = "aHR0c"
	if !bytes.Contains(b, []byte(http)) {
		return
	}
	script := string(b)
	for at := 0; ; {
		i := strings.Index(script[at:], http)
		if i < 0 {
			return
		}
		at += i
		code := script[at:min(at+urlSize, len(script))]
		code = code[:escaping.CodeLen(code)]
		if url := redirect.Decoded(code); url != "" {
			p.s.take(p.place(nil), []byte(url), 0)
		}
		at += len(code)
	}
}
