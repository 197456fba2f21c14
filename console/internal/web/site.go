package web

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"sluice/internal/parse/banlist"
	"sluice/internal/problem"
	"sluice/internal/ui/backend"
	"sluice/policy"
	"sluice/settings"
)

// A Site is the configuration in force. Its methods may be called at any time; only Takes, Test and
// Status wait for other machines. Owners are as in package policy (policy.TenantOwner).
type Site interface {
	Resolver
	backend.Site[Tenant, DNSRecord]

	// Tenants returns all tenants. The first has no name: it stands for the top level of the
	// configuration, and has the domains without a tenant. Implied ones come last. The slice must
	// not be changed.
	Tenants() []Tenant
	// TenantOf returns the tenant of a domain, or "" if it has none. ok is false if no route
	// accepts mail for the domain.
	TenantOf(domain string) (tenant string, ok bool)
	// File returns what the configuration file sets for an owner itself, without the levels
	// above.
	File(owner string) Values
	// Digest returns an owner's settings for digests, completed by those of the levels above.
	Digest(owner string) settings.Digests
	// Mailbox returns the mailbox of an address: aliases are resolved, and "+shop" is removed.
	Mailbox(address string) string
	// Addresses returns a mailbox and the aliases that stand for it.
	Addresses(mailbox string) []string
	// ReleaseWord returns the word in the field X-Sluice-Released of a tenant's released mail.
	ReleaseWord(tenant string) string
	// Durable reports whether there are stores, so that changes outlive the pods.
	Durable() bool
	// Commanded returns the list entries made by "sluice list".
	Commanded() []Commanded
	// Rule returns what a rule means, for operators: its text in docs/reference/rules.md, or "".
	Rule(name string) string
	// Takes reports whether a mailbox exists, which means that its server accepts mail for it. With isNew, it need not
	// be in the list of mailboxes yet. An error says why that cannot be found out now, and does not name the address.
	Takes(ctx context.Context, address string, isNew bool) (bool, error)
	// Test connects to a server as mail for the owner would, up to RCPT for postmaster. The error
	// is a sentence for the page. Unless inside is set, a server at a private address must be in
	// the configuration file: only operators may choose other ones.
	Test(ctx context.Context, owner, server string, inside bool) error
	// Status asks all pods for their state.
	Status(ctx context.Context) Status
}

// A Resolver has the policy by which mail is judged, and finds tenants and aliases without reading them all. Only
// Refresh waits.
type Resolver interface {
	// Refresh puts all changes in force that this pod has. The console calls it before it answers,
	// and after it has saved.
	Refresh()
	// InForce returns the settings in force for an owner, but for admins, helpdesk, aliases, lists
	// and a tenant's servers.
	InForce(owner string) Values
	// Tenant returns the element of Tenants with this name.
	Tenant(name string) (t Tenant, ok bool)
	// TenantsNaming returns the tenants that have an address as admin or helpdesk, in the file or by
	// a change. It may return more.
	TenantsNaming(address string) []string
	// AliasesThrough returns the aliases whose mail goes to an address, or passes it on its way.
	AliasesThrough(address string) []string
	// FileMailbox is Mailbox without the aliases that people have made.
	FileMailbox(address string) string
}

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

