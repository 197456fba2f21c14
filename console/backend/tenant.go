package backend

import "time"

// A Tenant is one customer of an installation.
type Tenant struct {
	Name             string   // "" for domains without a tenant
	Title            string   // for people; "": the name, or the only domain
	Domains          []string // without patterns
	Admins, Helpdesk []string // addresses in the configuration file, in the form of owners
	May              May
	Contact          string         // an address or page for refused senders; "": none
	Zone             *time.Location // for times on pages; nil: UTC
	Implied          bool           // only routes name it, so it has no people and no may of its own
}

// May is what people may change themselves.
type May struct {
	Users  []string // any of release, lists, sensitivity, digest
	Admins []string // any of lists, settings, aliases, people, servers, domains, mailboxes, outgoing
}

// A DNSRecord is a record that a domain needs, and whether the DNS has it.
type DNSRecord struct {
	Purpose string `json:"purpose"` // proof, MX, SPF, DKIM, DMARC, MTA-STS, TLSA or STARTTLS
	Type    string `json:"type"`    // TXT, MX or TLSA; "" for STARTTLS, which is no record
	Name    string `json:"name"`
	Value   string `json:"value"` // what to publish; "" if the present record is to stay, or nothing can be suggested
	State   string `json:"state"` // found, missing, wrong, or unknown if the name servers fail
	Note    string `json:"note"`  // a sentence for people, or ""
}
