package correspondents

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/filter/sender"
	"sluice/policy"
	"sluice/stream/mime"
)

// Outgoing returns the module that fills the Book, for the chain of outgoing mail. It needs filter.Content and
// sender.Module there.
func (b *Book) Outgoing() filter.Entry {
	return filter.Entry{Module: outgoing{b}, OnFailure: policy.Open}
}

type outgoing struct{ *Book }

var (
	_ filter.OutcomeObserver = outgoing{}
	_ filter.FieldScanner    = (*letter)(nil)
)

func (outgoing) Name() string { return "replies" }

func (outgoing) Open(s *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	if e.From.IsNull() || !s.Provenance.Holds(e.From.Domain()) {
		return nil
	}
	return &letter{channel: ch}
}

// written has an event with the Message-ID, which may be "", of each message that a person has written.
var written = filter.NewKeptTopic[string]()

// A letter reads the header of an outgoing message.
type letter struct {
	quiet
	channel   *filter.Channel
	id        string
	automatic bool
}

func (l *letter) Field(p *filter.Part, f mime.Field) {
	switch {
	case p.Parent != nil:
	case l.id == "" && isNamed(f.Name, "Message-ID"):
		l.id, _ = cutID(f.Value)
	case isAutomatic(f):
		l.automatic = true
	}
}

// isAutomatic reports whether a field shows that a program has written the message. Spam gets absence notices and
// read receipts too, and not all have Auto-Submitted (RFC 3834).
func isAutomatic(f mime.Field) bool {
	word := func() string {
		value, _, _ := bytes.Cut(f.Value, []byte(";"))
		value, _, _ = bytes.Cut(value, []byte("("))
		return strings.ToLower(string(bytes.TrimSpace(value)))
	}
	switch {
	case isNamed(f.Name, "Auto-Submitted"):
		return word() != "no"
	case isNamed(f.Name, "Precedence"):
		return slices.Contains([]string{"bulk", "junk", "list", "auto_reply"}, word())
	case isNamed(f.Name, "Content-Type"):
		return word() == "multipart/report"
	}
	return isNamed(f.Name, "X-Autoreply") || isNamed(f.Name, "X-Autorespond")
}

func (l *letter) Finish(context.Context) error {
	if !l.automatic {
		written.Publish(l.channel, l.id)
	}
	return nil
}

// A message makes its recipients known to the whole tenant only if it has at most mostPersonal of them, and less than
// doubtful points: 20, as more make a circular, and 4, as in package sender.
const (
	mostPersonal = 20
	doubtful     = 4
)

// ObserveOutcome records the recipients whose servers have confirmed the message.
func (m outgoing) ObserveOutcome(s *filter.Session, e *filter.Envelope, o filter.Outcome) {
	id, ok := written.LastOfOutcome(o)
	author := sender.Of(o).Author
	at := strings.LastIndexByte(author, '@')
	// With a foreign or unproven From the message is only forwarded, and its author knows the Message-ID.
	forwarded := slices.ContainsFunc(o.Findings, func(f policy.Finding) bool { return f.Rule == policy.RuleOutgoingAuthor })
	if !ok || at < 0 || forwarded || !s.Provenance.Holds(author[at+1:]) {
		return
	}
	if id != "" && slices.ContainsFunc(o.Recipients, func(to filter.RecipientOutcome) bool { return to.Verdict == "delivered" }) {
		m.add(ownID, "", "", id)
	}
	if o.Shadow != policy.Deliver {
		return
	}
	// Answers go to From, which need not be the reverse-path.
	mailboxes := slices.Compact([]string{m.mailboxOf(e.From.Local(), e.From.Domain()), m.mailboxOf(author[:at], author[at+1:])})
	tenant := cmp.Or(s.Provenance.Tenant, e.From.Domain()) // as filter.Recipient.Tenant
	personal := len(o.Recipients) <= mostPersonal && o.Score < doubtful
	for _, to := range o.Recipients {
		address := addressOf(to.To)
		name := sender.NameOf(address, m.Sites)
		if to.Verdict != "delivered" || to.Earlier || name == "" {
			continue
		}
		for _, mailbox := range mailboxes {
			m.add(wroteToAddress, mailbox, name, withoutDetail(address))
			if id != "" {
				m.add(sentID, mailbox, name, id)
			}
			m.add(wroteToName, mailbox, name, "")
		}
		if personal && m.Quota.take(tenant, mailboxes[0], name) {
			m.Known.WrittenTo(tenant, name)
		}
	}
}

// quiet has the methods of a filter.PartScanner that do nothing.
type quiet struct{}

func (quiet) IsReady() bool                 { return true }
func (quiet) Write([]byte)                  {}
func (quiet) OpenPart(*filter.Part)         {}
func (quiet) PartData(*filter.Part, []byte) {}
func (quiet) ClosePart(*filter.Part)        {}
func (quiet) Close()                        {}
