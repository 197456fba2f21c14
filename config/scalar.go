package config

import (
	"cmp"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // containers without files have no time zones
	"unicode"
	"unicode/utf8"

	"sluice/internal/secrets"
	"sluice/policy"
)

// A notation is how settings of one Go type are written.
type notation struct {
	of   reflect.Type
	kind string // for the reference and for messages
	set  func(v reflect.Value, text string) error
}

// notations has the notation of every type that is not one of YAML's own.
var notations = byType(
	written("size", parseSize),
	written("duration", ParseDuration),
	written("rate", parseRate),
	written("number", parseNumber),
	written("text", func(text string) (*string, error) { return &text, nil }),
	written("secret", func(text string) (Secret, error) { return Secret(text), nil }),
	written("host name", parseHostName),
	written("host:port", parseListenAddress),
	written("host:port", parseServerAddress),
	written("addresses", parseEngineAddresses),
	written("IP address", parseIP),
	written("IP address", parseNameServer),
	written("IP range", parsePrefix),
	written("URL", parsePage),
	written("URL", parseFeedURL),
	written("picture", parseLogo),
	written("SHA-256", parsePin),
	written("public key", parseFeedKey),
)

func written[T any](kind string, parse func(text string) (T, error)) notation {
	return notation{reflect.TypeFor[T](), kind, func(v reflect.Value, text string) error {
		parsed, err := parse(text)
		if err == nil {
			v.Set(reflect.ValueOf(parsed))
		}
		return err
	}}
}

func byType(all ...notation) map[reflect.Type]notation {
	m := map[reflect.Type]notation{}
	for _, n := range all {
		m[n.of] = n
	}
	return m
}

// isScalar reports whether values of type t have a notation of their own.
func isScalar(t reflect.Type) bool { return notations[t].of != nil }

// checks has the functions that the tag check names. They return what is wrong with a text, or "".
var checks = map[string]func(key, text string) string{
	"address": func(key, text string) string {
		if _, err := policy.ParseMailbox(text); err != nil && text != "" {
			return fmt.Sprintf("%q: %v", key, err)
		}
		return ""
	},
	"time": func(_, text string) string {
		if _, err := time.Parse("15:04", text); err != nil {
			return fmt.Sprintf(`want a time of day such as "08:00", got %q`, text)
		}
		return ""
	},
	"zone": func(_, text string) string {
		if _, err := time.LoadLocation(text); err != nil {
			return fmt.Sprintf(`%q is no time zone; write "Europe/Berlin" or the like`, text)
		}
		return ""
	},
	"program": func(_, text string) string {
		if !programName.MatchString(text) {
			return fmt.Sprintf("%q has more than letters, digits, -, _, . and /", text)
		}
		return ""
	},
	"brand name": checkBrandName,
	"colour":     checkColour,
	"language":   checkLanguage,

	"secret": longEnough(32), // as package cluster demands
	"token":  longEnough(leastKey),
	"key": func(key, text string) string {
		if text == "" {
			return ""
		}
		return longEnough(leastKey)(key, text)
	},
}

// programName matches what parsers of Postfix's log read as the name of a program.
var programName = regexp.MustCompile(`^[a-zA-Z0-9._/-]+$`)

// leastKey is 128 bits: a shorter key can be found by trying all.
const leastKey = 16

func longEnough(least int) func(key, text string) string {
	return func(key, text string) string {
		if len(text) >= least {
			return ""
		}
		return fmt.Sprintf("%q is too short: it has %d bytes and needs %d; %s", key, len(text), least, MakeSecret)
	}
}

// MakeSecret is the part of a message that says how to make a secret.
const MakeSecret = `"openssl rand -hex 32" makes one`

// A Size is a count of octets.
type Size int64

