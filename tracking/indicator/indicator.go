// Package indicator reads the links and the hashes of files that somebody pastes from a security warning.
package indicator

import (
	"crypto/sha256"
	"encoding/hex"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/net/publicsuffix"

	"sluice/filter/links/pastedlink"
	"sluice/internal/textfile"
	"sluice/mail/dnsname"
	"sluice/policy/banlist"
)

const (
	// Most is the largest number of links and hashes in one text: 50. The result names each.
	Most = 50
	// longestText is 16 KiB, since the text goes into the URL of its result.
	longestText = 16 << 10
)

// A List has what a text names.
type List struct {
	Hosts  []string // of links, without the gateways around them
	Hashes [][]byte // of any kind; the length tells which
	// IsPlain means that the text has only bare names, which may as well be those of senders.
	IsPlain bool
	// IsWarning means that it has a masked link or a SHA-256, which other texts hardly have.
	IsWarning bool
	LeftOut   []string // its other words
}

var (
	label     = regexp.MustCompile(`(?i)(^|\s)((file|sha-?(1|256|512)|md5|hash|url|link|domain|host|ip)(\s*[:=]\s*|\s+))+`)
	maskedDot = regexp.MustCompile(`(?i) ?[\[({] ?(\.|dot) ?[\])}] ?`)
	bullet    = regexp.MustCompile(`(^|\s)([-*+–—]|\d\d?[.)])\s|[•◦▪●]|(^|\s)·`)
	masked    = regexp.MustCompile(`(?i)hxxp|` + maskedDot.String())
	// wordPart matches the links, names and hashes within a word, as in a table's row or in JSON.
	wordPart = regexp.MustCompile(`(?i)h(tt|xx)ps?\[?:[^"<>]+|[\pL\d][\pL\d.@_+-]*(/[^"<>]*)?`)
	listItem = regexp.MustCompile(`[,;|]*[^,;|]+`)
	// hashSizes are those of MD5, SHA-1, SHA-256, SHA-384 and SHA-512, in bytes.
	hashSizes = []int{16, 20, 32, 48, 64}
)

// Read returns what a text names. Beside other words, bare names are not enough: the text is then about senders.
func Read(text string) (l List, ok bool) {
	if len(text) > longestText {
		return l, false
	}
	text = textfile.Clean(strings.Join(strings.Fields(text), " "))
	bare := maskedDot.ReplaceAllString(text, ".")
	bare = label.ReplaceAllString(bullet.ReplaceAllString(bare, " "), " ")
	l.IsPlain, l.IsWarning = true, masked.MatchString(text)
	for _, word := range splitList(bare) {
		if l.add(word) {
			continue
		}
		for _, part := range wordPart.FindAllString(word, -1) {
			if !l.add(part) {
				l.LeftOut = append(l.LeftOut, part)
			}
		}
	}
	isAboutSenders := l.LeftOut != nil && l.IsPlain && !l.IsWarning
	if n := len(l.Hosts) + len(l.Hashes); n == 0 || n > Most || isAboutSenders {
		return List{}, false
	}
	l.IsPlain = l.IsPlain && bare == text
	return l, true
}

// splitList returns the words of a text. A link can have commas and the like itself, so they end a word only before
// another link or hash.
func splitList(text string) (words []string) {
	for field := range strings.FieldsSeq(text) {
		for i, piece := range listItem.FindAllString(field, -1) {
			next := strings.TrimSpace(label.ReplaceAllString(strings.TrimLeft(piece, ",;|"), ""))
			if i == 0 || new(List).add(next) {
				words = append(words, next)
			} else {
				words[len(words)-1] += piece
			}
		}
	}
	return words
}

// add adds a link or a hash, and reports whether the word is one.
func (l *List) add(word string) bool {
	word = strings.Trim(word, "\"'`“”„<>(),;.")
	if hash, err := hex.DecodeString(word); err == nil && slices.Contains(hashSizes, len(hash)) {
		l.Hashes, l.IsPlain, l.IsWarning = append(l.Hashes, hash), false, l.IsWarning || len(hash) == sha256.Size
		return true
	}
	host, _, err := banlist.SplitLink(word)
	if err != nil || !isHost(host) {
		return false
	}
	if link, err := pastedlink.Read(word); err == nil && link.Host != "" {
		host = link.Host
	}
	l.Hosts, l.IsPlain = append(l.Hosts, host), l.IsPlain && !strings.Contains(word, "/")
	return true
}

// isHost tells a host from a name such as invoice.pdf, by its ending. RFC 2606 and RFC 6762 have those that no registry has.
func isHost(name string) bool {
	dot := strings.LastIndexByte(name, '.')
	suffix, isKnown := publicsuffix.PublicSuffix(name)
	isKnown = isKnown || strings.Contains(suffix, ".") || slices.Contains([]string{"test", "example", "invalid", "local"}, suffix)
	return dnsname.IsIP(name) || dot > 0 && isKnown
}
