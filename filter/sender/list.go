package sender

import (
	"bytes"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/filter/sites"
	"sluice/mail/dkim"
	"sluice/mail/wire"
	"sluice/stream/mime"
)

// Anybody can write a list's fields, also a member or the owner of another list at the same service. So they only
// suggest an address, and the list's domain has to confirm it:
//
//	the reverse-path                          confirms
//	is the list's own, as talk-bounces@       by SPF; other fields do not matter then
//	is its server's, as bounce+17+4@          by SPF, if the fields name just one list
//	is one of these, or in another domain     by a signature, if the fields that it covers name just one list
//	is any other in the list's domain         nothing: it is another list's, a user's or a forwarder's

// A Post has what a message's fields say about the mailing list that sent it. The zero Post names none.
type Post struct {
	mentions []mention
	stated   bool
}

// A mention is a field that names a list: by its address, or by its id (RFC 2919).
type mention struct {
	field         string // in lower case
	below         int    // how many fields of that name stand below it
	local, domain string // for an id, local is "" and domain has it all
}

// mostMentions is how many fields of one name are read, from the bottom: 4. A list within a list has two.
const mostMentions = 4

// ReadPost reads a header, of which values returns the fields with a name in lower case, from the top.
func ReadPost(values func(name string) [][]byte, path wire.Path) (p Post) {
	for _, name := range listFields {
		p.stated = p.read(name, values) || p.stated
	}
	p.read("x-mailing-list", values)
	if hasPrefixFold(path.Local(), ownerPrefix) { // QUIRK: LISTSERV may name the list nowhere else
		p.read("sender", values)
	}
	return p
}

// IsStated reports whether the message says that it came through a list.
func (p Post) IsStated() bool { return p.stated }

// read adds the fields of one name, and reports whether there are any.
func (p *Post) read(name string, values func(name string) [][]byte) bool {
	all := values(name)
	for below := range min(len(all), mostMentions) {
		if m := readMention(name, bytes.ToLower(all[len(all)-1-below])); m.domain != "" {
			m.field, m.below = name, below
			p.mentions = append(p.mentions, m)
		}
	}
	return len(all) > 0
}

// readMention returns the list that a field names, or a mention without a domain. value is in lower case.
func readMention(name string, value []byte) mention {
	suffix := ""
	switch name {
	case "list-id":
		value = value[bytes.LastIndexByte(value, '<')+1:] // its description may have anything
		if id := firstWord(value); len(id) <= longestLocal && isListName(id) {
			return mention{domain: id}
		}
		return mention{}
	case "list-post": // a page may come first
		_, value, _ = bytes.Cut(value, []byte("mailto:"))
	case "mailing-list": // "list talk@x.test; contact …", and ezmlm's "contact talk-help@x.test; run by ezmlm"
		var isList bool
		value, isList = bytes.CutPrefix(bytes.TrimSpace(value), []byte("list"))
		if !isList {
			value, suffix = bytes.TrimPrefix(value, []byte("contact")), "-help"
		}
	case "sender":
		box, _ := mime.NextMailbox(bytes.ReplaceAll(value, []byte("\r\n"), nil))
		value = slices.Concat(box.Local, []byte("@"), box.Domain)
	}
	local, domain, _ := strings.Cut(firstWord(value), "@")
	if local, ok := strings.CutSuffix(local, suffix); ok && isListName(local) && len(local) <= longestLocal {
		return mention{local: local, domain: dkim.Domain(domain)}
	}
	return mention{}
}

// firstWord returns the address or id with which a value begins.
func firstWord(value []byte) string {
	value = bytes.TrimLeft(value, " \t\r\n<")
	if end := bytes.IndexAny(value, " \t\r\n>?,;"); end >= 0 {
		value = value[:end]
	}
	return string(value)
}

// isListName reports whether a local part has only what the names of lists have. After a plus sign would follow what
// was made for one message.
func isListName(s string) bool {
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < '0' || r > '9') && !strings.ContainsRune("-_.'&", r)
	})
}

func hasPrefixFold(s, prefix string) bool {
	return len(s) >= len(prefix) && strings.EqualFold(s[:len(prefix)], prefix)
}

func (m mention) isID() bool      { return m.local == "" }
func (m mention) address() string { return m.local + "@" + m.domain }

