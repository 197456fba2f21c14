package console

import (
	"context"
	"log/slog"
	"time"

	"sluice/policy"
	"sluice/quarantine"
	"sluice/settings"
	"sluice/store/seal"
	"sluice/tracking"
)

// Config has what a Console needs. A field is required unless its comment says what nil means.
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
	// Sender is the From address of sign-in mail. If it is empty, a Site with a method Sender is asked each time.
	Sender string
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

// Mail finds outcomes. *tracking.Log implements it.
type Mail interface {
	Search(ctx context.Context, q tracking.Query) (tracking.Result, error)
	Get(ctx context.Context, id string, owners ...string) (*tracking.Outcome, []tracking.Pod)
	Recent(ctx context.Context, id string) *tracking.Outcome
	WhatIf(ctx context.Context, owner string, t policy.Thresholds) tracking.WhatIf
}

// Book has the settings and lists that people have changed. *settings.Book implements it.
type Book interface {
	Put(ctx context.Context, who string, changes ...settings.Change) error
	Of(owner, kind string) []settings.Record
	Changes(f settings.Filter) []settings.Record
}
