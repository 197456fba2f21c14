package settings

import "time"

// A Change is a new value for a setting, or its removal.
type Change struct {
	// Owner says whose setting it is (see policy.TenantOwner).
	Owner string
	// Kind is one of the constants below, which say what Name and Value are.
	Kind, Name string
	// Value is empty to remove what people have changed: then the configuration file's value is
	// in force again.
	Value string
	// Until is when the change ends by itself. Zero: never, or the kind's default.
	Until time.Time
}

// A Record is a change that was made. Texts are in their canonical form: lower case, A-labels.
type Record struct {
	Change
	Who    string    // the author
	Time   time.Time // unique, even if clocks are wrong
	Before string    // the replaced value; empty: the configuration file's
	// Stands is false if a later change has replaced it.
	Stands bool
	// BeforeUntil is the Until of the replaced value, which may have passed.
	BeforeUntil time.Time

	origin uint32 // see Save
}

// Kinds of changes. Each comment begins with the possible owners.
const (
	Allow       = "allow"        // anybody; Name: an entry as policy.List has it, Value: "yes"
	Block       = "block"        // the same
	Threshold   = "threshold"    // anybody; Name: tag, quarantine, reject or greylist, Value: points
	Sensitivity = "sensitivity"  // a mailbox; Value: relaxed, normal or strict
	SubjectMark = "subject_mark" // anybody; Value: the mark, " " for none
	Digest      = "digest"       // anybody; Value: JSON as in the configuration, {"at": ["08:00"], "zone": "", "to": ""}
	Alias       = "alias"        // a domain, a tenant, or the mailbox itself; Name: the address, Value: what it stands for
	Servers     = "server"       // a domain or a tenant; Value: host:port, in the order in which they are tried, with blanks between
	Admin       = "admin"        // a tenant; Name: an address, Value: "yes"
	Helpdesk    = "helpdesk"     // the same
	Release     = "release"      // a mailbox; Name: the key of held mail (policy.HoldKey), Value: "yes", then the antivirus rules that it forgives; ends after 5 days
	Ask         = "ask"          // the same, 15 days; Value may be a note by the person who asks
	Delete      = "delete"       // the same, 15 days
)
