// Package site holds the configuration in force, and answers the console and the quarantine from it.
//
// There are two policies: that of the file, and the one with people's changes, by which mail is judged. To take the
// wrong one is a fault that shows only in tenants of the API. So nobody else keeps a configuration or a policy: they
// ask Config, Policy or, for what the file alone says, FilePolicy, each time that they need it.
//
// Open makes a Site. The daemon then sets its Parts, and calls Use at the start, at each reload and for new
// certificates. People's changes come into force by themselves.
package site

import (
	"context"
	"crypto/tls"
	"encoding/hex"
	"io/fs"
	"log/slog"
	"sync"
	"sync/atomic"

	"sluice/cluster/seal"
	"sluice/config"
	"sluice/config/settings"
	"sluice/config/tenant/audit"
	"sluice/config/tenant/directory"
	"sluice/config/tenant/factor"
	"sluice/config/tenant/mxwatch"
	"sluice/console/backend"
	"sluice/console/lesson"
	"sluice/console/oidc"
	"sluice/daemon/assemble"
	"sluice/filter/abuse"
	"sluice/mail/dns"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/quarantine/vault"
	"sluice/stream"
	"sluice/tracking"
	"sluice/tracking/stats"
)

// A Site has the configuration in force.
type Site struct {
	// Parts must be set before the first Use, and not be changed afterwards.
	Parts Parts

	book     *settings.Book // what people changed
	keys     seal.Keys
	lists    *policy.LiveLists // entries made by "sluice list"
	state    atomic.Pointer[State]
	changing sync.Mutex   // held while state is replaced
	applied  *config.File // what the book has; guarded by changing
	followed atomic.Bool  // the book has compared it with the holders of names
	index    siteIndex
	misfits  misfits
	probed   probeHistory
	factors  factor.Verifier
	mx       *mxwatch.Watch

	ineffective atomic.Pointer[ineffectiveList]
}

// Parts are what a Site needs of the running proxy.
type Parts struct {
	Log         *slog.Logger
	Resolver    *dns.Resolver
	Server      Server
	Vault       *vault.Vault // nil: there is none
	Guard       *abuse.Guard
	Counter     *stats.Counter
	Issuers     *oidc.Issuers
	Directories *directory.Follower
	Trail       *audit.Trail
	Reports     *backend.ReportDesk // nil: fingerprints are off
	ConfigFile  string              // as in backend.Installation
	Manual      fs.FS               // as in backend.Site

	// Status asks all pods how they are.
	Status func(context.Context) backend.Status
	// LatestProblems, LastHour, HasDelivered and CountWaiting are those of backend.Health.
	LastHour       func() problem.Hour
	HasDelivered   func() bool
	LatestProblems func() []problem.Problem
	CountWaiting   func(tenant string) int
	// SearchMail searches the history of all pods.
	SearchMail func(context.Context, tracking.Query) (tracking.Result, error)
	// Ordered returns the certificate of the section acme, or a zero one.
	Ordered func() tls.Certificate
	// Commanded returns the entries made by "sluice list".
	Commanded func() []backend.Commanded
	// BeginLesson is that of backend.Site.
	BeginLesson func(lesson.Options) (lesson.Lesson, error)
	// SendSampleDigest is that of backend.Readiness.
	SendSampleDigest func(ctx context.Context, mailbox string) error
	// CheckRead returns an error while suspensions may be missing, as no store has answered.
	CheckRead func() error
	// Renewed is called when people's changes have replaced a State. It must not call Use, Renew or Refresh.
	Renewed func(old, next *State)
}

// Manual implements backend.Site.
func (s *Site) Manual() fs.FS { return s.Parts.Manual }

// A Server asks mail servers whether they take a recipient. *stream.Server implements it.
type Server interface {
	Ask(ctx context.Context, rt *policy.Route, to policy.Mailbox, series *stream.Inquiry) wire.Reply
	Reach(ctx context.Context, rt *policy.Route, domain string) error
}

// Open returns a Site whose book has these settings, but for Changed and Reader. The caller runs the Book.
func Open(c settings.Config, lists *policy.LiveLists) *Site {
	s := &Site{keys: c.Keys, lists: lists}
	c.Changed, c.Reader = s.Renew, newKeyReader()
	s.book = settings.Open(c)
	s.factors.Ledger = s.book.People()
	s.mx = mxwatch.New(s.listTenantDomains, s.lookUpMX)
	return s
}

// Learns and BeginLesson implement backend.Site.
func (s *Site) Learns() bool { return s.Config().LearnsOnline() }

func (s *Site) BeginLesson(o lesson.Options) (lesson.Lesson, error) { return s.Parts.BeginLesson(o) }

// Book returns what people have changed.
func (s *Site) Book() *settings.Book { return s.book }

// State returns what is in force, or nil before the first Use.
func (s *Site) State() *State { return s.state.Load() }

// Config returns the configuration in force.
func (s *Site) Config() Config { return s.State().Config }

func (s *Site) conf() *assemble.Loaded { return s.State().Config.Loaded }

// Policy returns the policy by which mail is judged now.
func (s *Site) Policy() *policy.Snapshot { return s.State().Setup.Policy }

// FilePolicy returns the policy of the file alone. It lacks people's changes, and all tenants of the API.
func (s *Site) FilePolicy() *policy.Snapshot { return s.State().filePolicy() }

// TenantOfMailbox returns the tenant whose settings apply to mail for m, or "".
func (s *Site) TenantOfMailbox(m policy.Mailbox) string { return s.Policy().Scope(m).Tenant }

// ReleaseWord returns the word in X-Sluice-Released of a tenant's released mail: 16 hexadecimal digits that only the
// holder of the secret can know.
func (s *Site) ReleaseWord(tenant string) string {
	sum := s.keys.Hash("released", tenant)
	return hex.EncodeToString(sum[:8])
}

// ReportDesk implements backend.Site.
func (s *Site) ReportDesk() *backend.ReportDesk { return s.Parts.Reports }
