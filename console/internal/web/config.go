package web

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"time"

	"sluice/fingerprint"
	"sluice/internal/filter/reported"
	"sluice/internal/tenant/mailboxes"
	"sluice/policy"
	"sluice/quarantine"
	"sluice/settings"
	"sluice/store/seal"
	"sluice/tracking"
)

// Config has what a console needs. A field is required unless its comment says what nil means.
type Config struct {
	Site Site
	Mail Mail
	Book Book
	Desk *quarantine.Desk
	// Keys seal sessions and sign-in links.
	Keys seal.Keys
	// URL is the console's address, without a slash at the end: "https://filter.example.test".
	URL string
	// Deliver sends one of Sluice's own messages to a mailbox, with the null reverse-path. It
	// reports whether the mailbox's server has accepted it. Nothing is queued.
	Deliver func(ctx context.Context, to string, message []byte) bool
	// Operators returns the addresses of the operators, who may do everything, in lower case.
	Operators func() []string
	// Tokens returns the tokens for programs. Nil means none.
	Tokens func() []Token
	// Report takes reports of messages. Nil means that there is no page for them.
	Report Reporter
	// Suspensions has the senders whose outgoing mail is stopped. Nil means that there are none.
	Suspensions Suspensions
	// Now is the clock. Nil means time.Now.
	Now func() time.Time
	// Log gets no addresses and no subjects. Nil means slog.Default.
	Log *slog.Logger
}

// A Token lets a program use the API, with the header field "Authorization: Bearer …".
type Token struct {
	Name   string // for the list of changes
	Token  string
	Role   string // helpdesk, admin or operator
	Tenant string // whose mail it may see; "": that of all tenants
}

// Mail finds outcomes, and erases their subjects. *tracking.Log implements it.
type Mail interface {
	Search(ctx context.Context, q tracking.Query) (tracking.Result, error)
	Get(ctx context.Context, id string, owners ...string) (*tracking.Outcome, []tracking.Pod)
	FindRecent(ctx context.Context, id string) (*tracking.Outcome, []tracking.Pod)
	WhatIf(ctx context.Context, owners []string, try tracking.Trial) tracking.WhatIf
	Erase(ctx context.Context, tenures map[string]*tracking.Tenure, outside bool) (changed bool, silent []string)
	Retention() (keep time.Duration, hashed bool)
}

// Book has the settings and lists that people have changed. *settings.Book implements it.
type Book interface {
	Records
	Put(ctx context.Context, who string, changes ...settings.Change) error
	PutMailboxes(ctx context.Context, who string, plan *mailboxes.Plan) error
	MailboxIndex() *mailboxes.Index
	People() policy.People
}

// Records are a Book that cannot be changed.
type Records interface {
	Of(owner, kind string) []settings.Record
	All(kind string) iter.Seq[settings.Record]
	Changes(f settings.Filter) []settings.Record
	Saves(f settings.Filter, times ...time.Time) []settings.Save
}

// A Report says that a message is spam, or that it is not.
type Report struct {
	ID      string // of a message that the reporter may see; "": Message has it
	Message []byte
	Ham     bool   // not spam
	Undo    bool   // it withdraws an earlier report
	By      string // the mailbox in whose name it is made; "": an operator decides for everybody

	// Tenant and Arrived are those of the message, to find it in the vault. Arrived is zero if it cannot be there.
	Tenant  string
	Arrived time.Time

	// These are as in the Report of package sluice/reports.
	Staff, StaffDomain, CustomerTenant, Like  string
	Everywhere, Gentle, TagsCustomer, Neutral bool
	LikeCampaign                              fingerprint.ID
}

// Reported is the result of a Report.
type Reported struct {
	Campaign string `json:"campaign"`     // empty: the message has too little text to be recognised
	State    string `json:"state"`        // none, score, disputed or refuse
	Result   string `json:"result"`       // counted, repeated, unknown, empty or unheard
	ID       string `json:"id,omitempty"` // of the report in the list of reports

	Record *reported.Record `json:"-"` // the report as it is in force, or nil
}

// A Reporter takes reports. Its error is one of those below, or means that the report is not saved.
type Reporter func(ctx context.Context, r Report) (Reported, error)

// Errors of a Reporter.
var (
	ErrUnreadable = errors.New("the message cannot be read")        // the file is not one message
	ErrTooOld     = errors.New("the message is forgotten")          // no pod has what a report of this ID needs
	ErrPodSilent  = errors.New("the message's pod does not answer") // it may have that
)

// Suspensions are the senders whose outgoing mail is deferred, as their accounts may be stolen.
type Suspensions interface {
	// List returns them as this pod knows them, the latest first. It does not wait.
	List() []Suspension
	// Renew returns nil once List has those of all pods.
	Renew(ctx context.Context) error
	// SenderOf returns the Address under which the mail of a mailbox is suspended.
	SenderOf(m policy.Mailbox) string
	// Resume ends a suspension on all pods.
	Resume(ctx context.Context, s Suspension) error
}

// A Suspension defers all outgoing mail of a sender.
type Suspension struct {
	Address string    `json:"address"`
	Tenant  string    `json:"tenant"`
	Since   time.Time `json:"since"`
	Until   time.Time `json:"until"`   // if nobody ends it
	Reason  string    `json:"reason"`  // "unknown" recipients, or "refused" messages
	Count   int       `json:"count"`   // of those, in the hour before Since
	Of      int       `json:"of"`      // all recipients in that hour; 0 for "refused"
	Watched bool      `json:"watched"` // when it began, its rule stopped no mail
}

// Why returns the reason in words.
func (s Suspension) Why() string {
	why := fmt.Sprintf("%d of %d recipients did not exist", s.Count, s.Of)
	switch {
	case s.Reason != "refused":
	case s.Count == 1:
		why = "1 message was spam or malware"
	default:
		why = fmt.Sprintf("%d messages were spam or malware", s.Count)
	}
	if s.Watched {
		why += " (shadow mode)"
	}
	return why
}
