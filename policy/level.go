package policy

import (
	"errors"

	"sluice/policy/banlist"
)

// A Level has the settings of one level: the whole installation, a tenant, a domain, a group or a mailbox.
// The levels of a recipient are merged in that order. If a field is not set at one level, the value
// of the level before applies:
//
//	field                        merged
//	Thresholds                   each of the four by itself
//	Greylist                     mode and delay each by itself
//	Digest                       times, zone and Full each by itself; To is that of the last level
//	SubjectMark, Contact, …      the more specific level's
//	Rules                        by rule; in a rule each field by itself, Action with its Route
//	UserRules                    all together; of two with one name, the more specific level's, without earlier Rules
//	Allow, Block                 not merged: the first level that matches counts, see List
//	Forgive, ProtectedNames      all together
//	Banned                       all together
//	Shadow, Soft                 on if any level sets it; no other level can turn it off
type Level struct {
	// Thresholds turn a message's score into an action.
	Thresholds Thresholds
	// Sensitivity is that of mailboxes that have not chosen one (Personal.Sensitivity).
	Sensitivity Sensitivity
	// Digest is for the lists of held mail that people get.
	Digest *Digest
	// Greylist is for mail of new senders.
	Greylist Greylist
	// SubjectMark is put before the subject of mail that is tagged. Empty text:
	// no mark.
	SubjectMark *string
	// Contact is for senders of refused mail: an address of the operator's, or a page. Below
	// the global level it has precedence over Route.Contact.
	Contact string
	// Quarantine names the route for quarantined mail, or is AtSender or InVault. If it is empty at
	// all levels, such mail is deferred.
	Quarantine string
	// Copies has the vault keep a copy of delivered mail. Nil: as the level before, or none.
	Copies *bool
	// Rules changes what individual rules do, by rule name ("literal.gtube"). Other rules do what
	// their modules say.
	Rules map[string]RuleSetting
	// UserRules are the operator's own.
	UserRules []UserRule
	// Allow and Block are lists of senders.
	Allow, Block *List
	// AllowFirst and BlockFirst come before Allow and Block, like lists of a more specific level:
	// changes at run time have precedence over the configuration file.
	AllowFirst, BlockFirst *List
	// Forgive are entries of the allow list that name rules.
	Forgive []Forgiveness
	// ProtectedNames are for the module that finds mail of impostors.
	ProtectedNames []ProtectedName
	// Banned is for the module that finds words and links in incoming mail.
	Banned banlist.Entries
	// AliasOf is only for a single domain. It names another of the same tenant, whose addresses stand for the same people.
	AliasOf string
	// Groups count only in the Level of a tenant, and in the global one for domains without a tenant.
	Groups []Group
	// Ambiguity and OverLimit decide about findings of the classes Ambiguous
	// and OverLimit. "": as the level before; at the global level ScanAll and
	// RejectOver.
	Ambiguity AmbiguityPolicy
	OverLimit OverLimitPolicy
	// Unscannable decides about findings of that class: no engine, or too few, could scan the
	// message. "": as the level before; at the global level Closed.
	Unscannable FailurePolicy
	// Attachments is for the module that judges attachments.
	Attachments *Opaque
	// Outgoing is for the mail that these people send. No other field applies to that.
	Outgoing *OutgoingLevel
	// Soft turns our 5xx replies into 4xx. Routes and rules can set it as well.
	Soft bool
	// Shadow keeps findings from changing anything. Routes and rules can set it as well.
	Shadow bool
}

// AtSender as Level.Quarantine leaves quarantined mail with its sender, whose server tries
// again until a person releases the message. It is never the name of a route.
const AtSender = "sender"

// atSender is the route of a quarantine at the sender.
var atSender = &Route{Name: AtSender}

// errNowhere is the error for a setting that quarantines mail if no quarantine is configured.
const errNowhere = `mail cannot be quarantined until the key quarantine in the configuration file is sender, vault or the name of a route`

// An Opaque is a setting for a module, which policy only stores.
type Opaque struct {
	Name  string // equal names have equal values
	Value any
}

// Thresholds are the scores at which a message is tagged, quarantined, rejected and greylisted.
// Zero: never. Nil: not set, and never if no level sets it.
type Thresholds struct {
	Tag        *float64 `json:"tag"`
	Quarantine *float64 `json:"quarantine"`
	Reject     *float64 `json:"reject"`
	Greylist   *float64 `json:"greylist"` // for GreylistDoubt
}

// Named returns a pointer to the field that has this name in JSON, or nil if there is none.
func (t *Thresholds) Named(name string) **float64 {
	return map[string]**float64{"tag": &t.Tag, "quarantine": &t.Quarantine, "reject": &t.Reject, "greylist": &t.Greylist}[name]
}

// A Sensitivity changes all thresholds of a mailbox by one factor: "relaxed", "normal" or "strict".
// The zero value is not set.
type Sensitivity string

// Factor returns by what s multiplies thresholds, or 0 if s is none of the three words.
func (s Sensitivity) Factor() float64 {
	switch s {
	case "relaxed":
		return 1.5
	case "normal":
		return 1
	case "strict":
		return 0.7
	}
	return 0
}

// A RuleSetting is what an operator sets for one rule.
type RuleSetting struct {
	Off    *bool    // its findings are logged and have no effect; nil: not set
	Action *Action  // replaces Finding.Force; nil: not set
	Score  *float64 // replaces Finding.Score; nil: not set
	// Route names the target of Divert, or of Quarantine when that is not
	// Level.Quarantine.
	Route  string
	Soft   bool   // a 5xx because of this rule becomes a 4xx
	Shadow bool   // its findings count only for Disposition.Would
	Text   string // of refusals; empty: the program's
}

// An AmbiguityPolicy says what follows from content that mail programs read in different ways. The
// zero value is not set.
type AmbiguityPolicy string

const (
	ScanAll         AmbiguityPolicy = "scan"   // all readings are scanned; the finding adds a score
	RejectAmbiguous AmbiguityPolicy = "reject" // the message is rejected
)

// An OverLimitPolicy says what follows from a message that always exceeds the unpacking
// limits. The zero value is not set.
type OverLimitPolicy string

const (
	RejectOver OverLimitPolicy = "reject"
	TagOver    OverLimitPolicy = "tag"
	AcceptOver OverLimitPolicy = "accept" // the finding adds a score
)

var (
	errAmbiguity   = errors.New("not scan or reject")
	errOverLimit   = errors.New("not reject, tag or accept")
	errUnscannable = errors.New("not closed, open or tag")
)

var (
	ambiguities = map[AmbiguityPolicy]Action{ScanAll: Deliver, RejectAmbiguous: Reject}
	overLimits  = map[OverLimitPolicy]Action{RejectOver: Reject, TagOver: Tag, AcceptOver: Deliver}
)
