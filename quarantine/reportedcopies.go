package quarantine

import (
	"context"

	"sluice/quarantine/vault"
)

// ReportedCopies is a site that recognises copies of what staff have reported among quarantined mail.
type ReportedCopies interface {
	// HasStaffReports reports whether any mail of a mailbox can be such a copy. It does not wait.
	HasStaffReports(mailbox string) bool
	// FindReportedCopies reports for each message whether it is known to be one. If all are one transaction's, it looks
	// wherever that may be known. Otherwise it sends the stores at most so many requests, for the first messages first.
	FindReportedCopies(ctx context.Context, all []QuarantinedMail, requests int) []bool
}

// A QuarantinedMail is a message that is quarantined for one mailbox.
type QuarantinedMail struct {
	Mail    string // the id of its transaction
	Mailbox string
	Entry   *vault.Entry // nil: it is not in the vault
}