// Values are the settings of one owner. Nil or empty: not set.
type Values struct {
	Thresholds  policy.Thresholds `json:"thresholds"`
	SubjectMark *string           `json:"subject_mark"`
	Sensitivity string            `json:"sensitivity"` // relaxed, normal or strict; mailboxes only
	Digest      *settings.Digests `json:"digest"`
	Language    string            `json:"language,omitempty"` // "de"
	Brand       Brand             `json:"brand,omitzero"`     // tenants only
	OIDC        json.RawMessage   `json:"oidc,omitempty"`     // tenants only; only the console sets it
	Aliases     map[string]string `json:"aliases"`
	Servers     []string          `json:"servers"`       // host:port; the first that answers gets the mail
	TLS         string            `json:"tls,omitempty"` // to the servers: verify, may or none; only the console sets it
	Admins      []string          `json:"admins"`
	Helpdesk    []string          `json:"helpdesk"`
	Domains     []string          `json:"domains,omitempty"` // tenants only
	// AliasOf is for a domain: the main domain, whose addresses stand for the same people.
	AliasOf string `json:"alias_of,omitempty"`
	// Recipients (server or listed) and LDAP are for tenants. Only the console sets them.
	Recipients string          `json:"recipients,omitempty"`
	LDAP       json.RawMessage `json:"ldap,omitempty"`
	// SecondFactor (optional or required) is for tenants. Only the console sets it.
	SecondFactor string `json:"second_factor,omitempty"`
	// OutageAddress is told when a tenant's servers are down. An empty one takes the place of the file's.
	OutageAddress *string `json:"outage_address,omitempty"`
	// Banned has the words and links of the owner's own level. Only admins get them.
	Banned banlist.Entries `json:"banned,omitzero"`
	// Allow and Block are the entries of the lists, which have a page and a path of their own.
	Allow []string `json:"-"`
	Block []string `json:"-"`
}

// A Commanded is a list entry that "sluice list" made for a limited time.
type Commanded struct {
	List  string // allow or block
	Entry string
	Until time.Time
}

// A Status is the state of an installation. No list is nil, so that JSON has [] for an empty one.
type Status struct {
	Problems []Problem `json:"problems"` // the worst first
	Pods     []Pod     `json:"pods"`
	Servers  []Peer    `json:"servers"` // recipients' mail servers
	Engines  []Peer    `json:"engines"` // antivirus
	Stores   []Peer    `json:"stores"`
	LastHour int       `json:"last_hour"` // messages
	// Mail says what has become of the incoming ones.
	Mail problem.Hour `json:"last_hour_mail"`
	// Restart says what is lost when all pods stop. It is empty if there are stores.
	Restart string `json:"restart,omitempty"`
	// Layers are the defences that need a setting. One that is off is no problem: it may be a choice.
	Layers []Layer `json:"layers,omitempty"`
}

// A Layer is a defence that an operator turns on. All texts but Name are for people.
type Layer struct {
	Name    string `json:"name"` // lists, antivirus, greylisting, reports, learning or second_factor
	Title   string `json:"title"`
	On      bool   `json:"on"`
	How     string `json:"how"`     // what is missing while it is off, and what to do
	Setting string `json:"setting"` // a line of the configuration that turns it on
	Page    string `json:"page"`    // of the documentation: "docs/checks.md#greylisting"
	// State says how far a layer that is on has come, if it needs time: whether it counts, and what is missing.
	State string `json:"state,omitempty"`
}

// LayersOff returns the layers that are off.
func (s Status) LayersOff() []Layer {
	return slices.DeleteFunc(slices.Clone(s.Layers), func(l Layer) bool { return l.On })
}

// A Problem is something that is wrong now. Both texts are for people.
type Problem problem.Problem

// A Pod is one process of the installation.
type Pod struct {
	Name      string    `json:"name"`
	Address   string    `json:"address"`
	OK        bool      `json:"ok"`
	Since     time.Time `json:"since"`      // when it started, or stopped answering
	PerMinute int       `json:"per_minute"` // messages
}

// A Peer is a server that Sluice talks to.
type Peer struct {
	Name   string `json:"name"`
	Detail string `json:"detail"` // small print: "route school"
	Value  string `json:"value"`  // the number in its row: connections of a mail server
	State  string `json:"state"`  // "Answers"
	OK     bool   `json:"ok"`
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

// Flows reports whether any pod accepts mail, not all servers are down, and no problem holds mail up.
func (s Status) Flows() bool {
	return problem.WaitingSince(ListProblems(s)).IsZero() && slices.ContainsFunc(s.Pods, func(p Pod) bool { return p.OK }) &&
		(len(s.Servers) == 0 || slices.ContainsFunc(s.Servers, func(p Peer) bool { return p.OK }))
}

func ListProblems(s Status) (all []problem.Problem) {
	for _, p := range s.Problems {
		all = append(all, problem.Problem(p))
	}
	return all
}
