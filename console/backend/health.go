package backend

import (
	"sluice/config/tenant/mxwatch"
	"sluice/policy/problem"
)

// OutageKind is the kind of the record with the address that is told when a tenant's servers are down.
const OutageKind = "outage_address"

// Health says how the site and each tenant are. It answers from memory, and what it says may be some seconds old.
// No result may be changed.
type Health interface {
	// LatestProblems returns those of all pods, the worst first.
	LatestProblems() []problem.Problem
	// ProblemsOf returns those that concern a tenant, as its staff may read them.
	ProblemsOf(tenant string) []problem.Problem
	// LastHour returns what has become of the mail of the site and of each tenant.
	LastHour() problem.Hour
	// HasDelivered reports whether the site is known to have delivered any mail.
	HasDelivered() bool
	// HasVirusScanner reports whether the configuration names one.
	HasVirusScanner() bool
	// CountWaiting returns how many of a tenant's messages are spooled, once for each recipient.
	CountWaiting(tenant string) int
	// MXState says whether a domain's MX records point here.
	MXState(domain string) mxwatch.State
	// TenantNames returns those of all tenants, sorted. It is the same slice until one comes or goes.
	TenantNames() []string
}

// IsSettled reports whether a DNS record with these fields needs no change. A note to an MX record means that another one
// takes mail past the filter.
func IsSettled(purpose, state, note string) bool {
	return state == "found" && (purpose != "MX" || note == "")
}
