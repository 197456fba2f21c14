package reports

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"time"

	"sluice/filter"
	"sluice/filter/sender"
	"sluice/fingerprint"
	"sluice/mail/dnsname"
	"sluice/mail/wire"
	"sluice/policy/mailaddr"
)

// Addresses receive reports by mail, and are in the form of policy.Mailbox.AppendTo. One with U-labels
// matches only mail that has them too. Mail to them is not delivered.
type Addresses struct {
	Spam, Ham string   // empty: there is no such address
	Traps     []string // nobody writes to them
}

// Takes reports whether address is one of these. Upper and lower case do not matter, and its domain may
// have U-labels.
func (a *Addresses) Takes(address string) bool {
	return address != "" && (isAmong(address, a.Spam, a.Ham) || isAmong(address, a.Traps...))
}

// isAmong reports whether one of all, which are as in Addresses, is an envelope's address.
func isAmong(address string, all ...string) bool {
	key, lower := mailaddr.Key(address), mailaddr.Lower(address)
	return slices.Contains(all, key) || lower != key && slices.Contains(all, lower)
}

// A Reporter is the sender of a report by mail.
type Reporter struct {
	From wire.Path
	// Trusted is true if the report comes from a network that needs no other proof.
	Trusted bool
	// Identities returns the identities of the message's sender. Mailbox calls it at the end of data.
	Identities func() []filter.Identity
}

// authenticated reports whether the report is trusted, or authenticated by its sender's domain.
func (r *Reporter) authenticated() bool {
	if r.Trusted {
		return true
	}
	domain := filter.RegisteredDomain(dnsname.Fold(r.From.Domain()))
	return slices.ContainsFunc(r.Identities(), func(i filter.Identity) bool {
		return i.Authenticates && filter.RegisteredDomain(i.Domain) == domain
	})
}

// Replies to reports. They tell the reporter how to do it right.
var (
	replyOK     = wire.Reply{Code: 250, Enhanced: "2.1.5", Text: "OK"}
	replyThanks = wire.Reply{Code: 250, Enhanced: "2.0.0", Text: "Thank you, the report has been counted"}
	replyLater  = wire.Reply{Code: 451, Enhanced: "4.3.0", Text: "The report cannot be saved now, try again later"}
	replyInline = wire.Reply{Code: 550, Enhanced: "5.6.0", Text: "No attached message found. Please use \"Forward as attachment\": a message that is copied into the text has lost its header, and a .msg file can only be uploaded in the mail filter's console"}
	replyNobody = wire.Reply{Code: 550, Enhanced: "5.7.26", Text: "Not counted: neither SPF nor DKIM proves that the report comes from its sender's domain"}
	replyTrap   = wire.Reply{Code: 550, Enhanced: "5.1.1", Text: "No such user"}
)

// Why an attached message cannot be reported by mail, besides the errors of its receipt. The reporter reads these.
var (
	errNoReceipt = errors.New("the message has no receipt from this filter, which adds none to large or very short messages, to internal mail, or in shadow mode")
	errOthers    = errors.New("the message came to an address that is not known to be yours, such as that of a group or of another person")
)

// refuse returns the reply to a report for an error of admit.
func refuse(why error) wire.Reply {
	return wire.Reply{Code: 550, Enhanced: "5.7.1", Text: "Not counted: " + why.Error() + ". You can upload the message in the mail filter's console, under \"Spam reports\""}
}

// Mailbox returns a stream.Destination that receives one message to these addresses.
func (d *Desk) Mailbox(at *Addresses, from Reporter) *Mailbox {
	return &Mailbox{desk: d, addresses: at, reporter: from}
}

// A Mailbox receives a message to report addresses and traps. It reads the message as it arrives,
// and stores nothing of it.
type Mailbox struct {
	desk      *Desk
	addresses *Addresses
	reporter  Reporter
	to        []string
	letter    *letter // nil: no message has begun
}

// Open implements stream.Destination, as the other methods do.
func (m *Mailbox) Open(ctx context.Context, to []wire.Rcpt) ([]wire.Reply, error) {
	m.to = m.to[:0]
	return m.Add(ctx, to)
}