// findList returns the address of the list that has sent the message, or "".
func (f *Facts) findList() string {
	if len(f.Post.mentions) == 0 || f.Envelope == nil {
		return ""
	}
	path := f.Envelope.From
	local, domain := strings.ToLower(path.Local()), dkim.Domain(path.Domain())
	var own mention
	var ofServer bool
	if !IsRewritten(path) {
		own, ofServer = f.findByPath(local, domain), isServerPath(local)
	}
	if slices.ContainsFunc(f.Identities, func(i filter.Identity) bool { return i.Method == "spf" && i.Authenticates && i.Domain == domain }) {
		if own.local != "" {
			return own.address()
		}
		if m := findOnly(f.Post.mentions, domain); ofServer && f.speaksFor(domain, m.domain) {
			return m.address()
		}
	}
	for _, s := range f.Signatures {
		m := findOnly(slices.DeleteFunc(slices.Clone(f.Post.mentions), func(m mention) bool { return m.below >= s.Covers(m.field) }), s.Domain)
		if f.speaksFor(s.Domain, m.domain) && (ofServer || m.address() == own.address() || !f.speaksFor(domain, m.domain)) {
			return m.address()
		}
	}
	return ""
}

// speaksFor reports whether the owner of a domain answers for a list at host. A provider of mailboxes sends whatever
// fields its users write.
func (f *Facts) speaksFor(domain, host string) bool {
	if domain == "" || host == "" || f.sites().Of(domain)&sites.Mailbox != 0 {
		return false
	}
	return dkim.Within(host, domain) && filter.RegisteredDomain(host) == filter.RegisteredDomain(domain) ||
		f.ownerOf(host) == f.ownerOf(domain) && !f.sites().IsShared(host)
}

// findByPath returns the list, of those mentioned, whose bounces go to local@domain. Several may fit, since talk-owner
// can be a list as well as talk. Then one in that very domain comes first, then the id, which every list replaces, and
// then the longer name.
func (f *Facts) findByPath(local, domain string) (best mention) {
	bestRank := []int{}
	try := func(m mention, byID bool) {
		if !isPathOf(m.local, local) || !f.speaksFor(domain, m.domain) {
			return
		}
		if rank := []int{count(m.domain == domain), count(byID), len(m.local)}; slices.Compare(rank, bestRank) > 0 {
			best, bestRank = m, rank
		}
	}
	for _, m := range f.Post.mentions {
		if !m.isID() {
			try(m, false)
			continue
		}
		for i, c := range m.domain { // a name may have dots too
			if c == '.' && i > 0 {
				try(mention{local: m.domain[:i], domain: dkim.Domain(m.domain[i+1:])}, true)
			}
		}
	}
	return best
}

func count(is bool) int {
	if is {
		return 1
	}
	return 0
}

// findOnly returns the one list that mentions name, or a mention without a domain. Where there is an id, addresses that
// do not fit it are left out, as a member may have written them. An id alone has to be one label before host.
func findOnly(mentions []mention, host string) (only mention) {
	id := ""
	for _, m := range mentions {
		if m.isID() && id != "" && m.domain != id {
			return mention{}
		} else if m.isID() {
			id = m.domain
		}
	}
	for _, m := range mentions {
		if m.isID() || id != "" && m.local+"."+m.domain != id {
			continue
		}
		if only.local != "" && only.address() != m.address() {
			return mention{}
		}
		only = m
	}
	if local, domain, _ := strings.Cut(id, "."); only.local == "" && local != "" && domain == host {
		return mention{local: local, domain: domain}
	}
	return only
}

// ownerPrefix begins the reverse-paths of LISTSERV and Majordomo.
const ownerPrefix = "owner-"

// pathSuffixes follow the name of a list in its reverse-paths: Mailman's, Sympa's, and those of older programs.
var pathSuffixes = []string{"", "-bounces", "-bounce", "-owner", "-request", "-admin", "-errors"}

// isPathOf reports whether the local part of a reverse-path is one that programs make for the list with this name.
func isPathOf(name, local string) bool {
	plain, _, _ := strings.Cut(local, "+") // Google Groups, mlmmj and Mailman put the message or the member after it
	if rest, ok := strings.CutPrefix(plain, name); ok {
		number, isEzmlm := strings.CutPrefix(rest, "-return-")
		if slices.Contains(pathSuffixes, rest) || isEzmlm && beginsWithDigit(number) {
			return true
		}
	}
	for _, prefix := range [...]string{ownerPrefix, "bounce-", "bounces-", "bounce+", "bounces+"} {
		if rest, ok := strings.CutPrefix(local, prefix+name); ok && (rest == "" || strings.ContainsAny(rest[:1], "*=+")) {
			return true
		}
	}
	// Sympa's bounce+member==a==domain==list, after which may follow a mark.
	parts := strings.Split(local, "==")
	return plain == "bounce" && len(parts) >= 4 && parts[1] == "a" && parts[3] == name
}

// isServerPath reports whether the local part of a reverse-path is one for all lists of a server, as at groups.io.
func isServerPath(local string) bool {
	rest, ok := strings.CutPrefix(local, "bounce")
	rest = strings.TrimPrefix(rest, "s")
	return ok && (rest == "" || strings.ContainsAny(rest[:1], "+-") && beginsWithDigit(rest[1:]))
}

func beginsWithDigit(s string) bool { return s != "" && '0' <= s[0] && s[0] <= '9' }
