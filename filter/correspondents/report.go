package correspondents

import (
	"bytes"

	"sluice/filter"
	"sluice/stream/mime"
)

const (
	// mostStamps is how many stamps of a returned header are checked: 20. Each passage through a relay adds one.
	mostStamps = 20
	// longestField is how much of a returned field is kept, in octets: 200, four times a stamp.
	longestField = 200
)

// A report reads a message from the null sender that may be a delivery report (RFC 3464, RFC 6533). The methods of the
// nil report do nothing.
type report struct {
	status   bool         // it has a part with a delivery status, which a read receipt has not
	returned *filter.Part // the part with the returned message or header
	received bool         // that header has a Received field
	stamps   []string

	// Of a header that is returned as text:
	text   []byte // the field so far, unfolded
	inLine bool   // the line is not empty
	ended  bool
}

// returnsHeader reports whether the message is a delivery report with a header that would show a stamp. One without
// Received was shortened or made up by the server, as our own Received is above the stamp.
func (r *report) returnsHeader() bool { return r != nil && r.status && r.received }

func (r *report) open(p *filter.Part) {
	if r == nil || p.MIME == nil || p.MIME.View > 0 {
		return
	}
	if around := p.MIME.Parent; around == nil || around.Path != "" || around.Type != "multipart/report" || p.Path == "" {
		return
	}
	switch p.MIME.Type {
	case "message/delivery-status", "message/global-delivery-status":
		r.status = true
	case "message/rfc822", "message/global", "text/rfc822-headers", "message/global-headers":
		if r.returned == nil {
			r.returned = p
		}
	}
}

func (r *report) field(p *filter.Part, f mime.Field) {
	if r != nil && p == r.returned {
		r.note(f.Name, f.Value)
	}
}

func (r *report) note(name, value []byte) {
	switch {
	case isNamed(name, "Received"):
		r.received = true
	case isNamed(name, StampField) && len(r.stamps) < mostStamps:
		r.stamps = append(r.stamps, string(value[:min(len(value), longestField)]))
	}
}

// data reads a header that is returned as text, in pieces of any size.
func (r *report) data(p *filter.Part, b []byte) {
	for r != nil && p == r.returned && !r.ended && len(b) > 0 {
		line, rest, whole := bytes.Cut(b, []byte("\n"))
		line = bytes.TrimRight(line, "\r")
		if len(line) > 0 {
			if !r.inLine && line[0] != ' ' && line[0] != '\t' {
				r.endField()
			}
			r.text, r.inLine = append(r.text, line[:min(len(line), longestField-len(r.text))]...), true
		}
		if whole {
			r.ended, r.inLine = !r.inLine && len(r.text) > 0, false
		}
		b = rest
	}
}

func (r *report) endField() {
	name, value, _ := bytes.Cut(r.text, []byte(":"))
	r.note(name, value)
	r.text = r.text[:0]
}

func (r *report) close(p *filter.Part) {
	if r != nil && p == r.returned {
		r.endField()
	}
}
