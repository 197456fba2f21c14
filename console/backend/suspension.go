package backend

import (
	"context"
	"fmt"
	"time"

	"sluice/policy"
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
