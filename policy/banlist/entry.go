package banlist

import (
	"errors"
	"net/netip"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/net/publicsuffix"

	"sluice/internal/textfile"
	"sluice/mail/dnsname"
)

// No error quotes the entry, as the file that it is from may be a secret. As sentences they are keys of package language.
var (
	errDamaged = errors.New("this has a damaged character")
	errPhrase  = errors.New("a word or phrase has 2 to 200 characters, with a letter or a digit")
	errNoLink  = errors.New("this is neither a domain nor a link")
	errAddress = errors.New("this is a mail address: block it as a sender, or write only its domain")
	errSuffix  = errors.New("anybody can get a name below this ending: write a whole domain")
	errNoPage  = errors.New("to ban one page, write its whole link")
)

// Warnings about links. They are keys of package language.
const (
	OwnDomain  = "This is in your own domains: replies that quote your links will be refused."
	SharedHost = "Many people share this site: good mail with links to it will be refused."
	// HiddenTarget is about the link of a gateway or of a service that counts clicks.
	HiddenTarget = "This link hides where it leads, and may differ in each copy: also report the message as spam."
)

// NormalWord returns a word or phrase on one line, with single blanks and without invisible characters.
func NormalWord(text string) (string, error) {
	text = strings.Join(strings.Fields(textfile.Clean(text)), " ")
	switch n := utf8.RuneCountInString(text); {
	case strings.ContainsFunc(text, func(r rune) bool { return r == utf8.RuneError || unicode.IsControl(r) }):
		return "", errDamaged
	case n < 2 || n > 200 || !strings.ContainsFunc(text, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }):
		return "", errPhrase
	}
	return text, nil
}

// refang undoes what reports do to links so that nobody clicks them. Any scheme is dropped, so hxxp needs no row.
var refang = strings.NewReplacer("[.]", ".", "(.)", ".", "{.}", ".", "[dot]", ".", "(dot)", ".", "[:]", ":", "[://]", "://", "[/]", "/", `\`, "/")

var (
	scheme = regexp.MustCompile(`^([A-Za-z][A-Za-z0-9+*-]*:)?//+`)
	port   = regexp.MustCompile(`:[0-9]*$`)
	// hostName has no last label that begins with a digit: that would be a part of an address.
	hostName = regexp.MustCompile(`^([a-z0-9_-]{1,63}\.)*[a-z][a-z0-9-]{0,62}$`)
)

// NormalLink returns the host of a link or a domain as filter.Link has it: a name in A-labels, or an IP address. A link
// after PagePrefix becomes the entry for its page.
func NormalLink(text string) (string, error) {
	link, isPage := CutPagePrefix(text)
	host, rest, err := SplitLink(link)
	if err != nil {
		return "", err
	}
	if isPage {
		if page := NamePage(host, rest); page != "" {
			return page, nil
		}
		return "", errNoPage
	}
	if suffix, _ := publicsuffix.PublicSuffix(host); suffix == host && !dnsname.IsIP(host) {
		return "", errSuffix
	}
	return host, nil
}

// SplitLink returns the host of a link as NormalLink does, even if it is a public suffix, and the path and all that follows it.
func SplitLink(text string) (host, rest string, _ error) {
	text = refang.Replace(strings.Trim(textfile.Clean(text), `<>"',;`))
	if strings.ContainsFunc(text, unicode.IsSpace) { // what follows would be lost
		return "", "", errNoLink
	}
	host = scheme.ReplaceAllString(text, "")
	isURL := host != text
	if end := strings.IndexAny(host, "/?#"); end >= 0 {
		if _, err := netip.ParsePrefix(host); err == nil { // a network would become its first address
			return "", "", errNoLink
		}
		host, rest = host[:end], host[end:]
	}
	if at := strings.LastIndexByte(host, '@'); at >= 0 && !isURL {
		return "", "", errAddress
	} else if at >= 0 {
		host = host[at+1:]
	}
	for _, host := range []string{host, port.ReplaceAllString(host, "")} {
		if ip, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil {
			return ip.Unmap().WithZone("").String(), rest, nil
		}
	}
	host = strings.Trim(dnsname.Fold(strings.Trim(strings.TrimPrefix(port.ReplaceAllString(host, ""), "*."), ".")), ".")
	if len(host) > 253 || !hostName.MatchString(host) {
		return "", "", errNoLink
	}
	return host, rest, nil
}
