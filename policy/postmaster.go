package policy

import "strings"

// isPostmaster reports whether m is the postmaster of a domain, or <Postmaster> without one. Upper
// and lower case are equal (RFC 5321 section 2.3.11).
func isPostmaster(m Mailbox) bool {
	return strings.EqualFold(m.Local, "postmaster") && isASCII(m.Local) // EqualFold takes U+017F for an s
}

// PostmasterRoute returns the route for the bare <Postmaster> (RFC 5321 section 4.5.1), or nil: the
// first that has domains and names its servers itself. If that is a provisioned tenant's, it returns
// the route of which it is a copy, because this mail is for the operator.
func (s *Snapshot) PostmasterRoute() *Route {
	for _, rt := range s.Routes() {
		if rt.Template != "" {
			return s.RouteNamed(rt.Template)
		}
		if len(rt.Domains) > 0 && !rt.MX {
			return rt
		}
	}
	return nil
}

// addContact checks the text of a contact, and makes the address in it a postmaster.
func (b *builder) addContact(path, text string) {
	b.checkWords(path, text)
	m, ok := addressIn(text)
	if !ok {
		return
	}
	key := string(m.AppendTo(nil))
	if r := b.residents.get(m.Domain); r != nil && !r.contacts[key].IsNull() {
		return
	}
	r := b.resident(m.Domain)
	if r.contacts == nil {
		r.contacts = map[string]Mailbox{}
	}
	r.contacts[key], b.newContact = m, true
	b.postmasters = append(b.postmasters, m)
}

// addressIn returns the only address in a text for senders: alone, after "mailto:", or in a
// sentence. If there are two, ok is false, as it is not clear which is the contact.
func addressIn(text string) (found Mailbox, ok bool) {
	for word := range strings.FieldsSeq(text) {
		word = strings.Trim(word, `<>()",;:.!?'`)
		if len(word) > len("mailto:") && strings.EqualFold(word[:len("mailto:")], "mailto:") {
			word, _, _ = strings.Cut(word[len("mailto:"):], "?") // RFC 6068: subject and such
		}
		m, err := ParseMailbox(word)
		if err != nil {
			continue
		}
		if ok {
			return Mailbox{}, false
		}
		found, ok = m, true
	}
	return found, ok
}

// postmasterScope returns a copy of sc for postmasters. It has no thresholds and no greylisting:
// they do not apply, and without them more postmasters share a Scope.
func (b *builder) postmasterScope(sc *Scope) *Scope {
	if sc.postmaster {
		return sc
	}
	if sc.forPostmaster != nil {
		return sc.forPostmaster
	}
	own := *sc
	own.postmaster, own.forPostmaster = true, nil
	own.thresholds, own.greylist = thresholds{}, Greylist{}
	return b.intern(&own)
}

// addPostmasters sets the Scopes of contacts, and of postmasters with settings of their own.
// Other postmasters have the forPostmaster of their domain's Scope.
func (b *builder) addPostmasters() {
	for _, m := range b.postmasters {
		key := string(m.AppendTo(nil))
		sc := b.mailboxes.get(key)
		if sc == nil {
			sc = b.scopeOf(m.Domain)
		}
		b.mailboxes.set(key, b.postmasterScope(sc))
		if a := b.aliases.get(key); a != nil {
			a.postmaster = true
		}
	}
	for _, a := range b.aliasOrder {
		a.scope = b.ofAddress(a.to)
		if a.postmaster {
			a.scope = b.postmasterScope(a.scope)
		}
	}
}
