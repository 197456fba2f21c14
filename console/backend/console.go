package backend

import (
	"context"
	"io/fs"
	"iter"
	"time"

	"sluice/config/settings"
	"sluice/config/tenant/audit"
	"sluice/config/tenant/directory"
	"sluice/config/tenant/factor"
	"sluice/config/tenant/mailboxes"
	"sluice/config/tenant/provision"
	"sluice/config/tenant/ruleset"
	"sluice/console/lesson"
	"sluice/console/oidc"
	"sluice/policy"
	"sluice/policy/tenure"
	"sluice/quarantine"
	"sluice/tracking/remedy"
	"sluice/tracking/stats"
)

// A Site is the configuration in force, as the console needs it. Its methods may be called at any time, and only those
// with a context wait for other machines. Owners are as in package policy (policy.TenantOwner).
type Site interface {
	Resolver
	Provider
	Directories
	OwnPolicy
	SecondFactors
	Holders
	Readiness
	LanguageModel
	Health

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
	// is a sentence for the page.
	Test(ctx context.Context, t ServerTest) error
	// Status asks all pods for their state.
	Status(ctx context.Context) Status

	// EachTenant yields all tenants. The first has no name: it stands for the top level of the configuration, and has the
	// domains without a tenant.
	EachTenant(yield func(Tenant) bool)
	// CountTenants returns the number of tenants with a name, and how many of them are implied.
	CountTenants() (all, implied int)
	// FindTenants returns at most so many tenants whose names or domains contain a text in small letters, sorted.
	// The result must not be changed.
	FindTenants(part string, most int) []string
	// Incomplete reports whether no store and no other pod has delivered people's changes yet.
	Incomplete() bool

	// Holds reports whether an owner has a quarantine.
	Holds(owner string) bool
	// KeepsCopies reports whether delivered mail gets a copy, and Spools whether mail is taken while its server is down.
	// A domain or a tenant stands for any of its mailboxes, and policy.Everybody for any at all.
	KeepsCopies(owner string) bool
	Spools(owner string) bool
	// KeepsSubjects reports whether all mail has its subject and its sender's name in the history, and not only
	// quarantined mail.
	KeepsSubjects() bool

	// Sender returns the From address of the console's own mail.
	Sender() string
	// RelaysTo reports whether console.Config.Deliver reaches a domain that is not ours.
	RelaysTo(domain string) bool
	// Learns reports whether learning while running is on.
	Learns() bool
	// BeginLesson returns learning.ErrBusy while another Lesson is open.
	BeginLesson(lesson.Options) (lesson.Lesson, error)

	// Issuers has single sign-on. Nil means that there is none.
	Issuers() *oidc.Issuers
	// Trail logs sign-ins, changes and access. Nil means that there is none.
	Trail() *audit.Trail
	// Counter returns the counts of all pods. Nil means that there is no overview.
	Counter() *stats.Counter
	// ReportDesk returns nil if no records of reports are kept.
	ReportDesk() *ReportDesk
	// Manual returns its files under their names in the source tree, or nil if the program has none.
	Manual() fs.FS
	// IsShared reports whether anybody can get an address at a domain.
	IsShared(domain string) bool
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
	// Tenant returns the one of EachTenant with this name.
	Tenant(name string) (t Tenant, ok bool)
	// TenantsNaming returns the tenants that have an address as admin or helpdesk, in the file or by
	// a change. It may return more.
	TenantsNaming(address string) []string
	// AliasesThrough returns the aliases whose mail goes to an address, or passes it on its way.
	AliasesThrough(address string) []string
	// FileMailbox is Mailbox without the aliases that people have made.
	FileMailbox(address string) string
}