// Add accepts every recipient.
func (m *Mailbox) Add(_ context.Context, to []wire.Rcpt) (replies []wire.Reply, err error) {
	for _, one := range to {
		m.to = append(m.to, addressOf(one.To))
		replies = append(replies, replyOK)
	}
	return replies, nil
}

// Chunks returns true: a Mailbox accepts any content.
func (m *Mailbox) Chunks() bool { return true }

// Begin begins the message. It ignores dot-stuffing, as no relevant line begins with a dot.
func (m *Mailbox) Begin(context.Context, bool) error {
	m.letter = newLetter()
	return nil
}

func (m *Mailbox) Write(_ context.Context, octets net.Buffers) error {
	for _, b := range octets {
		m.letter.parser.Write(b)
	}
	return nil
}

// Commit ends the message and returns a reply for each recipient.
func (m *Mailbox) Commit(ctx context.Context, octets net.Buffers, _ time.Time) (replies []wire.Reply, err error) {
	if err := m.Write(ctx, octets); err != nil {
		return nil, err
	}
	m.letter.parser.Close()
	for _, to := range m.to {
		switch {
		case isAmong(to, m.addresses.Spam):
			replies = append(replies, m.report(ctx, false))
		case isAmong(to, m.addresses.Ham):
			replies = append(replies, m.report(ctx, true))
		default:
			replies = append(replies, replyTrap)
		}
	}
	return replies, nil
}

// Close drops a message that was not committed.
func (m *Mailbox) Close() { m.letter = nil }

// Late returns nothing: no reply comes late.
func (m *Mailbox) Late(context.Context, int) ([]wire.Reply, error) { return nil, nil }

// Address returns "reports", for the log.
func (m *Mailbox) Address() string { return "reports" }

// report enters the messages of a report, and returns the reply to it.
func (m *Mailbox) report(ctx context.Context, ham bool) wire.Reply {
	switch {
	case len(m.letter.found) == 0:
		count(ham, Inline)
		return replyInline
	case !m.reporter.authenticated():
		count(ham, Forged)
		return replyNobody
	}
	var reply wire.Reply
	for _, f := range m.letter.found {
		r, err := m.desk.admit(f, m.reporter.user())
		if err != nil {
			result := Forged
			if errors.Is(err, errExpired) {
				result = Expired
			}
			count(ham, result)
			reply = cmp.Or(reply, refuse(err))
			continue
		}
		r.Ham = ham
		if taken, _ := m.desk.Take(ctx, *r); taken.Result == Failed || taken.Result == Full {
			return replyLater
		}
		reply = replyThanks
	}
	return reply
}

// user returns the reporter's address from the reverse-path. The field From is no proof: the
// recipients of a message could report it in each other's names.
//
// QUIRK: servers that sign reverse-paths (BATV) write prvs=0123456789=bob@y.test.
func (r *Reporter) user() string {
	address := addressOf(r.From)
	if signed, is := strings.CutPrefix(address, "prvs="); is {
		if _, plain, is := strings.Cut(signed, "="); is {
			return plain
		}
	}
	return address
}

// admit returns a report by user on a forwarded message, if its receipt proves that the user got
// it, at any address of her mailbox.
func (d *Desk) admit(f *forwarded, user string) (*Report, error) {
	if f.receipt == "" {
		return nil, errNoReceipt
	}
	r, err := d.receipts.open(f.id, f.receipt)
	if err != nil {
		return nil, err
	}
	mailbox := d.records.Names.Mailbox(user)
	if !r.names(user) && !slices.ContainsFunc(d.records.Names.Addresses(mailbox), r.names) {
		return nil, errOthers
	}
	sketch, err := fingerprint.ParseSketch(r.Sketch)
	if err != nil {
		return nil, errForged // made by another version
	}
	report := &Report{Sketch: sketch, User: mailbox, Tenant: r.Tenant}
	report.setOrigin(f.findOrigin(r, nil))
	return report, nil
}

// SenderOf returns the domain that authenticated a delivered message, as its receipt says, or "".
func (d *Desk) SenderOf(message []byte) string {
	f := readForwarded(message[:min(len(message), mostHeader)])
	r, err := d.receipts.open(f.id, f.receipt)
	if err != nil {
		return ""
	}
	return sender.Carrier(r.Domain)
}
