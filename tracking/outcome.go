package tracking

import (
	"cmp"
	"net/netip"
	"time"

	"sluice/policy"
	"sluice/policy/tally"
	"sluice/tracking/retries"
)

// An Outcome is the result of one transaction. Unknown fields are zero. Texts come from outside
// and may contain anything, except those that are words of the log.
type Outcome struct {
	ID      string // as in the reply to the sender: "4F4HGT0NQ0Y68.1"
	Session string // "4F4HGT0NQ0Y68"; Add takes it from ID
	Pod     string // that handled it; set by Add
	Time    time.Time

	Tenant, Route string
	Peer          netip.Addr
	Helo, TLS     string
	From          string // reverse-path, "local@domain" without quotes; "" is the null sender
	Author        string // the address in From, likewise; "": not exactly one, or the header never came
	Proof         policy.Proof
	List          string // the mailing list that has sent it, likewise; "": none. It and Unvouched are those of policy.Author
	Unvouched     bool
	Auth          Auth
	To            []Recipient
	Size          int64 // of the content, in bytes

	// Verdict is a word of the log, such as "delivered" or "rejected"; see also Ending.
	Verdict string
	Rule    string // the rule that decided
	// Score is the score for the recipient whose verdict is Verdict. To has the scores for all.
	Score     float64
	Threshold float64 // the one that Score has reached, if that decided; otherwise 0
	Tagged    bool    // delivered with the marks of tagged mail
	Findings  []Finding
	Excused   []Finding `json:"-"` // do not apply; they have only Rule and Note
	// About has, by the place of a finding that is not about all recipients, the places in To of those whom it is about.
	About map[int][]int `json:"-"`
	// What shadow mode has prevented, besides Would. Delayed: a deferral that waiting ends, such as greylisting.
	// Stalled: one that it does not end, as in soft mode, which Recipient.Weight does not show.
	Delayed, Stalled bool

	Code     int    // of our reply
	Enhanced string // "5.7.1"
	Server   string // address of the recipient's server
	Reply    string // the server's reply to the end of data, code included

	Relay Relay // zero unless IsOutgoing

	// Own means that nobody has sent the message to us: it is a digest, a notice or, with Restored, a copy from the vault.
	// Mail that the vault has held or spooled is still its sender's. Versions before 0.13.0 have recorded neither.
	Own, Restored bool `json:"-"`

	// Content is the same at each attempt that has brought the whole message (Ring.HashContent); 0: not known.
	Content   uint32 `json:"-"`
	Duplicate bool   `json:"-"` // it had been delivered before
	ReleaseOf string `json:"-"` // the id under which the vault took the message that this attempt releases
	Given     string `json:"-"` // of a delivery from the vault: its recipient as the sender named it, before aliases
	// Steps has an element for each of To if Query.Attempts is set. It is not stored.
	Steps []retries.Step `json:"-"`

	// Hold identifies a message that a person can release. It is the same at each attempt
	// (policy.HoldKey). Only held mail has these three fields, also when it is delivered after its
	// release. Its addresses are always kept in clear. If the operator keeps subjects, other mail has Subject,
	// and only the name in HeaderFrom.
	Hold       string
	HeaderFrom string // name and address of the author, as mail programs show them
	Subject    string
	// Repeated is the time of the latest attempt that Query.Brief has left out in favour of this one, or zero. It is
	// not stored, so it ends with the pod.
	Repeated time.Time `json:"-"`

	// MessageID has no angle brackets. Only a keyed hash is stored, so a result has it only if it is Query.MessageID.
	MessageID string `json:"-"`
	idHash    messageIDHash
}

// A Recipient is one RCPT.
type Recipient struct {
	Address string // "local@domain" without quotes
	// Tenant is the recipient's tenant if it differs from the transaction's. Then the sender was
	// told to send the message to this recipient separately. It is policy.TenantOwner for a recipient
	// without a tenant in a tenant's transaction.
	Tenant string
	Code   int // of our reply to RCPT
	// Verdict and Rule are set if they differ from the transaction's.
	Verdict, Rule string
	Score         float64 // of the message for this recipient; 0 if it was not judged
	Weight        policy.Weight
	// Only outgoing mail has the reply for each recipient, with its code and without addresses, and how safely the
	// message went to his server: dane, mta-sts, verified, encrypted, none, or "" if it did not.
	Reply, TLS string
	// Erased means that Outcome.Subject is kept only for other recipients, and must not be shown for this one.
	Erased bool `json:"-"`
}

// noTenant is the Recipient.Tenant of the main organisation and of foreign domains, as "" means the transaction's.
// Versions before 0.9.0 take it for another tenant's name, so they hide the recipient too. They do not write it.
const noTenant = policy.TenantOwner

// tenantOf returns a recipient's tenant, or "" if it has none.
func (o *Outcome) tenantOf(r *Recipient) string {
	if r.Tenant == noTenant {
		return ""
	}
	return cmp.Or(r.Tenant, o.Tenant)
}

// A Finding is one fact that a module has reported.
type Finding struct {
	Module, Rule string
	Score        float64
	Detail       string     // contains neither content nor addresses
	File         string     // the name of the file that it is about
	Note         tally.Note `json:"-"`
}

// An Ending is the outcome of a message in one of five words, as people see it.
type Ending string

const (
	Delivered Ending = "delivered"
	Marked    Ending = "marked"  // delivered with the marks of tagged mail
	Held      Ending = "held"    // a person can release it
	Waiting   Ending = "waiting" // the sender's server will retry
	Refused   Ending = "refused" // the sender was told, or it was discarded
)

// Endings are all endings, in the order in which people see them.
var Endings = [...]Ending{Delivered, Marked, Held, Waiting, Refused}

// endings has the ending of each verdict. Verdicts of later versions count as Waiting.
var endings = map[string]Ending{
	"delivered": Delivered, "diverted": Delivered, "taken": Delivered,
	"quarantined": Held, "held": Held,
	"greylisted": Waiting, "deferred": Waiting, "deferred_by_server": Waiting, "aborted": Waiting,
	"rejected": Refused, "refused_by_server": Refused, "discarded": Refused,
}

// Ending returns the outcome in one of five words.
func (o *Outcome) Ending() Ending { return endingOf(o.Verdict, o.Tagged) }

// EndingOf returns the ending of a message for which policy chose an action.
func EndingOf(a policy.Action) Ending { return endingOf(a.Verdict(), a == policy.Tag) }

// DescribeVerdict returns a verdict of the log as commands print it. A message that was refused for some recipients
// can have a tag for others, which is no part of that verdict.
func DescribeVerdict(verdict string, tagged bool) string {
	if tagged && (verdict == "delivered" || verdict == "spooled") {
		return verdict + " with a tag"
	}
	return verdict
}

func endingOf(verdict string, tagged bool) Ending {
	e := cmp.Or(endings[verdict], Waiting)
	if e == Delivered && tagged {
		return Marked
	}
	return e
}
