package links

import (
	"slices"

	"sluice/filter"
	"sluice/filter/internal/phrases"
	"sluice/filter/sites"
	"sluice/internal/parse/pdftext"
	"sluice/stream/unpack"
)

const (
	// leastForInvoice is the points of a false invoice for its charge and for the way to undo it: 4.
	leastForInvoice = 4
	// longestInvoice is how much of a PDF is searched for text: 256 KiB.
	longestInvoice = 256 << 10
)

// isFalseInvoice reports whether a text tells of a charge and gives a number to call against it. True invoices do that too,
// but they come from the seller: not from a freemail address, nor from a stranger to the product that they name.
func (t *traits) isFalseInvoice(text *phrases.Reader) bool {
	p := &text.Points
	if !text.Phone || p[phrases.Callback] == 0 || t.home {
		return false
	}
	isFree := t.sites.Of(t.from)&(sites.Mailbox|sites.Hosting) != 0
	return p[phrases.Callback]+p[phrases.Charge] >= leastForInvoice && (isFree || p[phrases.Product] > 0 && !t.sites.IsBrand(t.from))
}

// PartData keeps the beginning of the first PDF beside a short text without links. Reading all would cost too much.
func (s *scanner) PartData(p *filter.Part, b []byte) {
	t := &s.traits
	if s.pdfPart == nil && p.MIME != nil && slices.Contains(p.Types, unpack.TypePDF) && t.clickable == 0 && !t.quote.found && t.wording.Length() < shortLetter {
		s.pdfPart = p
	}
	if p == s.pdfPart {
		s.pdf = append(s.pdf, b[:min(len(b), longestInvoice-len(s.pdf))]...)
	}
}

// hasFalseInvoice reports whether the text or the PDF is one.
func (s *scanner) hasFalseInvoice() bool {
	t := &s.traits
	if len(s.pdf) == 0 {
		return t.isFalseInvoice(&t.wording)
	}
	both := t.wording // other rules must not count the words of a document
	both.Begin()
	both.Write(pdftext.Extract(s.pdf))
	both.Break()
	return t.isFalseInvoice(&both)
}
