package mail

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"sluice/console/internal/heldmail"
	"sluice/console/internal/web"
	"sluice/policy/catalog"
	"sluice/tracking"
)

// A departure has what only outgoing mail has.
type departure struct {
	Client string `json:"client"` // "": our own mail, or that of a stranger
	Signed bool   `json:"signed"`
}

// addDeparture completes the message of an outgoing outcome. It does nothing for other mail.
func (m *Message) addDeparture(o *tracking.Outcome) {
	if !o.IsOutgoing() {
		return
	}
	m.Outgoing = &departure{o.Relay.Client, o.Relay.Signed}
	for i, to := range o.To {
		m.To[i].Reply, m.To[i].TLS = web.Plain(to.Reply), to.TLS
	}
	m.Reason = strings.TrimSuffix(tracking.Sentence(becauseOutgoing(o)), ".")
	if m.isPartlySent() {
		m.Reason = m.sentToSome()
	}
}

// becauseOutgoing is because for outgoing mail, or for one of its recipients.
func becauseOutgoing(o *tracking.Outcome) string {
	switch {
	case o.Verdict == "refused_by_server":
		return "the recipient’s mail server refused it, or there is none"
	case o.Verdict == "deferred_by_server":
		return "the recipient’s mail server could not be reached safely, or could not take it just then"
	case o.Rule == "smtp.relay":
		return "there is no way from here to the recipient’s domain"
	case o.Rule == "smtp.split", o.Rule == "smtp.separate":
		return "the recipients need different replies, so it has to come again"
	case o.Rule == "" && o.Ending() == tracking.Waiting && o.Verdict != "aborted":
		return "it could not be handled here just then"
	}
	return because(o)
}

// A fate is what has become of outgoing mail for one recipient.
type fate struct {
	recipient
	Ending    tracking.Ending
	Word, Why string
	Safety    string // of the connection to his server; "": the message has not gone there
}

var sentWords = map[tracking.Ending]string{tracking.Delivered: "Sent", tracking.Waiting: "Not yet sent", tracking.Refused: "Not sent"}

// safetyWords explain tracking.Recipient.TLS.
var safetyWords = map[string]string{
	"dane":      "Encrypted on its way, to a server that its domain vouches for (DANE).",
	"mta-sts":   "Encrypted on its way, to a server that its domain vouches for (MTA-STS).",
	"verified":  "Encrypted on its way, to a server with a valid certificate.",
	"encrypted": "Encrypted on its way. The server’s certificate was not checked.",
	"none":      "Not encrypted on its way.",
}

// Fates returns the fate of each recipient of outgoing mail.
func (m Message) Fates() (all []fate) {
	for _, to := range m.To {
		own := tracking.Outcome{Verdict: to.part.Verdict, Rule: to.part.Rule}
		all = append(all, fate{to, own.Ending(), sentWords[own.Ending()], tracking.Sentence(becauseOutgoing(&own)), safetyWords[to.TLS]})
	}
	return all
}

// countFates returns how many recipients of outgoing mail have an ending.
func (m Message) countFates(e tracking.Ending) int {
	return len(slices.DeleteFunc(m.Fates(), func(f fate) bool { return f.Ending != e }))
}

func (m Message) isPartlySent() bool {
	n := m.countFates(tracking.Delivered)
	return n > 0 && n < len(m.To)
}

func (m Message) sentToSome() string {
	return "Sent to " + strconv.Itoa(m.countFates(tracking.Delivered)) + " of " + m.Whom()
}

// OutgoingHeadline is Headline for outgoing mail.
func (s *story) OutgoingHeadline() string {
	switch why := becauseOutgoing(s.Outcome); {
	case s.isPartlySent():
		return s.sentToSome()
	case s.Outcome.Threshold > 0:
		return sentWords[s.Ending] + ": it looked too much like spam"
	case why != "":
		return sentWords[s.Ending] + ": " + why
	}
	return sentWords[s.Ending]
}

// OutgoingEnd is the last step in the course of outgoing mail.
func (s *story) OutgoingEnd() string {
	if s.isPartlySent() {
		return s.sentToSome()
	}
	return sentWords[s.Ending]
}

// HasLeft reports whether this attempt has given outgoing mail to another server. Only then is it known to be unsigned.
func (s *story) HasLeft() bool {
	return slices.ContainsFunc(s.To, func(to recipient) bool { return to.TLS != "" })
}

// outgoingThen is Then for outgoing mail.
func (s *story) outgoingThen() string {
	switch {
	case s.Outgoing.Client == "" && s.Ending != tracking.Delivered: // no customer's queue has it
		return "Nobody has received it."
	case s.isPartlySent() && s.countFates(tracking.Waiting) > 0:
		return "For those who are still waiting, the sender’s mail server tries again by itself."
	case s.Ending == tracking.Waiting || s.countFates(tracking.Waiting) > 0:
		return "The sender’s mail server keeps it, and tries again by itself."
	case s.countFates(tracking.Refused) > 0:
		return "The sender gets an error message from their own mail server."
	}
	return "Each recipient’s mail server has confirmed it. It may still be in a spam folder there."
}

// SenderHelps returns what the sender of outgoing mail can do about our refusal.
func (s *story) SenderHelps() []tracking.Help {
	if s.Verdict != "rejected" && s.Verdict != "deferred" || s.isPartlySent() {
		return nil
	}
	_, helps := tellSender(s.Outcome)
	return helps
}

// tellOwnSender is tellSender for our own refusal of outgoing mail.
func tellOwnSender(o *tracking.Outcome) (why string, helps []tracking.Help) {
	e := explainFor(o)
	switch {
	case o.Rule == "smtp.relay", o.Rule == "" && o.Ending() == tracking.Waiting:
		return tracking.Sentence(becauseOutgoing(o)), nil
	case catalog.Find(o.Rule).IsIn(catalog.User):
		e.Told = ""
	}
	if o.Threshold > 0 {
		return strings.TrimSpace("It looked too much like spam. " + e.Told), e.Helps
	}
	return cmp.Or(e.Told, "A rule of your organisation does not let it leave."), e.Helps
}

// sentCopyOf returns the link to the sender's copy of outgoing mail, if this attempt may have made one.
func (v *view) sentCopyOf(s *story) []storedLink {
	if !s.Outcome.Relay.OwnSender || s.countFates(tracking.Delivered) == 0 || !v.IsAddress(s.From) || !v.KeepsCopies(s.From) {
		return nil
	}
	return []storedLink{{storedPath(heldmail.CopyShelf, s, s.From), "Show the sender’s copy"}}
}

// IsForwarded reports whether the message had come in through Sluice before it left.
func (m Message) IsForwarded() bool { return m.outcome.Relay.Forwarded }
