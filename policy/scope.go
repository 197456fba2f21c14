package policy

import (
	"math"
	"net/netip"

	"sluice/policy/banlist"
)

// A Scope is the effective policy of some recipients: all levels merged. Recipients with the
// same policy have the same *Scope, so pointers of one Snapshot can be compared. A
// postmaster never shares one with other recipients.
type Scope struct {
	// Tenant is the name of the recipients' tenant, or "".
	Tenant string

	id          string
	values      Values // for the next level; a shared Scope has those of any one of its places
	thresholds  thresholds
	greylist    Greylist
	mark        string // before the subject of tagged mail
	contact     string // "": the route's, or the installation's
	quarantine  *Route // nil: none
	rules       *rules
	user        *userRules // nil: none
	lists       []lists    // most specific first; none empty
	listDigest  string
	forgiveness []forgiveness // most specific first
	ambiguity   AmbiguityPolicy
	overLimit   OverLimitPolicy
	unscannable FailurePolicy
	attachments *Opaque
	protected   []ProtectedName
	banned      []*banlist.List // most specific first
	domains     *[]string       // of the tenant; filled after the tenants are laid
	shadow      bool
	soft        bool
	copies      bool

	sending *sending        // for the mail that these recipients send
	limits  *OutgoingLimits // set instead if this is a Scope of senders

	postmaster    bool   // see Snapshot.Scope
	forPostmaster *Scope // for a domain: the Scope of its postmaster
}

// thresholds are the merged Thresholds, in points. 0: never.
type thresholds struct{ tag, quarantine, reject, greylist float64 }

// times returns t with all scores multiplied by factor (see Personal.Sensitivity).
func (t thresholds) times(factor float64) thresholds {
	if !(factor > 0) || math.IsInf(factor, 0) { // not set, or nonsense
		return t
	}
	return thresholds{t.tag * factor, t.quarantine * factor, t.reject * factor, t.greylist * factor}
}

// noScope is the Scope of the zero Snapshot.
var noScope = &Scope{}

// ID returns 16 hexadecimal digits that are the same for the same settings, in every
// process; "" for the zero Scope.
func (sc *Scope) ID() string { return sc.id }

// Postmaster reports whether the recipients are postmasters, whom every sender must
// be able to reach; see Snapshot.Scope.
func (sc *Scope) Postmaster() bool { return sc != nil && sc.postmaster }

// SubjectMark returns what is put before the subject of tagged mail, or "".
func (sc *Scope) SubjectMark() string {
	if sc == nil {
		return ""
	}
	return sc.mark
}

// Unfiltered returns a Scope of the same tenant that filters nothing, for our own mail.
func (sc *Scope) Unfiltered() *Scope { return &Scope{Tenant: sc.Tenant, copies: sc.copies} }

// Attachments returns the setting for the module that judges attachments. If there is none, it
// returns struct{}{} instead of nil, so that Finding.Only can name the recipients without a
// setting. Scopes of one Snapshot return equal values for settings of the same name.
func (sc *Scope) Attachments() any {
	if sc == nil || sc.attachments == nil {
		return struct{}{}
	}
	return sc.attachments.Value
}

// concerns reports whether f is about recipients of sc, without regard to Finding.Domain.
func (sc *Scope) concerns(f *Finding) bool { return f.Only == nil || f.Only == sc.Attachments() }

// Listed returns what the lists say about a sender at peer. For a message, Decide reads the lists
// itself.
func (sc *Scope) Listed(sender Mailbox, peer netip.Addr) Listing {
	found, _ := sc.listed(Origin{Sender: sender, Peer: peer})
	return found
}

func (sc *Scope) listed(o Origin) (found Listing, level string) {
	if sc == nil {
		return Unlisted, ""
	}
	return listed(sc.lists, o)
}

// UserRules reports whether user rules apply to the recipients. Only then does Decide read the
// Recipients, PTR and Header of a Case.
func (sc *Scope) UserRules() bool { return sc != nil && sc.user != nil }

// Scope returns the effective policy of one recipient, as named in RCPT: that of its mailbox, else
// of its group or domain, else of the domain's tenant, else the installation's. An alias has that of the
// mailbox it stands for, and ann+shop@ that of ann@ unless ann+shop@ has settings. The result is
// never nil. For ASCII addresses nothing is allocated.
//
// Every sender must be able to reach a postmaster (RFC 5321 section 4.5.1), and the contact
// that a refusal names. So the score, block lists and findings about the sender are ignored
// for postmaster at any domain, the bare <Postmaster> and each address that is a contact in
// the settings. Findings in the content and rules with an action of the operator's still
// count. An alias can be a postmaster by its own name, so call Scope before Alias.
func (s *Snapshot) Scope(m Mailbox) *Scope {
	sc := s.scopeByEntries(m)
	if main, ok := s.findJoined(m); ok && !sc.postmaster {
		sc = s.scopeByEntries(main)
	}
	return s.withGroup(m, sc)
}

// scopeByEntries is Scope without alias domains and groups.
func (s *Snapshot) scopeByEntries(m Mailbox) *Scope {
	if a := find(s.aliases, m); a != nil {
		return s.sharedScope(a.to, a.scope)
	}
	return s.sharedScope(m, s.ofAddress(m))
}

// ofAddress returns the Scope of an address that is no alias.
func (s *Snapshot) ofAddress(m Mailbox) *Scope {
	if sc := find(s.mailboxes, m); sc != nil {
		return sc
	}
	if person, ok := withoutDetail(m); ok {
		if sc := find(s.mailboxes, person); sc != nil {
			return sc
		}
	}
	sc := s.scopeOf(m.Domain)
	if sc.forPostmaster != nil && isPostmaster(m) {
		return sc.forPostmaster
	}
	return sc
}

func (s *Snapshot) scopeOf(domain string) *Scope {
	if z := s.zones.find(domain); z != nil && z.scope != nil {
		return z.scope
	} else if z != nil {
		return z.owner.resolve()
	}
	if s.global == nil {
		return noScope
	}
	return s.global
}

// Alias returns the mailbox to which a recipient is rewritten before routing, and whether
// the recipient is an alias. Aliases of aliases are resolved already.
func (s *Snapshot) Alias(m Mailbox) (Mailbox, bool) {
	if a := find(s.aliases, m); a != nil {
		return a.to, true
	}
	return m, false
}

// NextHop is Alias for one step of a chain.
func (s *Snapshot) NextHop(m Mailbox) (Mailbox, bool) {
	if a := find(s.aliases, m); a != nil {
		return a.next, true
	}
	return m, false
}

// find returns m's entry in a table with the keys of Mailbox.AppendTo, or nil.
func find[T any](all table[*T], m Mailbox) *T {
	if len(all.shards) == 0 {
		return nil
	}
	var space [keySpace]byte
	found, _ := all.getBytes(m.AppendTo(space[:0]))
	return found
}
