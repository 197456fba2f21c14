// Package tenure is the answer to "whose is this, and since when?" for a tenant, a domain and a mailbox.
//
// Mail and rights are stored under names, and a name can pass to somebody else. So the holders of each name are
// numbered. An entry of the vault has the numbers of its tenant and its mailbox, a Stamp, and a cookie has a Mark. What
// has neither is placed by its time: the history, and entries of older versions.
//
// Package settings keeps the numbers, and is the Ledger. Where a list of mailboxes leaves a doubt, it takes an admin's
// answer to "is this the same person?". This package has only the data, so that the vault, the history and the console
// can all read it.
package tenure

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"
)

// A Ledger knows the holders of all names. The People of a settings.Book are one.
type Ledger interface {
	// TenureOf returns the Tenure of an owner in canonical form, who is in this tenant by the policy in force. It does
	// not follow aliases.
	TenureOf(tenant, owner string) Tenure
	// ListHolders returns the tenants that have had a name, the last first. There is one even for an unknown name.
	ListHolders(name string) []Holder
	// LastSignOut returns the SignOut of an address in canonical form. It does not follow aliases.
	LastSignOut(address string) SignOut
	// Stamp returns the Stamp of mail that is filed now.
	Stamp(tenant, mailbox string) Stamp
	// FollowFile records what the file of the Book's last policy has done to tenants, domains and aliases, and removes
	// the records of former holders. The caller renews the policy afterwards.
	FollowFile(ctx context.Context) []Passage
}

// PassedOn is the kind of the record of access that tells of stored mail which an admin has given to another mailbox.
const PassedOn = "pass"

// A Stamp has the numbers of the holders of a tenant's name and of a mailbox. The first holder has 0.
type Stamp struct {
	Tenant  int `json:"tenant,omitempty"`
	Mailbox int `json:"mailbox,omitempty"`
}

// A Filing says for whom and when mail was stored.
type Filing struct {
	Tenant string
	Time   time.Time
	Stamp  *Stamp // nil: Time decides
}

// A Span is a period in which a tenant had a name.
type Span struct {
	Name   string `json:"name"`
	Number int    `json:"-"`
	// Since counts and Until does not, in microseconds since 1970. 0: no limit.
	Since int64 `json:"since,omitempty"`
	Until int64 `json:"until,omitempty"`
}

// Has reports whether mail was stored within s.
func (s Span) Has(f Filing) bool {
	switch at := f.Time.UnixMicro(); {
	case f.Tenant != s.Name:
		return false
	case f.Stamp == nil:
		return (s.Since == 0 || at >= s.Since) && (s.Until == 0 || at < s.Until)
	}
	// A number beyond the last is from records that were lost.
	return f.Stamp.Tenant == s.Number || f.Stamp.Tenant > s.Number && s.Until == 0
}

// A Tenure says which mail is that of the present holder of a name.
type Tenure struct {
	// Spans are those of its tenant, under all its names. A domain also has those of the tenants that its mail has followed.
	Spans []Span
	// Names are all names of tenants under which some of its mail may be filed.
	Names []string
	// Mark changes whenever the name gets another holder. It is empty for the first.
	Mark string

	// The other fields are for an address.

	// Number is that of the present holder, and Since is when she got the address, as in a Span.
	Number int
	Since  int64
	// Kept is where her stored mail begins, if the address has led elsewhere since.
	Kept *Start
	// Renames are those who have given up this address. Formerly has the addresses with a Rename to it.
	Renames  []Rename
	Formerly []string
	// IsRemoved is true if the address was taken from a list of mailboxes, and has not come back.
	IsRemoved bool
	// Left is when it was removed, as in a Span, or 0 unless that list is still in use. Its server may pass its mail to
	// somebody else since. An address with a detail has left with its mailbox.
	Left int64
	// IsFurther is true if a list of mailboxes has the address as a further one, or had it so when it was removed.
	IsFurther bool
	// IsOldName is true if a renamed mailbox has kept this address as a further one.
	IsOldName bool
	// Lent is when the address was last made to lead to somebody else's mailbox, and To is that, for an alias. If Lent is 0, an
	// alias or a further address may be another name of the same person, who is shown its earlier mail.
	Lent int64
	To   string
}

// Whole returns the Tenure of a name that has always been a tenant's.
func Whole(tenant string) Tenure {
	return Tenure{Spans: []Span{{Name: tenant}}, Names: []string{tenant}}
}

// IsTenants reports whether mail was stored for the present tenant.
func (t *Tenure) IsTenants(f Filing) bool {
	return slices.ContainsFunc(t.Spans, func(s Span) bool { return s.Has(f) })
}

// IsWhole reports whether all mail under the name and its tenant's name is the present holder's, and no other.
func (t *Tenure) IsWhole() bool {
	return t.Mark == "" && len(t.Formerly) == 0 && len(t.Spans) == 1 && t.Spans[0].Since == 0 && t.Spans[0].Number == 0
}

// Time returns the time of a Span or a Tenure, which is zero for 0.
func Time(microseconds int64) time.Time {
	if microseconds == 0 {
		return time.Time{}
	}
	return time.UnixMicro(microseconds)
}

// spansFollow stands between a tenant's name and its spans, and has the version of their format. No name contains it.
const spansFollow = "\x001"

// Join returns a tenant's name and its spans as one text. The history has only a name to send to other pods. One of an
// older version compares the whole text, and so finds no mail.
func Join(tenant string, spans []Span) string {
	if len(spans) == 1 && spans[0] == (Span{Name: tenant}) {
		return tenant
	}
	text, _ := json.Marshal(spans) // texts and numbers always can be
	return tenant + spansFollow + string(text)
}

// Split returns the spans in a result of Join. A name alone is one span without limits.
func Split(text string) (spans []Span) {
	name, rest, joined := strings.Cut(text, spansFollow)
	if !joined {
		return []Span{{Name: name}}
	}
	if json.Unmarshal([]byte(rest), &spans) != nil {
		return nil
	}
	return spans
}

// A Passage is something that a change of the file has done to a name.
type Passage struct {
	Event Event
	// Domain is a domain or a pattern, or empty if the Event is about a tenant.
	Domain string
	// From and To are names of tenants, as far as the Event has them.
	From, To string
}

// An Event is the kind of a Passage.
type Event int

const (
	Renamed  Event = iota // the tenant From is called To now
	Reused                // the name To is another customer's
	Returned              // the name To is back with an earlier customer
	Moved                 // Domain has gone from From to To
	Dropped               // Domain, which From had, gets no mail any more
)

// String returns the Passage in sentences for an operator.
func (p Passage) String() string {
	switch p.Event {
	case Renamed:
		return "The tenant " + p.From + " is called " + p.To + " now, as that has all its domains. It keeps its mail and its settings, but needs new tokens and relay clients."
	case Reused:
		return "The tenant " + p.To + " has none of the domains that it had, so it counts as another customer. It inherits no mail, settings or rights."
	case Returned:
		return "The tenant " + p.To + " has its earlier domains again, and gets its earlier mail and settings back."
	case Moved:
		return "The domain " + p.Domain + " has moved from " + NameOf(p.From) + " to " + NameOf(p.To) + ", which inherits no mail, settings or rights."
	}
	if p.From == "" {
		return "The domain " + p.Domain + " has no route any more. Its settings are kept."
	}
	return "The domain " + p.Domain + " of " + NameOf(p.From) + " has no route any more. Its settings are kept until another tenant gets it."
}

// NameOf returns the words for a tenant in a sentence.
func NameOf(tenant string) string {
	if tenant == "" {
		return "the main organisation"
	}
	return "the tenant " + tenant
}
