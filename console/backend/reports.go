package backend

import (
	"context"
	"time"

	"sluice/filter/reports/origin"
	"sluice/filter/reports/reported"
	"sluice/filter/sites"
)

// A ReportDesk lists reports and undoes them. It checks no rights.
type ReportDesk struct {
	*reported.Index
	// Undo takes back all that some reports did. An error means that this is not in force.
	Undo func(ctx context.Context, ids ...string) error
	// ListForgotten returns those of some messages that cannot be reported by their id, unless the vault has them.
	ListForgotten func(ctx context.Context, ids []string) []string
	// FindOrigin returns the sketches of a message, or else that of a report. The error is as of origin.Memory.Find.
	FindOrigin func(ctx context.Context, message, report string) (origin.Origin, error)
	FindCopies func(context.Context, origin.Search) origin.Found
	// NewTarget is origin.NewTarget with the secrets and the sites in force.
	NewTarget func(hosts []string, hashes [][]byte) (origin.Target, error)
	// IsKnown reports whether a sender is a known one for the tenant of a domain, or for all if that is "". The time
	// since ago does not count for that.
	IsKnown func(domain, sender string, ago time.Duration) bool
	// FindOrigins is origin.Finder.FindMany, and Sites returns the list of sites in force. Both may be nil.
	FindOrigins func(ctx context.Context, ids []string, requests int) map[string]origin.Origin
	Sites       func() *sites.List
	// IsCrowded reports whether reports are about to give way to newer ones. It may be nil.
	IsCrowded func() bool
	// CheckRead returns an error while reports may be missing.
	CheckRead func(context.Context) error
}
