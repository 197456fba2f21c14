package sender

import (
	"bytes"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/mail/dkim"
	"sluice/stream/mime"
)

const (
	// MostPlain is the largest number of list elements in a From that names an author: 20. A group with
	// one address has three.
	MostPlain = 20
	// mostElements is the largest number of them that are read, for block lists: 100. Mail programs
	// show only the first few.
	mostElements = 100
	// mostFields is the largest number of From fields that a Reader reads: 4. Honest mail has one.
	mostFields = 4
	// longestLocal is the longest local part of an author, in octets: 256, as a whole path (RFC 5321
	// section 4.5.3.1.3).
	longestLocal = 256
)

// A From is what a message's From fields show. The zero From has none.
type From struct {
	Fields   []Field
	elements int // of all fields, also those without an address; one more than were read if there are more

	local, domain string // the result of author, for which several modules ask
}

// A Field is one From field.
type Field struct {
	Value []byte // unfolded
	// Boxes are its addresses. Elements without a domain are skipped, as in `Doe, Jo <jo@x.test>`:
	// readers see one address.
	Boxes []mime.Mailbox
	// Encoded reports that Value has no at sign, so that Boxes are from its encoded words. Only some mail
	// programs take them for addresses.
	Encoded bool

	list []byte // what Boxes are read from
}

// ReadFrom reads the values of a header's From fields. The result has copies of them.
func ReadFrom(values [][]byte) *From {
	f := new(From)
	for _, value := range values[:min(len(values), mostElements)] {
		f.add(value)
	}
	return f
}

func (f *From) add(value []byte) {
	field := Field{Value: bytes.ReplaceAll(value, []byte("\r\n"), nil)}
	list := field.Value
	if !bytes.Contains(list, []byte("@")) { // QUIRK: scripts encode the address with the name
		list, field.Encoded = mime.AppendWords(nil, list), true
	}
	field.list = list
	if len(list) == 0 {
		f.elements++ // or enough empty fields would hide the next
	}
	for len(list) > 0 {
		f.elements++
		if f.elements > mostElements {
			break
		}
		m, rest := mime.NextMailbox(list)
		if len(m.Domain) > 0 {
			field.Boxes = append(field.Boxes, m)
		}
		list = rest
	}
	f.Fields = append(f.Fields, field)
	f.local, f.domain = f.author()
}

// IsLong reports whether there are more than MostPlain list elements. Some may not have been read.
func (f *From) IsLong() bool { return f.elements > MostPlain }

// isAmbiguous reports whether mail programs may show another address than the author's, or there is no author.
func (f *From) isAmbiguous() bool {
	return f.local == "" || slices.ContainsFunc(f.Fields[0].Domains(), func(d Domain) bool { return !d.IsAside && d.Name != f.domain })
}

// author returns the address in lower case, or "" twice if there is not exactly one.
func (f *From) author() (local, domain string) {
	if len(f.Fields) != 1 || f.IsLong() || f.Fields[0].Encoded {
		return "", ""
	}
	for _, m := range f.Fields[0].Boxes {
		l, d := strings.ToLower(string(m.Local)), dkim.Domain(string(m.Domain))
		if l == "" || len(l) > longestLocal || d == "" || domain != "" && (l != local || d != domain) {
			return "", ""
		}
		local, domain = l, d
	}
	return local, domain
}

// read has an event for each From field that the Module has read, with all of them so far.
var read = filter.NewTopic[From]()

// A Reader gives a module the From of one message. It takes it from the Module if that is earlier in the
// chain, so that it is read once, and otherwise reads it itself.
type Reader struct {
	From
	seen int // From fields
}

// Follow begins to take what the Module reads. Call it in Open.
func (r *Reader) Follow(ch *filter.Channel) {
	read.Subscribe(ch, func(f From) { r.From = f })
}

// Take is given each field of the message. If it is a From that counts, Take returns it as read.
func (r *Reader) Take(p *filter.Part, f mime.Field) *Field {
	if p.Parent != nil || r.seen == mostFields || !bytes.EqualFold(f.Name, []byte("From")) {
		return nil
	}
	r.seen++
	if len(r.Fields) < r.seen {
		r.add(f.Value)
	}
	return &r.Fields[r.seen-1]
}
