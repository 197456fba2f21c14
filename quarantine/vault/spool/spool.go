package spool

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/cluster/shard"
	"sluice/internal/pace"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/tenure"
	"sluice/quarantine/vault"
	"sluice/stream"
)

// Pods is what a Spool shares with other pods. A *cluster.Peer is one.
type Pods interface {
	Labels
	Members() []cluster.Member
	Put(kind byte, key [16]byte, value []byte, life time.Duration)
	Get(kind byte, key [16]byte) (value []byte, ok bool)
}

// Config has what a Spool needs. All fields but Ledger, Listed, Withholds, Refused and Log are required.
type Config struct {
	Vault *vault.Vault
	Pods  Pods
	// Setup returns the settings in force.
	Setup func() *stream.Setup
	// Ready reports whether this pod delivers mail. It does not while it starts or stops.
	Ready func() bool
	// Drain is that of a vaultmail.Courier; Reach and Send are those of the stream.Server.
	Drain func(context.Context, vault.Entry) (wire.Reply, error)
	Reach func(ctx context.Context, rt *policy.Route, domain string) error
	Send  func(context.Context, stream.Sending) ([]wire.Reply, error)
	// Ledger is that of the Courier.
	Ledger tenure.Ledger
	// Listed is that of Recipients.
	Listed func(tenant string, to wire.Path) bool
	// Withholds reports whether mail that came at a time must wait for an operator, as it may have been delivered.
	Withholds func(came time.Time) bool
	// Refused is told of each entry that this pod gives up because its server has refused it.
	Refused func(tenant string, now time.Time)
	Log     *slog.Logger
}

// A Spool is one pod's part in waiting mail. Wrap takes it, and Run delivers it.
type Spool struct {
	Config
	tick       time.Duration // how often the pod sees whether anything is due
	recipients Recipients
	outages    outages
	pauses     pauses
	refusals   refusals
	boxes      boxes
	formers    sync.Map    // by id: the entries whose mailbox another person has got
	notices    chan notice // that are to be tried again

	announced atomic.Int64  // when this pod last told the others that mail waits, in Unix seconds
	changes   atomic.Uint64 // counts the times that pods have come or gone
	shelf     atomic.Pointer[survey]
	done      atomic.Int64 // entries that this pod has taken off the shelf since that survey
}

// New returns a Spool. It starts nothing.
func New(c Config) *Spool {
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Withholds == nil {
		c.Withholds = func(time.Time) bool { return false }
	}
	s := &Spool{Config: c, tick: time.Second, recipients: Recipients{c.Pods, c.Listed}, notices: make(chan notice, maxNotices)}
	s.outages.pods, s.outages.reach, s.outages.targets = c.Pods, c.Reach, map[target]*condition{}
	s.pauses.entries = map[string]pause{}
	s.shelf.Store(new(survey))
	return s
}

const (
	// shortestRest is the rest between passes for each 1,000 entries, while mail comes or may go: 5 s. Else it is idleRest.
	shortestRest = 5 * time.Second
	idleRest     = time.Minute
	// leaveTime is how long deliveries may go on when Run is to end: 5 s. One that is cut off leaves its claim behind.
	leaveTime = 5 * time.Second
)

// Run delivers waiting mail until ctx ends.
func (s *Spool) Run(ctx context.Context) {
	work, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	var running sync.WaitGroup
	running.Go(func() { s.drain(ctx, work) })
	running.Go(func() { s.repeatNotices(ctx) })
	var before shard.Pods
	for pace.Sleep(ctx, s.tick) {
		s.outages.tryDue(ctx, &running, s.Setup().Policy)
		if now := shard.Ready(s.Pods.Members()); !slices.Equal(now, before) {
			before = now
			s.changes.Add(1)
		}
	}
	defer time.AfterFunc(leaveTime, cancel).Stop()
	running.Wait()
}

// epoch changes when a server is back, or pods have come or gone. Then a pass begins anew, from the oldest mail.
func (s *Spool) epoch() uint64 { return s.outages.returns.Load() + s.changes.Load() }

// mayDrain reports whether this pod knows enough to deliver: people may have given a domain other servers.
func (s *Spool) mayDrain() bool { return s.Ready() && !s.Setup().Policy.Incomplete() }

// drain makes passes over the shelf until ctx ends. Deliveries end with work.
func (s *Spool) drain(ctx, work context.Context) {
	var ended time.Time // of the last pass
	var epoch uint64    // at its beginning
	for ok := true; ok; ok = pace.Sleep(ctx, s.tick) {
		if s.mayDrain() && (ended.IsZero() || s.isDue(time.Since(ended), epoch)) {
			epoch = s.epoch()
			s.newPass(epoch).run(ctx, work)
			ended = time.Now()
		}
	}
}

// isDue reports whether the next pass begins after this rest.
func (s *Spool) isDue(rest time.Duration, epoch uint64) bool {
	last := s.shelf.Load()
	pages := time.Duration(1 + last.waiting/1000)
	switch {
	case epoch != s.epoch(), rest >= idleRest*pages:
		return true
	case rest < shortestRest*pages:
		return false
	case last.err != nil, last.waiting > 0 && last.policy != s.Setup().Policy, !last.due.IsZero() && !s.Vault.Now().Before(last.due), last.withheld > 0:
		return true
	}
	_, came := s.Pods.Get(numbering.SpoolRegister, [16]byte{})
	return came
}

// announce tells all pods that mail has come onto the shelf. They find out for themselves how long it stays.
func (s *Spool) announce() {
	now := time.Now().Unix()
	if last := s.announced.Load(); now-last >= 10 && s.announced.CompareAndSwap(last, now) {
		s.Pods.Put(numbering.SpoolRegister, [16]byte{}, []byte{registerFormat}, idleRest)
	}
}
