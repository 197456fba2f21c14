package backend

import (
	"sluice/policy"
	"sluice/tracking"
)

// DeskSite is what the quarantine needs beyond quarantine.Site.
type DeskSite interface {
	Origins
	Tenures
	Announcer
	ListRights
}

// ListRights says whether the user of a mailbox may allow and block senders.
type ListRights interface {
	MayList(mailbox string) bool
}

// Requests says who has to ask for held mail, and whether anybody hears of it.
type Requests interface {
	// MayRelease reports whether the user of a mailbox may release what is held for its score.
	MayRelease(mailbox string) bool
	// IsHeard reports whether there are staff to mail about a mailbox's requests.
	IsHeard(mailbox string) bool
}

// An Announcer says whether mail that waits with its sender gets digests outside the planned times.
type Announcer interface {
	EarlyDigests() bool
}

// Origins compares lists with From as well. It is quarantine.OriginSite.
type Origins interface {
	ListedFor(mailbox string, o policy.Origin) policy.Listing
	IsShared(domain string) bool
}

// Tenures knows the domains that have passed from one tenant to another.
type Tenures interface {
	// Tenure returns which mail of an owner is the present owner's, or nil if all is.
	Tenure(owner string) *tracking.Tenure
}
