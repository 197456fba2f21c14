// Package pastedlink finds out what somebody means who bans a link that was copied from a message.
//
// Such a link is often a gateway's or a redirector's, with the real one inside it, or it leads to one page of a host that
// many share. The console asks in doubtful cases. [ReadEntry] decides for a program, and [ReadFileEntry] for a file.
package pastedlink

import (
	"cmp"
	"regexp"
	"strings"

	"sluice/filter/links/redirect"
	"sluice/filter/sites"
	"sluice/filter/sites/gateway"
	"sluice/mail/dnsname"
	"sluice/policy/banlist"
)

// maxLayers is the number of wrappers that are removed: 50, as for links in mail.
const maxLayers = 50

// A Link has the entries that could ban a link. At least one of them is set.
type Link struct {
	Host string // "": it cannot be banned, or the text asks for the page
	Page string // "": the link has nothing but a host
	// Wrapper is the Page of the innermost link that was removed from around it, or "".
	Wrapper string
	// Inside is a link within it, to which it is not known to lead. May be nil.
	Inside *Link
}

var (
	defanged = regexp.MustCompile(`(?i)hxxp`)
	// counted matches the links by which SendGrid counts clicks under its customers' names.
	counted = regexp.MustCompile(`^page:[^/]+/(ls|wf)/click\?`)
	// webScheme matches a scheme with any number of slashes, as browsers read it. QUIRK: Check Point leaves only one.
	webScheme = regexp.MustCompile(`(?i)^h(tt|xx)ps?:[/\\]*`)
	// personal matches a page whose query names a recipient and cannot choose the page: it has nothing else, or the path is a
	// file's. Otherwise a sender could add an address to watch?v=ID, and have all videos banned.
	personal = regexp.MustCompile(`^page:[^/]+/[^?]+(\.html?\?.*@.*|\?([^&/]*@[^&/]*&?)+)$`)
)

// Read returns the link in a line, without the gateways and redirectors around it.
func Read(line string) (Link, error) {
	l, err := read(webScheme.ReplaceAllString(line, "https://"), findTarget)
	if l.Page == strings.TrimSpace(line) { // programs send stored entries back
		return l, err
	}
	for one := &l; one != nil; one = one.Inside {
		if personal.MatchString(one.Page) && DoubtPage(one.Page) == "" && !one.isWrapper() {
			one.Page, _, _ = strings.Cut(one.Page, "?")
		}
	}
	return l, err
}

// A finder returns an address within a link, or "", and whether the link leads there.
type finder func(host, rest string) (target string, leads bool)

// findTarget is the finder that believes only the services themselves.
func findTarget(host, rest string) (target string, leads bool) {
	target = redirect.FindTarget(host, rest)
	leads = target != ""
	if !leads {
		target, _ = guessTarget(redirect.FoldGoogle(host), rest)
	}
	return webScheme.ReplaceAllString(target, "https://"), leads
}

func read(line string, find finder) (Link, error) {
	if _, isPage := banlist.CutPagePrefix(line); isPage {
		page, err := banlist.NormalLink(line)
		return Link{Page: page}, err
	}
	return unwrap(strings.ReplaceAll(line, "&amp;", "&"), find, maxLayers)
}

func unwrap(text string, find finder, layers int) (l Link, err error) {
	name, rest, _ := banlist.SplitLink(text) // NormalLink has its error
	l.Host, err = banlist.NormalLink(text)
	l.Page = banlist.NamePage(name, rest)
	if l.Host == "" && l.Page == "" {
		return Link{}, err
	}
	target, leads := find(name, rest)
	if target == "" || layers == 0 {
		return l, nil
	}
	switch inner, err := unwrap(strings.ReplaceAll(target, " ", "%20"), find, layers-1); {
	case err != nil: // the outer link is all that is known
	case leads:
		inner.Wrapper = cmp.Or(inner.Wrapper, l.Page)
		return inner, nil
	default:
		l.Inside = &inner
	}
	return l, nil
}

// DoubtPage returns why the entry for a page may not stop the mail, or "".
func DoubtPage(page string) string {
	if host, isPage := banlist.HostOfPage(page); isPage && (gateway.FormAt(host) != 0 || gateway.IsCounter(host) || counted.MatchString(page)) {
		return banlist.HiddenTarget
	}
	return ""
}

// IsShared reports whether the built-in lists know that many people's links have this host.
func (l Link) IsShared() bool {
	return l.isListed() || l.isWrapper() || redirect.FoldGoogle(l.Host) != l.Host
}

// isWrapper reports whether the link is still a known redirector's, since its target could not be read.
func (l Link) isWrapper() bool {
	host, rest, _ := strings.Cut(strings.TrimPrefix(l.Page, banlist.PagePrefix), "/")
	return redirect.IsWrapper(host, "/"+rest)
}

func (l Link) isListed() bool {
	return sites.IsSharedHost(sites.Default(), l.Host, dnsname.Domain(l.Host)) || gateway.IsCounter(l.Host) || DoubtPage(l.Page) != ""
}

// ReadEntry reads an entry where nobody can be asked. A plain link bans its host, even a shared one, as it always has. But a
// gateway, and a shared host that only unwrapping has found, are spared: the entry is for one page.
func ReadEntry(k banlist.Kind, line string) (entry, doubt string, err error) {
	entry, doubt, err = banlist.Kinds[k].Read(line)
	if k != banlist.Link {
		return entry, doubt, err
	}
	l, err := Read(line)
	if l.isWrapper() {
		return l.Page, doubt, err
	}
	return l.chooseEntry(l.IsShared()), doubt, err
}

func (l Link) chooseEntry(isShared bool) string {
	if l.Host == "" || DoubtPage(l.Page) != "" || isShared && (l.Wrapper != "" || l.Inside != nil) {
		return cmp.Or(l.Page, l.Wrapper, l.Host)
	}
	return l.Host
}
