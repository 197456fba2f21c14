package links

import (
	"slices"

	"sluice/filter"
	"sluice/filter/internal/pdftext"
	"sluice/filter/internal/phrases"
	"sluice/filter/sites"
	"sluice/mail/unpack"
)

// longestInvoice is how much of a PDF is searched for text: 256 KiB.
const longestInvoice = 256 << 10

// isFalseInvoice reports whether a text tells of a charge, and gives a number to call against it. Honest mail has one of
// the further signs: a bank expects a denial, a dealer names the product, a landlady at a freemail address offers a refund.
func (t *traits) isFalseInvoice(text *phrases.Reader) bool {
	p := &text.Points
	if !text.Phone || p[phrases.Charge] == 0 || p[phrases.Complaint] > 0 || t.sites.IsBrand(t.from) {
		return false
	}
	denial, product := p[phrases.Denial] > 0, p[phrases.Product] > 0
	isFree := t.sites.Of(t.from)&(sites.Mailbox|sites.Hosting) != 0
	return denial && product || (denial || product) && p[phrases.Refund] > 0 || isFree && (denial || p[phrases.Callback] >= 3)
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

// readWithPDF notes whether the text or the PDF is a false invoice, and whether the PDF is an extortion that names its wallet.
func (s *scanner) readWithPDF() {
	t := &s.traits
	if len(s.pdf) == 0 {
		t.falseInvoice, t.asksForCall = t.isFalseInvoice(&t.wording), t.isCallLure(&t.wording)
		return
	}
	both := t.wording // other rules must not count the words of a document
	both.Begin()
	document := pdftext.Extract(s.pdf)
	t.spell(document)
	both.Write(document)
	both.Break()
	t.falseInvoice, t.asksForCall = t.isFalseInvoice(&both), t.isCallLure(&both)
	if both.Wallet && both.Points[phrases.Extortion] >= stockPhrases[phrases.Extortion].least && t.wording.Length() < shortLetter {
		t.inDocument = 1<<extortion | 1<<wallet
	}
}
