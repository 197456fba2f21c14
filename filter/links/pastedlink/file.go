package pastedlink

import (
	"cmp"

	"sluice/filter/links/redirect"
	"sluice/filter/sites/gateway"
	"sluice/policy/banlist"
)

// ReadFileEntry is ReadEntry for the configuration file. A file is read anew at each start and must go on banning the
// same, so its links are unwrapped as in 0.8.0, which takes more of them for wrappers.
func ReadFileEntry(k banlist.Kind, line string) (entry, doubt string, err error) {
	entry, doubt, err = banlist.Kinds[k].Read(line)
	if k != banlist.Link {
		return entry, doubt, err
	}
	l, err := read(line, guessTarget)
	return l.chooseEntry(l.isListed()), doubt, err
}

// guessTarget is the finder that believes whatever looks like a wrapper.
func guessTarget(name, rest string) (target string, leads bool) {
	host, rest := redirect.Host{Name: name, Form: gateway.FormAt(name)}, defanged.ReplaceAllString(rest, "http")
	if redirect.FoldGoogle(name) == name { // 0.8.0 knew only google.com
		target = cmp.Or(redirect.Translated(host, rest), redirect.ShapeTarget(host, rest))
	}
	if target != "" {
		return target, true
	}
	redirect.Inner(rest, func(url string) bool { target = url; return false })
	return target, redirect.Redirects(host, rest)
}