var sizeUnits = []struct {
	name   string
	octets int64
}{
	// Largest first, so that String finds the shortest notation; KiB and its
	// kind before kB and its kind for the same reason.
	{"TiB", 1 << 40}, {"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10},
	{"TB", 1e12}, {"GB", 1e9}, {"MB", 1e6}, {"kB", 1e3}, {"B", 1},
}

func parseSize(text string) (Size, error) {
	if text == "0" {
		return 0, nil
	}
	digits := strings.TrimRight(text, "TGMKkiB")
	if n, err := strconv.ParseUint(digits, 10, 63); err == nil {
		for _, u := range sizeUnits {
			if text[len(digits):] != u.name {
				continue
			}
			if int64(n) > (1<<62)/u.octets {
				return 0, fmt.Errorf("size %q is too large", text)
			}
			return Size(int64(n) * u.octets), nil
		}
	}
	if meant := sizeMeant(text); meant != "" {
		return 0, fmt.Errorf("want a size with unit, got %q; write %s", text, meant)
	}
	return 0, fmt.Errorf(`want a size with unit, such as "256KiB", got %q`, text)
}

func (s Size) String() string {
	if s == 0 {
		return "0"
	}
	for _, u := range sizeUnits {
		if int64(s)%u.octets == 0 {
			return strconv.FormatInt(int64(s)/u.octets, 10) + u.name
		}
	}
	return "" // not reached: 1 divides everything
}

const day = 24 * time.Hour

// ParseDuration reads a duration as it is written in the configuration: as time.ParseDuration does,
// or in days. A negative duration is an error.
func ParseDuration(text string) (time.Duration, error) {
	if _, err := strconv.ParseFloat(text, 64); err == nil && text != "0" {
		return 0, fmt.Errorf(`duration %q has no unit; write "%ss" or the like`, text, text)
	}
	d, err := time.ParseDuration(text)
	if days, is := strings.CutSuffix(text, "d"); is {
		var n uint64
		n, err = strconv.ParseUint(days, 10, 16)
		d = time.Duration(n) * day
	}
	switch {
	case err == nil && d < 0:
		return 0, fmt.Errorf("duration %q is negative", text)
	case err == nil:
		return d, nil
	}
	if meant := durationMeant(text); meant != "" {
		return 0, fmt.Errorf("want a duration with unit, got %q; write %s", text, meant)
	}
	return 0, fmt.Errorf(`want a duration with unit, such as "10s", got %q`, text)
}

// FormatDuration returns d in the notation of the configuration: "30d", "5m".
func FormatDuration(d time.Duration) string {
	if d == 0 {
		return "0"
	}
	if d > day && d%day == 0 {
		return strconv.Itoa(int(d/day)) + "d"
	}
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

// A Rate allows Most events in the time Per, as a token bucket does.
type Rate struct {
	Most int
	Per  time.Duration
}

// longestRate is the longest time of a rate: a day. A restart forgets the counts.
const longestRate = 24 * time.Hour

func parseRate(text string) (Rate, error) {
	if text == "0" {
		return Rate{}, nil
	}
	count, per, _ := strings.Cut(text, "/")
	n, err := strconv.ParseUint(strings.TrimSpace(count), 10, 31)
	d, wrong := ParseDuration(strings.TrimSpace(per))
	if err != nil || n == 0 || wrong != nil || d == 0 {
		return Rate{}, fmt.Errorf("want a number and a time, got %q%s", text, orWrite(rateMeant(text)))
	}
	if d > longestRate {
		return Rate{}, fmt.Errorf("%q is for more than a day; want at most %s", text, FormatDuration(longestRate))
	}
	return Rate{Most: int(n), Per: d}, nil
}

func (r Rate) String() string {
	if r.Most == 0 {
		return "0"
	}
	return strconv.Itoa(r.Most) + "/" + FormatDuration(r.Per)
}

func parseNumber(text string) (float64, error) {
	n, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return 0, fmt.Errorf("want a number, got %q%s", text, orWrite(numberMeant(text)))
	}
	return n, nil
}

// A Secret is printed as "[redacted]".
type Secret string

const redacted = secrets.Redacted

// holdsSecret reports whether a setting of type t is a secret, or a list of them.
func holdsSecret(t reflect.Type) bool {
	return t == reflect.TypeFor[Secret]() || t == reflect.TypeFor[[]Secret]()
}

func (s Secret) String() string {
	if s == "" {
		return ""
	}
	return redacted
}

// A HostName is a domain name, which may have letters outside ASCII (RFC 6531).
type HostName string

func parseHostName(text string) (HostName, error) {
	if _, err := netip.ParseAddr(text); err == nil || !IsDomain(text) {
		return "", fmt.Errorf("%q is no host name%s", text, orWrite(domainMeant(text)))
	}
	return HostName(text), nil
}

// IsDomain reports whether s is made of labels of letters, digits, hyphens and underscores, or of
// UTF-8 (RFC 6531), within the lengths of RFC 1035 section 2.3.4.
func IsDomain(s string) bool {
	if s == "" || len(s) > 253 {
		return false
	}
	for label := range strings.SplitSeq(s, ".") {
		if label == "" || len(label) > 63 || label[0] == '-' || label[len(label)-1] == '-' {
			return false
		}
		if strings.ContainsFunc(label, func(r rune) bool {
			return !(r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' ||
				r == '-' || r == '_' || r >= utf8.RuneSelf && unicode.In(r, unicode.L, unicode.M, unicode.N))
		}) {
			return false
		}
	}
	return true
}

// A ListenAddress is IP:port, or :port for every address. It is empty for "none".
type ListenAddress string

func parseListenAddress(text string) (ListenAddress, error) {
	if text == "none" {
		return "", nil
	}
	if _, err := strconv.ParseUint(text, 10, 16); err == nil {
		return "", fmt.Errorf("want host:port, got %q; write %q for every address", text, ":"+text)
	}
	host, err := splitAddress(text)
	if err != nil {
		return "", err
	}
	if host != "" && host != "localhost" {
		if _, err := netip.ParseAddr(host); err != nil {
			_, port, _ := net.SplitHostPort(text)
			return "", fmt.Errorf("want an IP address to listen on, got %q; write %q for every address", text, ":"+port)
		}
	}
	return ListenAddress(text), nil
}

// A ServerAddress is a host name or IP address, and a port.
type ServerAddress string

func parseServerAddress(text string) (ServerAddress, error) {
	host, err := splitAddress(text)
	if err != nil {
		return "", err
	}
	if _, err := netip.ParseAddr(host); err != nil && !IsDomain(host) {
		return "", fmt.Errorf("%q in %q is neither a host name nor an IP address", host, text)
	}
	return ServerAddress(text), nil
}

func splitAddress(text string) (host string, err error) {
	host, port, err := net.SplitHostPort(text)
	meant := orWrite(addressMeant(text))
	switch {
	case strings.HasPrefix(text, "unix:"), strings.HasPrefix(text, "/"):
		return "", fmt.Errorf("want host:port, got %q; mail servers are reached over TCP", text)
	case err != nil && meant != "":
		return "", fmt.Errorf("want host:port, got %q%s or the like", text, meant)
	case err != nil:
		return "", fmt.Errorf("want host:port, got %q", text)
	}
	if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		return "", fmt.Errorf("%q in %q is no port%s", port, text, meant)
	}
	return host, nil
}

