package settings

import (
	"time"

	"sluice/internal/parse/banlist"
	"sluice/internal/tenant/factor"
	"sluice/internal/tenant/routing"
	"sluice/internal/tenant/ruleset"
	"sluice/internal/tenant/tenure"
)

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

// A kind is something that people can change. Records contain its number, in memory and in
// stores, so numbers are never reused. Records are sorted by these numbers: the kinds that are
// read for each message come first.
type kind struct {
	number byte
	name   string
	owners owners
	// check returns the name and value in their canonical form, or an *Invalid.
	check func(owner, name, value string) (string, string, error)
	// life is how long a change lasts by default; 0: for ever.
	life time.Duration
	// applies is true if such changes replace or extend the configuration file's settings, so that
	// Changed is called for them. See appliesTo.
	applies bool
}

// appliesTo is applies for one type of owner. Mailboxes change their lists and digests all the
// time, so policy reads those through People, and they need no new Snapshot.
func (k *kind) appliesTo(whose owners) bool {
	return k.applies && (whose != mailboxes || k.number > blockNumber && k.number != digestNumber)
}

// mayContradict reports whether policy can refuse a change that is valid by itself.
func (k *kind) mayContradict() bool {
	return k.name == Threshold || k.name == SubjectMark || k.name == Alias || k.name == Servers || k.name == Key || banlist.IsRecordKind(k.name) ||
		ruleset.IsKind(k.name) || k.name == routing.AliasOf
}

// owners says who can have settings of a kind.
type owners uint8

const (
	mailboxes owners = 1 << iota
	domains
	tenants
	everybody = mailboxes | domains | tenants
)

const day = 24 * time.Hour

// kinds has a row for each kind.
var kinds = []kind{
	{1, Allow, everybody, checkEntry, 0, true},
	{2, Block, everybody, checkEntry, 0, true},
	{bannedNumber, banlist.Setting, everybody, checkBanned(banlist.Setting), 0, true},
	{bannedPageNumber, banlist.PageRecords, everybody, checkBanned(banlist.PageRecords), 0, true},
	{53, ruleset.Rule, everybody, checkRuleset(ruleset.Rule), 0, true},
	{54, ruleset.ProtectedName, everybody, checkRuleset(ruleset.ProtectedName), 0, true},
	{55, ruleset.Exception, everybody, checkRuleset(ruleset.Exception), 0, true},
	{3, Sensitivity, mailboxes, checkSensitivity, 0, false},
	{4, Release, mailboxes, checkHold, 5 * day, false},
	{5, Threshold, everybody, checkThreshold, 0, true},
	{6, SubjectMark, everybody, checkMark, 0, true},
	{7, Digest, everybody, checkDigest, 0, true},
	{30, Language, everybody, checkLanguage, 0, false},
	{31, Brand, tenants, checkBrand, 0, false},
	{oidcNumber, OIDC, tenants, checkOIDC, 0, false},
	{8, Alias, everybody, checkAlias, 0, true},
	{9, Servers, domains | tenants, checkServers, 0, true},
	{56, routing.TLS, domains | tenants, checkTLS, 0, true},
	{routedNumber, routing.Domain, tenants, checkRouted, 0, true},
	{aliasOfNumber, routing.AliasOf, domains, checkAliasOf, 0, true},
	{10, Admin, tenants, checkPerson, 0, true},
	{11, Helpdesk, tenants, checkPerson, 0, true},
	{12, Ask, mailboxes, checkHold, 15 * day, false},
	{13, Delete, mailboxes, checkHold, 15 * day, false},
	{14, Read, mailboxes | tenants, checkAccess, day, false},
	{15, Search, mailboxes, checkAccess, day, false},
	{16, Download, mailboxes | tenants, checkAccess, day, false},
	{17, Restore, mailboxes | tenants, checkAccess, day, false},
	{18, Erase, mailboxes | tenants, checkAccess, day, false},
	{19, SignIn, mailboxes | tenants, checkAccess, day, false},
	{20, Resume, tenants, checkAccess, day, false},
	{learnNumber, "learn", tenants, checkAccess, day, false}, // Name: how much stored mail was uploaded for learning
	{passNumber, tenure.PassedOn, mailboxes | tenants, checkAccess, day, false},
	{21, Tenant, tenants, checkTenant, 0, true},
	{22, Domain, domains, checkDomain, 0, true},
	{40, Key, everybody, checkNamedJSON, 0, true},
	{41, Spool, tenants, checkSpool, 0, true},
	{42, Token, tenants, checkNamedJSON, 0, false},
	{43, Client, tenants, checkNamedJSON, 0, false},
	{44, DKIM, domains, checkNamedJSON, 0, false},
	{23, Mailboxes, mailboxes | tenants, checkAccess, day, false},
	{24, Recipients, tenants, checkRecipients, 0, false},
	{25, LDAP, tenants, checkLDAP, 0, false},
	{80, protectionKind, tenants, checkProtection, 0, true},
	{81, checklistKind, tenants, checkStep, 0, false},
	{82, forwardingKind, tenants, checkForwarding, 0, true},
	{83, summaryKind, tenants, checkSummary, 0, false},
	{84, factor.Setting, tenants, checkSecondFactor, 0, false},
	{authenticatorNumber, factor.Kind, mailboxes, checkAuthenticator, 0, false},
	{87, llmKind, tenants, checkLLM, 0, true},
	{89, outageKind, tenants, checkOutageAddress, 0, false},
	{96, rejectionKind, tenants, checkAccess, day, false},
	{97, appealKind, domains, checkAccess, 0, false},
	{signedOutNumber, tenure.SignedOut, mailboxes | tenants, checkAccess, day, false},
}

// Numbers that code refers to.
const (
	allowNumber       = 1
	blockNumber       = 2
	sensitivityNumber = 3
	releaseNumber     = 4
	digestNumber      = 7
	aliasNumber       = 8
	readNumber        = 14
	resumeNumber      = 20
	tenantNumber      = 21
	domainNumber      = 22
	learnNumber       = 26
	routedNumber      = 57
	passNumber        = 61
)

// Kinds returns the names of all kinds of changes.
func Kinds() (names []string) {
	for _, k := range kinds {
		names = append(names, k.name)
	}
	return names
}

func kindOf(name string) *kind {
	for i := range kinds {
		if kinds[i].name == name {
			return &kinds[i]
		}
	}
	return nil
}

// kindNumbered returns the kind with a number, or nil: records of newer pods may have other
// kinds.
func kindNumbered(n byte) *kind { return kindsByNumber[n] }

var kindsByNumber = func() (all [256]*kind) {
	for i := range kinds {
		all[kinds[i].number] = &kinds[i]
	}
	return all
}()
