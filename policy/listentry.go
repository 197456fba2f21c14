package policy

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strings"
	"unicode/utf8"
)

// Errors of List.Add. They do not quote the entry.
var (
	ErrEntry       = errors.New(`not an entry; write an address, a domain, ".y.test" for those below it, or a network`)
	ErrEntryNet    = errors.New(`not a network; write "192.0.2.0/24" or "2001:db8::/32"`)
	ErrEntryBits   = errors.New("the network has bits beyond its length")
	ErrEntryMany   = errors.New("after a network nothing may follow; a sender stands first")
	ErrEntryStar   = errors.New("never matches; write a domain without star and at sign for every sender there")
	ErrEntryAll    = errors.New("matches every sender")
	ErrEntryLength = errors.New("entry is longer than 4096 bytes")
)

// maxEntry is the longest entry, in octets: 4,096, enough for the longest address and about eighty
// networks.
const maxEntry = 4096

// A LineError is the error for one line of a list.
type LineError struct {
	Line int // from 1
	Err  error
}

func (e *LineError) Error() string { return fmt.Sprintf("line %d: %v", e.Line, e.Err) }
func (e *LineError) Unwrap() error { return e.Err }

// maxLineErrors is the number of bad lines after which reading stops: 20. By then it is clearly the
// wrong file.
const maxLineErrors = 20

// ReadEntries calls add for each entry of a file: one on each line, "#" begins a comment. It
// returns a *LineError for each refused entry, 20 at most, and an error of r, all joined.
func ReadEntries(r io.Reader, add func(entry string) error) error {
	var errs []error
	lines := bufio.NewScanner(r)
	lines.Buffer(make([]byte, 0, 64<<10), 64<<10)
	n := 0
	for lines.Scan() {
		n++
		line := lines.Bytes()
		if n == 1 {
			line = bytes.TrimPrefix(line, []byte("\ufeff")) // QUIRK: editors on Windows
		}
		if i := comment(line); i >= 0 {
			line = line[:i]
		}
		line = bytes.TrimSpace(line)
		if len(line) == 0 {
			continue
		}
		if err := add(string(line)); err != nil {
			errs = append(errs, &LineError{n, err})
			if len(errs) >= maxLineErrors {
				break
			}
		}
	}
	err := lines.Err()
	if errors.Is(err, bufio.ErrTooLong) {
		err = &LineError{n + 1, ErrEntryLength}
	}
	return errors.Join(append(errs, err)...)
}

// comment returns where the comment of a line begins, or -1. Only a "#" at the beginning or after a
// blank begins one, because local parts may have a "#".
func comment(line []byte) int {
	for i := 0; ; i++ {
		n := bytes.IndexByte(line[i:], '#')
		if n < 0 {
			return -1
		}
		i += n
		if i == 0 || line[i-1] == ' ' || line[i-1] == '\t' {
			return i
		}
	}
}

// parseEntry returns an entry's sender part in normal form, "" for any sender, and its networks.
func parseEntry(entry string) (sender string, networks []netip.Prefix, err error) {
	if isPlainEntry(entry) {
		return strings.Clone(entry), nil, nil // it may be a piece of a large text
	}
	return parseAnyEntry(entry)
}

func parseAnyEntry(entry string) (sender string, networks []netip.Prefix, err error) {
	if len(entry) > maxEntry {
		return "", nil, ErrEntryLength
	}
	if !utf8.ValidString(entry) {
		return "", nil, errNoUTF8
	}
	first, rest := cutSender([]byte(strings.TrimSpace(entry)))
	p, err := parseNetwork(string(first))
	switch {
	case err == nil && len(rest) > 0:
		return "", nil, ErrEntryMany
	case err != ErrEntryNet:
		return "", []netip.Prefix{p}, err
	}
	if sender, err = parseSender(string(first)); err != nil || len(rest) == 0 {
		return sender, nil, err
	}
	for word := range strings.FieldsFuncSeq(string(rest), betweenNetworks) {
		p, err := parseNetwork(word)
		if err != nil {
			return "", nil, err
		}
		networks = append(networks, p)
	}
	if len(networks) == 0 {
		return "", nil, ErrEntryNet
	}
	return sender, networks, nil
}

func betweenNetworks(r rune) bool { return r == ' ' || r == '\t' || r == ',' }

// cutSender splits an entry after its first word. A quoted local part may have blanks.
func cutSender(entry []byte) (sender, rest []byte) {
	from := 0
	if bytes.HasPrefix(entry, []byte(`"`)) {
		from = max(0, bytes.LastIndex(entry, []byte(`"@`)))
	}
	if i := bytes.IndexAny(entry[from:], " \t"); i >= 0 {
		return entry[:from+i], bytes.TrimSpace(entry[from+i:])
	}
	return entry, nil
}