// EngineAddresses are the addresses of an antivirus engine. Package antivirus checks each of them.
type EngineAddresses []string

func parseEngineAddresses(text string) (EngineAddresses, error) {
	var all EngineAddresses
	for one := range strings.SplitSeq(text, ",") {
		one = strings.TrimSpace(one)
		if one != "" {
			all = append(all, one)
		}
	}
	return all, nil
}

func (a EngineAddresses) String() string { return strings.Join(a, ", ") }

func parseIP(text string) (netip.Addr, error) {
	addr, err := netip.ParseAddr(text)
	if err != nil {
		return addr, fmt.Errorf("%q is no IP address", text)
	}
	return addr, nil
}

// parseNameServer takes port 53 if none is given.
func parseNameServer(text string) (netip.AddrPort, error) {
	if addr, err := netip.ParseAddr(text); err == nil {
		return netip.AddrPortFrom(addr, 53), nil
	}
	server, err := netip.ParseAddrPort(text)
	if err != nil {
		return server, fmt.Errorf(`want the IP address of a resolver, such as "127.0.0.1" or "[::1]:5300", got %q`, text)
	}
	return server, nil
}

func parsePrefix(text string) (netip.Prefix, error) {
	if addr, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(addr, addr.BitLen()), nil
	}
	p, err := netip.ParsePrefix(text)
	if err != nil {
		if meant := prefixMeant(text); meant != "" {
			return p, fmt.Errorf("%q is no range of IP addresses%s", text, orWrite(meant))
		}
		return p, fmt.Errorf(`%q is no range of IP addresses; write "192.0.2.0/24" or "2001:db8::/32"`, text)
	}
	if p.Masked() != p {
		return p, fmt.Errorf("range %q has bits beyond its length; write %q", text, p.Masked())
	}
	return p, nil
}

// A PageURL is an absolute http or https URL.
type PageURL string

func parsePage(text string) (PageURL, error) {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return "", fmt.Errorf("%q is no http or https URL", text)
	}
	if strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return "", errors.New("the URL must be plain ASCII: it stands in SMTP replies")
	}
	return PageURL(text), nil
}

// parseStoreURL is parsePage for a store, which may be a folder. Package store checks the folder's path.
func parseStoreURL(text string) (PageURL, error) {
	if strings.HasPrefix(text, "/") {
		return "", fmt.Errorf("write a folder as %q", "file://"+text)
	}
	if u, err := url.Parse(text); err == nil && u.Scheme == "file" {
		return PageURL(text), nil
	}
	return parsePage(text)
}

func parseFeedURL(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	if err != nil || !(u.Scheme == "file" && u.Host == "" && u.Path+u.Opaque != "" || u.Scheme == "https" && u.Host != "") {
		return nil, errors.New(`want "file:/PATH" or an https URL`)
	}
	return u, nil
}

// A Pin is the SHA-256 of a public key.
type Pin = [sha256.Size]byte

func parsePin(text string) (Pin, error) {
	octets, err := hex.DecodeString(strings.ReplaceAll(text, ":", ""))
	if err != nil {
		octets, err = base64.StdEncoding.DecodeString(text)
	}
	if err != nil || len(octets) != sha256.Size {
		return Pin{}, fmt.Errorf("%q is no SHA-256 in hex or base64", text)
	}
	return Pin(octets), nil
}

func parseFeedKey(text string) (ed25519.PublicKey, error) {
	key, err := base64.StdEncoding.DecodeString(text)
	if err != nil || len(key) != ed25519.PublicKeySize {
		return nil, fmt.Errorf(`%q is no public key as "sluice feed key" prints it`, text)
	}
	return key, nil
}

// formatted returns a value in the notation of its type.
func formatted(v any) string {
	switch v := v.(type) {
	case time.Duration:
		return FormatDuration(v)
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	case *string:
		return *v
	case ListenAddress:
		return cmp.Or(string(v), "none")
	case netip.Addr:
		if !v.IsValid() {
			return ""
		}
	case *url.URL:
		return v.Redacted()
	case Pin:
		return hex.EncodeToString(v[:])
	case ed25519.PublicKey:
		return base64.StdEncoding.EncodeToString(v)
	}
	return fmt.Sprint(v)
}
