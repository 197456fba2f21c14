package backend

import (
	"context"
	"time"
)

// Kinds of changes that the checklist saves. Package settings says what their values are.
const (
	ProtectionKind = "protection"
	ChecklistKind  = "checklist"
	ForwardingKind = "forwarding"
)

// Readiness has the tests of the checklist that need the running program. Errors are sentences for the page.
type Readiness interface {
	// Installation returns what is known without a test.
	Installation() Installation
	// TestRecipients asks a domain's server for a mailbox that does not exist, and for one that does.
	TestRecipients(ctx context.Context, domain string) Check
	// TestDomains asks servers whether they accept their domains. It returns warnings, also about what it has left out.
	TestDomains(ctx context.Context, t DomainTest) []string
	// FindUnknown returns those of some canonical addresses that their servers or lists do not know, and for how many it
	// could not ask within the limits of TestDomains.
	FindUnknown(ctx context.Context, addresses []string) (unknown []string, skipped int)
	// TestScanners asks each DNS list and each antivirus engine.
	TestScanners(ctx context.Context) []Check
	// ScanTestVirus returns nil if a message with EICAR for a mailbox is rejected, or would be without shadow mode.
	// It delivers nothing.
	ScanTestVirus(ctx context.Context, mailbox string) error
	// SendSampleDigest sends a mailbox a digest of one made-up message, as shadow mode quarantines none.
	SendSampleDigest(ctx context.Context, mailbox string) error
}

// A ServerTest says which typed server is tested, and what else changes with it and is not saved yet.
type ServerTest struct {
	Owner, Server string
	// Inside allows a private address that the configuration file does not name. Only operators may choose one.
	Inside bool
	TLS    string   // one of routing.Modes; "": that of the route
	Added  []string // domains with which the server is tested too
	// IsMove tests the server as a new one, which must know its owner's mailboxes, but for those of the Leaving domains.
	IsMove  bool
	Leaving []string
}

// A DomainTest says which servers are asked about which domains.
type DomainTest struct {
	Owners       []string  // domains and tenants
	Servers      []string  // nil: those in force
	Began        time.Time // before typed servers were tested, whose replies then count
	Inside       bool      // as in ServerTest
	TLS          string    // the same, for Servers
	NamesServers bool      // the reader may see their addresses
}

// An Installation has facts about the configuration in force.
type Installation struct {
	// ShadowInFile has those of the top level's keys shadow and outgoing.shadow that the file turns on, in this order.
	// ShadowInForce has those of them that nobody has ended.
	ShadowInFile, ShadowInForce []string
	Sends                       bool   // outgoing mail passes it
	ConfigFile                  string // its absolute path; "": standard input
}

// A Check is one result of a test. All texts are for people.
type Check struct {
	OK   bool   `json:"ok"`
	Text string `json:"text"`
	Copy string `json:"copy,omitempty"` // a record, a setting or a command that helps
	Link string `json:"link,omitempty"` // the path of a page that says more
}

// SummaryKind is the kind of the record that sends a tenant's admins the weekly summary.
const SummaryKind = "summary"
