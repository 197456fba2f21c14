package reports

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/filter/reports/origin"
	"sluice/filter/sender"
	"sluice/filter/sites"
	"sluice/policy"
	"sluice/stream/mime"
)

const (
	// mostForwarded is the largest number of messages in a report: 50. For more, use "sluice report".
	mostForwarded = 50
	// mostHeader is the size of the part of a message that is searched for its receipt: the first 256
	// KiB, as much as a window.
	mostHeader = 256 << 10
)

// A forwarded has the fields that prove who got a reported message. Only the first field of each
// name counts: the sender may have written the others.
type forwarded struct {
	id      string // of X-Sluice-Id
	receipt string // of ReceiptField

	from   [][]byte // the first two From fields
	header sender.Header
}

// findOrigin returns who has sent the message with a receipt. One of 0.5.0 or before does not tell all, so the header is
// believed as far as it fits: a reporter who changes that only tags other mail for himself.
func (f *forwarded) findOrigin(r *receipt, shared *sites.List) origin.Origin {
	o := origin.Origin{ID: f.id, Name: r.Domain, Author: r.Writer}
	if r.Relayed {
		o.Name, o.Other = "", r.Domain
	}
	if r.told {
		return o
	}
	from, _ := sender.Assume(f.from, &f.header, shared)
	if r.Domain == "" || r.Domain != from.Name && r.Domain != filter.RegisteredDomain(policy.DomainOf(from.Author)) {
		return origin.Origin{ID: f.id, Other: r.Domain}
	}
	o.Name, o.Other = from.Answerable()
	o.Author = from.Writer()
	return o
}

// note stores a field of the message's header.
func (f *forwarded) note(field mime.Field) {
	switch value := string(bytes.TrimSpace(field.Value)); {
	case f.id == "" && bytes.EqualFold(field.Name, []byte("X-Sluice-Id")):
		f.id = value
	case f.receipt == "" && bytes.EqualFold(field.Name, []byte(ReceiptField)):
		f.receipt = value
	case len(f.from) < 2 && bytes.EqualFold(field.Name, []byte("From")):
		f.from = append(f.from, []byte(value))
	default:
		f.header.Take(field, nil)
	}
}

// A letter reads a report by mail. It finds the attached messages, whole or only their headers, as
// mail programs and the Abuse Reporting Format (RFC 5965) forward them.
type letter struct {
	parser mime.Parser
	found  []*forwarded

	part *mime.Part // the open part that is a message, or a file with one
	file []byte     // the beginning of that file
}

func newLetter() *letter {
	l := new(letter)
	l.parser.Sink = l
	return l
}

// Open begins an attached message. Attachments of that message are ignored.
func (l *letter) Open(p *mime.Part) {
	if p.Parent == nil || p.View > 0 || l.part != nil || len(l.found) == mostForwarded {
		return
	}
	if p.Kind == mime.Message {
		l.found = append(l.found, new(forwarded))
	} else if !isMessageFile(p) {
		return
	}
	l.part, l.file = p, l.file[:0]
}

// isMessageFile reports whether a part that is no mime.Message has a message, or its header, in it.
//
// QUIRK: Outlook and some phones attach a message as a file of no type, called NAME.eml.
func isMessageFile(p *mime.Part) bool {
	switch p.Type {
	case "text/rfc822-headers", "text/x-rfc822-headers", "message/global-headers":
		return true
	}
	return p.Kind == mime.Leaf && slices.ContainsFunc(p.Names, func(name string) bool {
		return strings.HasSuffix(strings.ToLower(name), ".eml")
	})
}

func (l *letter) Field(p *mime.Part, f mime.Field) {
	if p == l.part && p.Kind == mime.Message {
		l.found[len(l.found)-1].note(f)
	}
}

// Data keeps the beginning of a file.
func (l *letter) Data(p *mime.Part, b []byte) {
	if p == l.part {
		l.file = append(l.file, b[:min(len(b), mostHeader-len(l.file))]...)
	}
}

func (l *letter) Close(p *mime.Part) {
	if p != l.part {
		return
	}
	l.part = nil
	if p.Kind != mime.Message {
		l.found = append(l.found, readForwarded(l.file))
	}
}

// Defect ignores defects: people report broken mail too.
func (l *letter) Defect(*mime.Part, mime.Defect) {}

// readForwarded reads the header of a message.
func readForwarded(message []byte) *forwarded {
	f := new(forwarded)
	for _, name := range append([]string{"X-Sluice-Id", ReceiptField, "From"}, sender.HeaderFields...) {
		for _, value := range mime.HeaderValues(message, name) {
			f.note(mime.Field{Name: []byte(name), Value: []byte(value)})
		}
	}
	for _, value := range mime.HeaderValues(message, "Received") { // in shadow mode it is our only field
		if found := ownReceived.FindStringSubmatch(value); f.id == "" && found != nil {
			f.id = found[1]
		}
	}
	return f
}

var ownReceived = regexp.MustCompile(`\(Sluice\)\s+with\s+\S+\s+id\s+([\w.]+)`)
