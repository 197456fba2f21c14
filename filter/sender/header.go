package sender

import (
	"bytes"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/mail/dkim"
	"sluice/stream/mime"
)

// HeaderFields are the fields that a Header reads, except those that need an envelope.
var HeaderFields = []string{"Reply-To", "List-Id", "List-Post", "Mailing-List", "Content-Type", "X-Failed-Recipients"}

// listFields show that a message came through a mailing list (RFC 2369, 2919). Spam has List-Unsubscribe too.
var listFields = []string{"list-id", "list-post", "mailing-list"}

// A Header has what the fields besides From say about for whom a message was written, and how it came.
type Header struct {
	replyTo []byte // the first
	list    bool   // it came through a mailing list
	report  bool   // it calls itself a delivery report

	addresses int    // of To and Cc that were read
	addressed bool   // one is in the domain of a recipient
	firstTo   string // the domain of the first, unless addressed
	toPath    bool   // one has the owner of the reverse-path
}

// Take is given each field of the message's own header. e is nil for a stored message.
func (h *Header) Take(f mime.Field, e *filter.Envelope) {
	is := func(name string) bool { return len(f.Name) == len(name) && isField(f, name) }
	switch {
	case is("To"), is("Cc"):
		h.takeRecipients(f.Value, e)
	case is("Reply-To") && h.replyTo == nil:
		h.replyTo = bytes.Clone(f.Value)
	case slices.ContainsFunc(listFields, is):
		h.list = true
	case is("X-Failed-Recipients"):
		h.report = true
	case is("Content-Type"):
		h.report = h.report || isDeliveryReport(f.Value)
	}
}

// isDeliveryReport reports whether a Content-Type is that of RFC 3464 or RFC 6533. A read receipt has another report-type.
func isDeliveryReport(value []byte) bool {
	const report = "multipart/report"
	value = bytes.TrimSpace(value)
	return len(value) > len(report) && bytes.EqualFold(value[:len(report)], []byte(report)) &&
		!bytes.Contains(bytes.ToLower(value), []byte("disposition-notification"))
}

func (h *Header) takeRecipients(list []byte, e *filter.Envelope) {
	for e != nil && len(list) > 0 && !h.addressed && h.addresses < mostElements {
		var m mime.Mailbox
		m, list = mime.NextMailbox(list)
		h.addresses++
		h.addressed = slices.ContainsFunc(e.Recipients, func(r filter.Recipient) bool {
			return strings.EqualFold(r.To.Domain(), string(m.Domain))
		})
		if h.addressed {
			return
		}
		if domain := dkim.Domain(string(m.Domain)); domain != "" {
			h.toPath = h.toPath || filter.RegisteredDomain(domain) == filter.RegisteredDomain(dkim.Domain(e.From.Domain()))
			if h.firstTo == "" {
				h.firstTo = domain
			}
		}
	}
}

// IsBounce reports whether a message has two of the three signs of a bounce: a mail server as its author, the fields of a
// delivery report, and the null reverse-path.
func (h *Header) IsBounce(from *From, isNull bool) bool {
	return h.report && isNull || (h.report || isNull) && from.IsServer()
}

// serverNames are the local parts from which mail servers write.
var serverNames = []string{"mailer-daemon", "mailerdaemon", "mailer_daemon", "mail-daemon", "maildaemon", "mdaemon", "postmaster"}

// IsServer reports whether the author is a mail server.
//
// QUIRK: Sendmail and Postfix may write MAILER-DAEMON without a domain, and Exchange appends a long number to its name.
func (f *From) IsServer() bool {
	if f.local == "" {
		return len(f.Fields) == 1 && len(f.Fields[0].Boxes) == 0 && bytes.Contains(bytes.ToLower(f.Fields[0].Value), []byte(serverNames[0]))
	}
	return slices.Contains(serverNames, f.local) || strings.HasPrefix(f.local, "microsoftexchange")
}
