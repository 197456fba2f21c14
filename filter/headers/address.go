package headers

import (
	"bytes"
	"strings"

	"sluice/filter"
	"sluice/mail/dnsname"
	"sluice/stream/mime"
)

// A mailbox is one address of a field.
type mailbox struct{ mime.Mailbox }

// firstOf returns the first address of an unfolded list.
func firstOf(list []byte) mailbox {
	m, _ := mime.NextMailbox(list)
	return mailbox{m}
}

// wellFormed reports whether m can be an address: the local part has no blanks, and the domain has
// a dot or is in brackets.
func (m *mailbox) wellFormed() bool {
	if len(m.Local) == 0 || len(m.Domain) == 0 {
		return false
	}
	if m.Local[0] != '"' && bytes.ContainsAny(m.Local, " \t()<>[]:;,@\"") {
		return false
	}
	if m.Domain[0] == '[' {
		return m.Domain[len(m.Domain)-1] == ']'
	}
	return bytes.IndexByte(m.Domain, '.') > 0 && !bytes.ContainsAny(m.Domain, " \t()<>[]:;,\"_{}!#$%&'*+/=?^`|~\\") && !bytes.Contains(m.Domain, []byte(".."))
}

// sameAddress reports whether a and b have the same address.
func sameAddress(a, b *mailbox) bool {
	return len(a.Domain) > 0 && bytes.EqualFold(a.Domain, b.Domain) && bytes.EqualFold(a.Local, b.Local)
}

// address returns the address as written, or "".
func (m *mailbox) address() string {
	if len(m.Local) == 0 || len(m.Domain) == 0 {
		return ""
	}
	return string(m.Local) + "@" + string(m.Domain)
}

// sameOwner reports whether two domains belong to the same registered domain.
func sameOwner(a, b []byte) bool {
	return bytes.EqualFold(a, b) || filter.RegisteredDomain(dnsname.Fold(string(a))) == filter.RegisteredDomain(dnsname.Fold(string(b)))
}

// claimedDomain returns the first domain in a display name, or "", and whether it is in an address.
// Elsewhere a domain must have a common ending, unlike "node.js" and "J.Smith".
func claimedDomain(name []byte) (domain string, address bool) {
	for len(name) > 0 {
		i := bytes.IndexAny(name, " \t\"'()<>[],;:/|\\")
		word := name
		if i >= 0 {
			word, name = name[:i], name[i+1:]
		} else {
			name = nil
		}
		if bytes.IndexByte(word, '.') < 0 {
			continue
		}
		at := bytes.LastIndexByte(word, '@')
		word = bytes.Trim(word[at+1:], ".-!?*")
		if dot := bytes.LastIndexByte(word, '.'); dot > 0 && (at > 0 || commonEnding(word[dot+1:])) {
			return string(word), at > 0
		}
	}
	return "", false
}

// commonEnding reports whether people recognise a domain by this ending.
func commonEnding(label []byte) bool {
	switch strings.ToLower(string(label)) {
	case "com", "net", "org", "gov", "edu":
		return true
	}
	return false
}

// machines are the local parts from which web sites send mail, such as "noreply".
var machines = func() map[string]bool {
	m := map[string]bool{}
	for name := range strings.FieldsSeq(`
		apache contact contact-form contactform do-not-reply donotreply email form forms formular info kontakt mailer
		no-reply no.reply nobody noreply web webform webmaster website wordpress www www-data wwwrun`) {
		m[name] = true
	}
	return m
}()

// isMachine reports whether a local part is one of machines.
func isMachine(local []byte) bool { return machines[strings.ToLower(string(local))] }