// NormalEntry returns the normal form of an entry: in lower case, with A-labels and sorted
// networks. Errors are those of List.Add. It also refuses an entry whose normal form could not be read
// again (see parseDomain), since that is the form in which entries are stored.
func NormalEntry(entry string) (string, error) {
	normal, err := rewriteEntry(entry)
	if err != nil || isASCII(entry) {
		return normal, err
	}
	if again, _ := rewriteEntry(normal); again != normal {
		return "", ErrEntry
	}
	return normal, nil
}

func rewriteEntry(entry string) (string, error) {
	sender, networks, err := parseEntry(entry)
	if err != nil {
		return "", err
	}
	sender = quoteAmbiguous(sender)
	if len(networks) == 0 {
		return sender, nil
	}
	var words []string
	for _, p := range networks {
		if p.IsSingleIP() {
			words = append(words, p.Addr().String())
		} else {
			words = append(words, p.String())
		}
	}
	slices.Sort(words)
	words = slices.Compact(words)
	if sender != "" {
		words = slices.Insert(words, 0, sender)
	}
	return strings.Join(words, " "), nil
}

// quoteAmbiguous puts quotes around a local part that needs none in mail, but with which an entry would be read
// as something else: as "*@domain", or without the white space at its beginning.
func quoteAmbiguous(sender string) string {
	at := strings.LastIndexByte(sender, '@')
	if at <= 0 || !isStarred(sender) && strings.TrimSpace(sender) == sender {
		return sender
	}
	return `"` + sender[:at] + `"` + sender[at:]
}

// unquoteAmbiguous undoes quoteAmbiguous.
func unquoteAmbiguous(sender []byte) []byte {
	if len(sender) == 0 || sender[0] != '"' {
		return sender
	}
	end := bytes.LastIndex(sender, []byte(`"@`))
	if end < 2 || !isPlain(sender[1:end]) {
		return sender
	}
	return slices.Concat(sender[1:end], sender[end+1:])
}

// isStarred reports whether s is like "*@domain" or "@domain".
func isStarred(s string) bool {
	domain, ok := strings.CutPrefix(strings.TrimPrefix(s, "*"), "@")
	return ok && domain != ""
}

// isNetwork reports whether the first word of an entry in normal form is a network, not a sender:
// no top-level domain begins with a digit, and only address literals have a colon.
func isNetwork(word []byte) bool {
	if len(word) == 0 || word[0] == '[' || bytes.IndexByte(word, '@') >= 0 {
		return false
	}
	last := bytes.LastIndexByte(word, '.') + 1
	return last < len(word) && '0' <= word[last] && word[last] <= '9' || bytes.IndexByte(word, ':') >= 0
}

// parseNetwork reads an address or a prefix. The error is ErrEntryNet or ErrEntryBits.
func parseNetwork(s string) (netip.Prefix, error) {
	if strings.Contains(s, "@") { // most entries, and netip takes longer for its errors than we for an address
		return netip.Prefix{}, ErrEntryNet
	}
	if a, err := netip.ParseAddr(s); err == nil && a.Zone() == "" {
		a = a.Unmap()
		return netip.PrefixFrom(a, a.BitLen()), nil
	}
	p, err := netip.ParsePrefix(s)
	switch {
	case err != nil:
		return p, ErrEntryNet
	case p != p.Masked():
		return p, ErrEntryBits
	}
	if p.Addr().Is4In6() {
		if p.Bits() < 96 {
			return p, ErrEntryBits
		}
		p = netip.PrefixFrom(p.Addr().Unmap(), p.Bits()-96)
	}
	return p, nil
}

// parseSender returns the sender part of an entry in normal form.
func parseSender(s string) (string, error) {
	if s == nullKey {
		return s, nil
	}
	if isStarred(s) {
		return "", ErrEntryStar
	}
	if strings.Contains(s, "@") {
		m, err := ParseMailbox(s)
		return string(m.AppendAddress(nil)), err
	}
	domain, problem := parsePattern(s)
	switch {
	case domain == anyDomain:
		return "", ErrEntryAll
	case problem != "" || !strings.Contains(domain, ".") && s[0] != '[' && s != "localhost":
		return "", ErrEntry
	case strings.IndexByte("0123456789", domain[strings.LastIndexByte(domain, '.')+1]) >= 0 && s[0] != '[':
		return "", ErrEntryNet // no top-level domain begins with a digit (RFC 3696 section 2)
	}
	return domain, nil
}
