package redirect

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"sluice/internal/escaping"
)

// A wrapper is a service's link, with the one place from which that service takes the target.
type wrapper struct {
	hosts string         // with all below them, so nobody else may be able to serve pages there
	place *regexp.Regexp // matches what follows the host
	read  func(group string) string
}

// wrappers is model-written. It lacks the gateways that only hint at their target, as a sender can change the hint.
var wrappers = []wrapper{
	{"safelinks.protection.outlook.com safelinks.protection.office365.us", matchQuery(`[^?#]*`), readField("url")},
	{"protection.sophos.com clicktime.symantec.com protect2.fireeye.com urlsand.esvalabs.com", matchQuery(`[^?#]*`), readField("u")},
	{"cudasvc.com", matchQuery(`/url`), readField("a")},
	{"trendmicro.com", matchQuery(`/wis/clicktime/v1/query`), readField("url")},
	{"linklock.titanhq.com", matchQuery(`/analyse`), readField("url")},
	{"google.com", matchQuery(`/url`), readField("q", "url")},
	{"facebook.com", matchQuery(`/l\.php`), readField("u")},
	{proofpointHosts, matchQuery(`/v1/url`), readField("u")},
	{proofpointHosts, matchQuery(`/v2/url`), func(query string) string { return readField("u")(undash.Replace(query)) }},
	{proofpointHosts, regexp.MustCompile(`^/v3/__(.+__;.*)`), proofpoint3},
	{"protect.checkpoint.com url.avanan.click", regexp.MustCompile(`^/v2/(?:r\d+/)?___(.+)___\.`), strings.Clone},
	{"secure-web.cisco.com", regexp.MustCompile(`^/[^/?#]+/([^/?]+)`), escaping.Unescape},
	{"awstrack.me", regexp.MustCompile(`(?i)^/C?L0/([^/?]+)`), escaping.Unescape},
	{"google.com", regexp.MustCompile(`^/amp/(?:s/)?(.+)`), strings.Clone},
	{"cdn.ampproject.org", regexp.MustCompile(`^/c/(?:s/)?(.+)`), strings.Clone},
}

const proofpointHosts = "urldefense.com urldefense.us urldefense.proofpoint.com"

// misleading matches what makes a link lead elsewhere than it seems to: a path that climbs out of the wrapper's, or a
// second end of the target.
var misleading = regexp.MustCompile(`^[^?]*/(?i:\.|%2e){2}([/?#]|$)|__;.*__;|___\..*___\.`)

// FindTarget returns the address to which a known service leads a link, or "" if that is not certain. It may lack its
// scheme. Unlike Inner and ShapeTarget, it ignores an address that a sender has added for show.
func FindTarget(host, rest string) string {
	if misleading.MatchString(rest) {
		return ""
	}
	if w := findWrapper(host, rest); w != nil {
		return w.read(w.place.FindStringSubmatch(rest)[1])
	}
	if plain := escaping.Unescape(rest); strings.Contains(plain, "_x_tr_hp=") || strings.Contains(plain, "_x_tr_enc=") {
		return "" // these fields change the host of a translation
	}
	return Translated(Host{Name: host}, rest)
}

// IsWrapper reports whether a link is one by which a known service leads elsewhere.
func IsWrapper(host, rest string) bool { return findWrapper(host, rest) != nil }

func findWrapper(host, rest string) *wrapper {
	h := Host{Name: FoldGoogle(host)}
	for i, w := range wrappers {
		if slices.ContainsFunc(strings.Fields(w.hosts), h.isAt) && w.place.MatchString(rest) {
			return &wrappers[i]
		}
	}
	return nil
}

func matchQuery(path string) *regexp.Regexp { return regexp.MustCompile(`^` + path + `\?([^#]*)`) }

// readField returns a reader of the field with one of these names. If a query has several, it is not known which counts.
func readField(names ...string) func(query string) string {
	return func(query string) string {
		var values []string
		for field := range strings.SplitSeq(query, "&") {
			if name, value, _ := strings.Cut(field, "="); value != "" && slices.Contains(names, strings.ToLower(escaping.Unescape(name))) {
				values = append(values, escaping.Unescape(value))
			}
		}
		if len(values) != 1 {
			return ""
		}
		return cmp.Or(Decoded(values[0][:escaping.CodeLen(values[0])]), values[0])
	}
}
