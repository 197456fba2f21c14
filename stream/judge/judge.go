package judge

import (
	"slices"

	"sluice/filter"
	"sluice/filter/llm"
	"sluice/filter/sender"
	"sluice/mail/wire"
	"sluice/policy"
)

// A Judge decides about one mail transaction. The first four fields are required. The caller may change the exported
// ones between calls.
type Judge struct {
	Policy  *policy.Snapshot
	Session *filter.Session
	From    wire.Path // the reverse-path
	Run     *filter.Run
	// Found has findings about the client and the sender that no module has made.
	Found []policy.Finding
	// Live is nil for a stored message. Then nobody is greylisted, no release is looked up, and no model is asked.
	Live Live

	// Heeds reports whether a finding about our own mail counts. Nil: all do.
	Heeds func(policy.Finding) bool
	// Released is set for our own mail if a person has released it.
	Released bool

	to      []*Recipient // of Add
	content Content
	header  []byte // kept only for user rules
	signed  bool   // the header has a DKIM signature
	large   bool   // the message has outgrown its window

	decided      bool
	stage        policy.Stage     // of the last decision
	findings     []policy.Finding // about the message
	authorship   authorship
	consultation consultation
}

// Live has what is known only while the sender waits for a reply.
type Live interface {
	// NameFailed reports whether the DNS has not said if the client has a host name.
	NameFailed() bool
	// MissedLookUp reports whether shared state could not be read during the session.
	MissedLookUp() bool
	// FindRelease reports whether the message has been released for a mailbox, and under which key. Before the end of
	// data, only the header can be compared.
	FindRelease(to policy.Mailbox) (key string, ok bool)
	// AskModel waits for the language model's answer.
	AskModel(read *llm.Message, from sender.Sender) llm.Answer
}

// Content is the data of a message, as far as it has come.
type Content interface {
	Size() int64
	// Header returns octets that begin with the header block, or nil if that has been sent on.
	Header() []byte
}

// A Recipient is one forward-path, with what has been decided about it. The caller sets the first group of fields.
type Recipient struct {
	wire.Rcpt                  // where the message goes: if the sender named an alias, its target
	Given     wire.Path        // as the sender named it
	Scope     *policy.Scope    // the effective policy
	Route     *policy.Route    // its own
	Report    bool             // of outgoing mail: it is one of our addresses for reports, so no rule applies
	Found     []policy.Finding // by modules about this recipient alone

	Decision // the latest: of DecideAtRCPT, and after Add that of Decide

	personal    policy.Personal  // what the mailbox's owner has decided about the sender
	released    bool             // the owner has released this message
	welcomes    bool             // the owner has called such mail not spam; set only for a language model (consult.go)
	putOff      bool             // a rejection at RCPT was put off (author.go)
	wouldRefuse bool             // only shadow mode has prevented a refusal at RCPT (forecast.go)
	against     []policy.Finding // the findings at RCPT, in these two cases
	early       policy.Forecast  // of the stages before the end of data
}

// A Decision is what policy has decided for one recipient.
type Decision struct {
	Disposition policy.Disposition
	Added       []policy.Finding // by lists, user rules and a language model
	Weight      policy.Weight
	Forecast    policy.Forecast // what shadow mode has prevented

	first   int // index of the first recipient about whom policy would be asked the same
	unaided unaided
	swayed  bool // a language model's answer has changed what becomes of the message
}

// Reset makes j a zero Judge, but for the room of some recipients.
func (j *Judge) Reset() {
	const keptRecipients = 32 // most messages have fewer
	clear(j.to)
	if cap(j.to) > keptRecipients {
		j.to = nil
	}
	*j = Judge{to: j.to[:0]}
}

// Early returns what has been found about the session and the sender so far.
func (j *Judge) Early() []policy.Finding { return append(j.Run.Early(), j.Found...) }

// SetPoints gives findings the points that they count for r.
func (j *Judge) SetPoints(r *Recipient, findings []policy.Finding) {
	c := j.caseFor(policy.AtEnd, r)
	j.Policy.CountFor(&c, findings)
}

// caseFor returns a Case with what is known of the session, the reverse-path, the author and a recipient's settings.
func (j *Judge) caseFor(stage policy.Stage, r *Recipient) policy.Case {
	s := j.Session
	c := policy.Case{
		Stage: stage, Scope: r.Scope, Route: r.Route, Personal: r.personal, Provenance: s.Provenance,
		Sender: mailbox(j.From), Peer: s.Peer.Addr(), PTR: s.PTR, Helo: s.Helo, TLS: s.TLS != "",
	}
	j.authorship.fill(&c)
	return c
}

// caseWith is caseFor with the findings about all recipients, and those about r.
func (j *Judge) caseWith(stage policy.Stage, r *Recipient, common []policy.Finding) policy.Case {
	c := j.caseFor(stage, r)
	c.Domain, c.Findings = r.To.Domain(), common
	if len(r.Found) > 0 {
		c.Findings = slices.Concat(common, r.Found)
	}
	return c
}

// isIncoming reports whether the mail is judged by its recipients' settings and lists.
func (j *Judge) isIncoming() bool { return j.Session.Provenance.Direction == policy.Incoming }

// mailbox returns a path in the form in which policy compares it.
func mailbox(p wire.Path) policy.Mailbox { return policy.Mailbox{Local: p.Local(), Domain: p.Domain()} }
