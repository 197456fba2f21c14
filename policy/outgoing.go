package policy

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	"sluice/mail/dnsname"
)

// Rules about who sends outgoing mail.
const (
	RuleOutgoingSender = "outgoing.sender" // the reverse-path is neither null nor the tenant's
	RuleOutgoingAuthor = "outgoing.author" // From is not exactly one address of the tenant
	RuleOutgoingRate   = "outgoing.rate"   // the sender or the tenant has written to too many
)

// An OutgoingLevel has the settings of one level for the mail that its people send. The levels are those of
// the sender, and are merged as Level says. Nothing is inherited from settings for incoming mail.
// Nil fields are not set.
type OutgoingLevel struct {
	// PerSender and PerTenant limit recipients. Domains and mailboxes cannot set PerTenant.
	PerSender, PerTenant *Rate
	// These are as in OutgoingLimits. LeakWords of all levels count together.
	SuspendUnknown, SuspendRefused *int
	LeakCards, LeakIBANs           *int
	LeakWords                      []string

	// Reject is the only threshold. Rules may only deliver, defer and reject.
	Reject      *float64
	Rules       map[string]RuleSetting
	UserRules   []UserRule
	Attachments *Opaque
	Shadow      bool
	Soft        bool
}

// A Rate allows Most events in the time Per. The zero Rate has no limit.
type Rate struct {
	Most int
	Per  time.Duration
}

// OutgoingLimits are the merged settings for the modules of outgoing mail. Zero turns a number off.
type OutgoingLimits struct {
	PerSender, PerTenant Rate
	// A sender is suspended after so many unknown recipients, or messages refused as spam or malware.
	SuspendUnknown, SuspendRefused int
	// A message is refused from so many different card numbers or IBANs on, or for one of the words.
	LeakCards, LeakIBANs int
	LeakWords            []string
}

// Outgoing returns the limits in a Scope of SenderScope, or nil for any other Scope. They must not be
// changed. Equal pointers mean equal limits.
func (sc *Scope) Outgoing() *OutgoingLimits {
	if sc == nil {
		return nil
	}
	return sc.limits
}

// SenderScope returns the effective policy of a tenant's outgoing mail from a reverse-path: that of
// its mailbox or domain if these are the tenant's, and else the tenant's. The result is never nil.
func (s *Snapshot) SenderScope(tenant string, from Mailbox) *Scope {
	from.Domain, _ = dnsname.FindNearest(from.Domain, func(name string) (string, bool) { // for root@mail.y.test, that of root@y.test
		_, ours := s.HolderOf(name)
		return name, ours
	})
	if holder, ours := s.HolderOf(from.Domain); ours && holder == tenant {
		for _, sc := range [...]*Scope{s.Scope(from), s.ofAddress(from)} { // an alias may lead to another tenant
			if sc.Tenant == tenant {
				return sc.sending.scope
			}
		}
	}
	if o := s.tenants.get(tenant); o != nil {
		return o.resolve().sending.scope
	}
	if tenant == "" && s.global != nil {
		return s.global.sending.scope
	}
	return noScope
}

// sending is the policy for the mail that the recipients of a Scope send.
type sending struct {
	laid  *Scope // for the next level
	scope *Scope // interned
	isSet bool   // by any level
}

// outgoingDefaults returns the Scope over which the top level is laid. The numbers are judgement: a
// person seldom writes to 500 people in an hour, and a stolen account reaches them in seconds.
func outgoingDefaults() *Scope {
	return &Scope{
		ambiguity: ScanAll, overLimit: RejectOver, unscannable: Closed,
		values: Values{Thresholds: Thresholds{Reject: new(15.0)}},
		limits: &OutgoingLimits{
			PerSender: Rate{500, time.Hour}, PerTenant: Rate{10000, time.Hour}, SuspendUnknown: 20, SuspendRefused: 5,
		},
	}
}

// layOutgoing lays a level's settings for outgoing mail, which may be nil, over those in sc. where is
// the name of the level.
func (b *builder) layOutgoing(sc *Scope, o *OutgoingLevel, where, path string) {
	before := sc.sending
	switch {
	case sc.limits != nil: // sc is such a Scope itself
		return
	case before == nil:
		before = &sending{laid: outgoingDefaults()}
	case o == nil && before.laid.Tenant == sc.Tenant:
		return
	}
	isSet := before.isSet || o != nil
	o, path = cmp.Or(o, &OutgoingLevel{}), path+"outgoing"
	b.checkOutgoing(o, where, path+".")
	laid := b.lay(before.laid, sc.Tenant, &Level{
		Thresholds: Thresholds{Reject: o.Reject}, Rules: o.Rules, UserRules: o.UserRules,
		Attachments: o.Attachments, Shadow: o.Shadow, Soft: o.Soft,
	}, path)
	l := *laid.limits
	laid.limits = &OutgoingLimits{
		PerSender: *cmp.Or(o.PerSender, &l.PerSender), PerTenant: *cmp.Or(o.PerTenant, &l.PerTenant),
		SuspendUnknown: *cmp.Or(o.SuspendUnknown, &l.SuspendUnknown), SuspendRefused: *cmp.Or(o.SuspendRefused, &l.SuspendRefused),
		LeakCards: *cmp.Or(o.LeakCards, &l.LeakCards), LeakIBANs: *cmp.Or(o.LeakIBANs, &l.LeakIBANs),
		LeakWords: slices.Concat(l.LeakWords, o.LeakWords),
	}
	sc.sending = &sending{laid, b.intern(laid), isSet}
}

// longestLeakWord is the longest entry of LeakWords, in octets: 200, a long title.
const longestLeakWord = 200

func (b *builder) checkOutgoing(o *OutgoingLevel, where, path string) {
	if o.PerTenant != nil && where != "top level" && where != "tenant" {
		b.fail(path+"per_tenant", "only for a tenant or the top level")
	}
	for i, word := range o.LeakWords {
		if len(word) > longestLeakWord || !strings.ContainsFunc(word, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }) {
			b.fail(index(path+"leak.words", i), "needs a letter or a digit, and at most 200 bytes")
		}
	}
	checkAction := func(path string, a *Action) {
		if a != nil && *a != Deliver && *a != Defer && *a != Reject {
			b.fail(path+".action", "for outgoing mail only deliver, defer or reject")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(o.Rules)) {
		checkAction(path+"rules["+name+"]", o.Rules[name].Action)
	}
	for i := range o.UserRules {
		checkAction(index(path+"user_rules", i), o.UserRules[i].Action)
	}
}

// digestOutgoing adds the settings for outgoing mail to a Scope's ID. Without any it adds nothing.
func (sc *Scope) digestOutgoing(h io.Writer) {
	if l := sc.limits; l != nil {
		fmt.Fprintf(h, " limits %v %v %d %d %d %d %q", l.PerSender, l.PerTenant, l.SuspendUnknown, l.SuspendRefused, l.LeakCards, l.LeakIBANs, l.LeakWords)
	}
	if sc.sending != nil && sc.sending.isSet {
		fmt.Fprintf(h, " outgoing %s", sc.sending.scope.id)
	}
}
