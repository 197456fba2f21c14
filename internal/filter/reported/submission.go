package reported

import (
	"errors"
	"time"

	"sluice/fingerprint"
)

// A Submission has what the released types for a report lack.
type Submission struct {
	// Staff is the name of the operator or the member of staff who reports. Empty: a user does.
	Staff string
	// Domain is a domain of the tenant for which a member of staff reports, and Everywhere as in a Record.
	Domain     string
	Everywhere bool
	// Gentle means that copies of spam are tagged, but never rejected, and that an undo overrules nobody.
	Gentle bool
	// TagsCustomer and CustomerTenant are as in a Record. They count only for a gentle report of spam by staff.
	TagsCustomer   bool
	CustomerTenant string
	// Neutral means that staff have reviewed the message, and report nothing. Only its id is needed.
	Neutral bool
	// To is the address to which a user's message came. It may be empty.
	To string
	// WithPath returns the sketch that a file has if it came with a reverse-path, or nil. Without Return-Path it may have
	// been taken for a bounce. It may be nil.
	WithPath func() *fingerprint.Sketch

	// Like is the ID of an earlier report, which stands in for its message.
	Like string
	// Campaign stands in for a forgotten message that is not spam. Its findings name that.
	Campaign fingerprint.ID
	// Tenant and Arrived are those of the message, to find it in the vault. Arrived is zero if it cannot be there.
	Tenant  string
	Arrived time.Time

	// Record is the result: the report as it is in force, or nil.
	Record *Record
}

// Errors of a report or an undo, of which people are told.
var (
	ErrNoRoom  = errors.New("there is no room for it")
	ErrDelayed = errors.New("saved in a store, but not in force yet")
)
