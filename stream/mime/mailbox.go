package mime

import (
	"bytes"

	"sluice/internal/byteset"
)

var mailboxSigns = byteset.Of(`"(<,;:`)

// A Mailbox is one address of a header field, as slices of the field's value.
type Mailbox struct {
	Name          []byte // display name as written, quotes and encoded words included; or the comment
	Local, Domain []byte // Domain: nil if there is no "@"
}

// IsEmpty reports whether there is no address.
func (m *Mailbox) IsEmpty() bool { return len(m.Local) == 0 && len(m.Domain) == 0 }

// NextMailbox returns the first address of an unfolded list, and the rest of the list. It accepts
// the groups of RFC 5322 section 3.4 and the obsolete forms of section 4.4. It never fails: text
// that is not an address gives a Mailbox without Domain.
func NextMailbox(list []byte) (m Mailbox, rest []byte) {
	var (
		spec     []byte // what stood in <>
		comment  []byte
		before   []byte // what stood before the first comment
		start, i int
		open     bool // a quote is not closed, so no later one is either
		angled   bool // the address stands in <>
	)
	for {
		at := i + mailboxSigns.Find(list[i:])
		if at == len(list) {
			i = len(list)
			break
		}
		i = at + 1
		switch list[at] {
		case '"':
			n := -1
			if !open {
				n = quoteEnd(list[i:])
			}
			open = n < 0
			if !open {
				i += n + 1
			}
			continue
		case '(':
			if n := commentEnd(list[at:]); n >= 0 {
				i = at + n
			} else {
				i = len(list) // it does not end
			}
			if comment == nil {
				before = list[start:at]
			}
			comment = bytes.TrimSuffix(list[at+1:i], []byte(")"))
			continue
		case '<':
			if !angled {
				m.Name, angled = list[start:at], true
			}
			spec, _, _ = bytes.Cut(list[at+1:], []byte(">"))
			i = min(at+1+len(spec)+1, len(list))
			continue
		case ':':
			if !angled { // the name of a group ends
				start, comment = i, nil
			}
			continue
		}
		rest = list[i:] // after , or ;
		i = at
		break
	}
	if !angled {
		m.Name = comment
		switch {
		case comment == nil:
			spec = list[start:i]
		case len(bytes.TrimSpace(before)) > 0:
			spec = before
		default: // (comment) address
			spec = list[start+bytes.LastIndexByte(list[start:i], ')')+1 : i]
		}
	}
	m.Name = bytes.TrimSpace(m.Name)
	m.setAddress(spec)
	return m, rest
}

// setAddress sets Local and Domain from an addr-spec. A route before it (RFC
// 5322 section 4.4) is left out.
func (m *Mailbox) setAddress(spec []byte) {
	spec = bytes.TrimSpace(spec)
	if len(spec) > 0 && spec[0] == '@' {
		if i := bytes.IndexByte(spec, ':'); i >= 0 {
			spec = spec[i+1:]
		}
	}
	if i := bytes.LastIndexByte(spec, '@'); i >= 0 {
		m.Local, m.Domain = bytes.TrimSpace(spec[:i]), bytes.TrimSuffix(bytes.TrimSpace(spec[i+1:]), []byte("."))
		return
	}
	m.Local, m.Domain = spec, nil
}