// A Provider adds tenants and domains at run time. No method reads all tenants.
type Provider interface {
	// Provisions reports whether the configuration has provision.route.
	Provisions() bool
	// Provided returns the records that give tenants at run time what otherwise only the configuration file gives. ok is
	// false without provision.route: then s serves only for file types and to check rules, if it has a Book.
	Provided() (s provision.Store, ok bool)
	// TakesDomains reports whether domains can be added to a tenant; "" stands for none.
	TakesDomains(tenant string) bool
	// TenantsAfter yields the tenants whose names sort after this one, in that order.
	TenantsAfter(name string) iter.Seq[Tenant]
	// InFile reports whether the configuration file has a tenant, FileNames whether it has a domain.
	InFile(tenant string) bool
	FileNames(domain string) bool
	// Barred, WasClaimed and DomainsOf are those of settings.Book.
	WasClaimed(domain string) bool
	Barred(tenant string) (until time.Time, is bool)
	DomainsOf(tenant string) []string
	// HasWaitingMail reports whether a tenant has spooled mail for a domain; "" stands for any.
	HasWaitingMail(ctx context.Context, tenant, domain string) (bool, error)
	// LookUpTXT asks the name servers, and no cache. A name without records is no error.
	LookUpTXT(ctx context.Context, name string) ([]string, error)
	// CheckRecords returns the DNS records that a tenant needs for a domain's mail.
	CheckRecords(ctx context.Context, tenant, domain string) []DNSRecord
	// TestNew is Site.Test for a tenant that has no domain yet, but for those that are added.
	TestNew(ctx context.Context, t ServerTest) error
}

// Directories reads tenants' mailboxes from their directories.
type Directories interface {
	// FileRecipients returns the configuration file's setting recipients for a tenant.
	FileRecipients(tenant string) string
	// SyncDirectory is directory.Follower.Sync.
	SyncDirectory(ctx context.Context, tenant string, force bool) (directory.Outcome, error)
	// LastReading returns the zero Outcome if none is known.
	LastReading(tenant string) (o directory.Outcome, hasDirectory bool)
}

// OwnPolicy has what the policy in force says about groups, and about banned words and links.
type OwnPolicy interface {
	// GroupNames returns those of a tenant, in their order. The slice is never nil.
	GroupNames(tenant string) []string
	// LevelsOf is that of policy.Snapshot, or nil if no mailbox is in a group.
	LevelsOf(owner string) []string
	// OwnLevel is policy.Snapshot.Own, but never nil.
	OwnLevel(owner string) *policy.Level
	// WrittenRules returns what the configuration file has at an owner's own level.
	WrittenRules(owner string) ruleset.Written
	// WrittenKeys returns the values that an owner's keys of package provision would replace. It is slow for a large tenant.
	WrittenKeys(owner string) map[string]any
	// WrittenRoutes returns the routes that the configuration file has for the domains of an owner.
	WrittenRoutes(owner string) []*policy.Route
	// FindBanned returns the word or link that a finding about a recipient stands for, or "".
	FindBanned(to, rule, detail string) (entry string, isTopLevel bool)
	// Adviser says what would let a message through.
	Adviser() remedy.Adviser
	// DoubtLink returns why banning a host may refuse much good mail of a tenant, or "".
	DoubtLink(tenant, host string) string
	// ListIneffective says, after a change, which settings of an owner's own level are not in force.
	ListIneffective(owner string, withFile bool) []string
}

// SecondFactors has the second factors of staff.
type SecondFactors interface {
	// Factors returns nil without a store.
	Factors() *factor.Verifier
	// RequiresFactor reports whether the roles in a tenant need one. The top level's setting holds for all.
	RequiresFactor(tenant string) bool
	// FileRequiresFactor reports whether the configuration file has second_factor: required at a tenant's own level.
	FileRequiresFactor(tenant string) bool
}

// Holders knows who has a name, and since when.
type Holders interface {
	// TenureOf is that of tenure.Names.
	TenureOf(owner string) tenure.Tenure
	// ListHolders is that of tenure.Ledger.
	ListHolders(name string) []tenure.Holder
	tenure.Questions
	quarantine.SignOuts
	quarantine.EndedSessions
	// AwaitsRecords reports whether the pod has just started, and still waits for people's changes: a minute at most.
	AwaitsRecords() bool
	// Roles is for a mailboxes.Plan.
	Roles() mailboxes.Roles
}
