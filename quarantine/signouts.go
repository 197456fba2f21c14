package quarantine

import (
	"context"
	"time"

	"sluice/policy/tenure"
)

// SignOuts knows whose sessions and links were ended.
type SignOuts interface {
	// LastSignOut is that of tenure.Ledger.
	LastSignOut(address string) tenure.SignOut
}

// EndedSessions knows the sessions that people have ended with Sign out. An id has a hash of its holder, a dot, and a name.
type EndedSessions interface {
	HasEnded(id string) bool
	// EndSession returns when the pods that answer know of it, also if no store does.
	EndSession(ctx context.Context, id string, life time.Duration)
}

type hostLinkKey struct{}

// WithHostLink marks a request for a sign-in link as that of "sluice console". Such a link needs neither a second
// factor nor single sign-on, so nothing that a client sends can ask for one.
func WithHostLink(ctx context.Context) context.Context {
	return context.WithValue(ctx, hostLinkKey{}, true)
}

// IsHostLink reports whether ctx comes from WithHostLink.
func IsHostLink(ctx context.Context) bool { return ctx.Value(hostLinkKey{}) != nil }
