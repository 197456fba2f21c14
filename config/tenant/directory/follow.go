package directory

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/zeebo/xxh3"

	"sluice/cluster/shard"
	"sluice/config/tenant/mailboxes"
)

// Config has what a Follower needs. All fields but Groups are required.
type Config struct {
	// Sources yields each tenant that has a directory, with the Text of its Source.
	Sources func() iter.Seq2[string, string]
	// Source returns that text for one tenant, or "". It is called while mail waits.
	Source func(tenant string) string
	// List returns a tenant's list, and the function for Tenant.Reserved.
	List func(tenant string) (list mailboxes.List, reserved func(address string) bool)
	// Groups returns the filters of a tenant's groups.
	Groups func(tenant string) []GroupFilter
	// Save stores a plan.
	Save func(ctx context.Context, p *mailboxes.Plan) error
	// Ready reports whether this pod has all records, and has put them in force.
	Ready func() bool
	Dial  Dialer
	Pods  Pods
	Log   *slog.Logger
}

// A Follower keeps the lists of mailboxes as their directories have them.
type Follower struct {
	Config

	mu       sync.RWMutex // guards the rest
	outcomes map[string]Outcome
	unsent   map[string]Outcome
	running  map[string]*run
	dueSince map[string]time.Time // of readings that are due, as this pod has noticed
}

// A run is a reading in progress.
type run struct {
	began time.Time
	ended chan struct{}
}

// An Outcome says how the last reading of a directory has ended. Pods send it to each other as JSON.
type Outcome struct {
	Source uint64    `json:"source"`           // hash of the settings with which it was read
	Groups uint64    `json:"groups,omitempty"` // the same for the filters of groups
	Time   time.Time `json:"time"`
	Next   time.Time `json:"next"`
	Since  time.Time `json:"since,omitzero"` // of the first in a row that did not succeed
	Error  string    `json:"error,omitempty"`
	// Doubted is true if the reading has dropped too many, so that nothing was removed.
	Doubted bool   `json:"doubted,omitempty"`
	Sum     uint64 `json:"sum"` // mailboxes.Index.Sum after it

	Mailboxes int `json:"mailboxes"`
	Added     int `json:"added"` // addresses
	Changed   int `json:"changed"`
	Removed   int `json:"removed"`
}

const (
	// tick is how often a pod looks for readings that are due.
	tick = 500 * time.Millisecond
	// maxFresh is the largest number of readings that a pod has begun in the last second and not ended: 16.
	// Older ones do not count, so directories that hang delay no other for long.
	maxFresh = 16
	// retryEvery is the longest pause after a reading that has failed: 1 minute.
	retryEvery = time.Minute
	// standIn is how long a reading must be overdue before the next pod in line makes it. The first may be
	// of an older version, or have another configuration.
	standIn = readTime + 30*time.Second
	// overdue is how long after the next reading was due a success still counts.
	overdue = 2 * standIn
)

// ErrNone is returned by Sync for a tenant without a directory.
var ErrNone = errors.New("no directory")

// errNotReady is returned by Sync while the difference cannot be known.
var errNotReady = errors.New("this pod has not read the stored mailboxes yet")

// NewFollower returns a Follower. It starts nothing.
func NewFollower(c Config) *Follower {
	if c.Groups == nil {
		c.Groups = func(string) []GroupFilter { return nil }
	}
	f := &Follower{Config: c, outcomes: map[string]Outcome{}, unsent: map[string]Outcome{}, running: map[string]*run{}, dueSince: map[string]time.Time{}}
	c.Pods.Handle(outcomesCall, f.answer)
	return f
}

// Run reads the directories that are due and assigned to this pod, until ctx ends.
func (f *Follower) Run(ctx context.Context) {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	var with shard.Pods
	sending := make(chan struct{}, 1) // a pod that does not answer must not delay readings
	ticks := time.NewTicker(tick)
	defer ticks.Stop()
	for {
		select {
		case <-ticks.C:
		case <-ctx.Done():
			return
		}
		due := f.findDue(time.Now())
		if len(due) > 0 && f.Ready() {
			if now := shard.Ready(f.Pods.Members()); !slices.Equal(now, with) {
				with = now
				f.fetchOutcomes(ctx)
				due = f.findDue(time.Now())
			}
			for _, tenant := range f.begin(due, with, time.Now()) {
				tasks.Go(func() { f.follow(ctx, tenant, false) })
			}
		}
		if f.hasUnsent() && len(sending) == 0 {
			sending <- struct{}{}
			tasks.Go(func() { f.sendOutcomes(ctx); <-sending })
		}
	}
}

// findDue returns the tenants whose directories should be read, the working ones first. It forgets tenants
// without a directory.
func (f *Follower) findDue(now time.Time) (due []string) {
	sources, groups := map[string]uint64{}, map[string]uint64{}
	for tenant, text := range f.Sources() {
		sources[tenant], groups[tenant] = xxh3.HashString(text), sumOf(f.Groups(tenant))
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for tenant, o := range f.outcomes {
		if _, has := sources[tenant]; !has && now.After(o.Next) { // until then its record may be on its way
			delete(f.outcomes, tenant)
		}
	}
	since := map[string]time.Time{}
	for tenant, source := range sources {
		if o := f.outcomes[tenant]; o.Source != source || o.Groups != groups[tenant] || !now.Before(o.Next) {
			due, since[tenant] = append(due, tenant), cmp.Or(f.dueSince[tenant], now)
		}
	}
	f.dueSince = since
	fails := func(tenant string) int { return min(1, len(f.outcomes[tenant].Error)) }
	slices.SortFunc(due, func(a, b string) int { return cmp.Or(fails(a)-fails(b), since[a].Compare(since[b])) })
	return due
}

// begin returns those of the due tenants that this pod reads now, and notes them as running.
func (f *Follower) begin(due []string, with shard.Pods, now time.Time) (begun []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	room := maxFresh
	for _, r := range f.running {
		if now.Sub(r.began) < time.Second {
			room--
		}
	}
	for _, tenant := range due {
		since, still := f.dueSince[tenant]
		if len(begun) < room && still && f.running[tenant] == nil && now.Sub(since) >= time.Duration(place(with, tenant))*standIn {
			f.running[tenant] = &run{now, make(chan struct{})}
			begun = append(begun, tenant)
		}
	}
	return begun
}

// Sync reads a tenant's directory now, after a reading that is in progress on this pod. With force it
// removes mailboxes however many they are. An error means that it has not tried.
func (f *Follower) Sync(ctx context.Context, tenant string, force bool) (Outcome, error) {
	if f.Source(tenant) == "" {
		return Outcome{}, ErrNone
	}
	if !f.Ready() {
		return Outcome{}, errNotReady
	}
	for {
		f.mu.Lock()
		other := f.running[tenant]
		if other == nil {
			f.running[tenant] = &run{time.Now(), make(chan struct{})}
		}
		f.mu.Unlock()
		if other == nil {
			break
		}
		select {
		case <-other.ended:
		case <-ctx.Done():
			return Outcome{}, ctx.Err()
		}
	}
	o := f.follow(ctx, tenant, force)
	f.sendOutcomes(ctx)
	return o, ctx.Err()
}

// follow makes the reading of a tenant that is noted as running, and records its Outcome.
func (f *Follower) follow(ctx context.Context, tenant string, force bool) Outcome {
	text := f.Source(tenant)
	o, pause := Outcome{Source: xxh3.HashString(text), Groups: sumOf(f.Groups(tenant))}, retryEvery
	source, err := Parse(text)
	if err == nil {
		err, pause = f.readAndSave(ctx, source, tenant, force, &o), max(source.every(), leastEvery)
	}
	if err != nil {
		o.Error = err.Error()
	}
	if err != nil && !o.Doubted {
		pause = min(pause, retryEvery)
	}
	o.Time = time.Now()
	o.Next = o.Time.Add(pause)

	f.mu.Lock()
	defer f.mu.Unlock()
	close(f.running[tenant].ended)
	delete(f.running, tenant)
	if ctx.Err() != nil || text == "" { // that says nothing about the directory
		return o
	}
	before := f.outcomes[tenant]
	if err != nil {
		o.Since = cmp.Or(before.Since, o.Time)
	}
	f.outcomes[tenant], f.unsent[tenant] = o, o
	delete(f.dueSince, tenant)
	f.report(tenant, before, o)
	return o
}

// readAndSave reads a directory, saves the difference, and fills in the numbers of o.
func (f *Follower) readAndSave(ctx context.Context, source *Source, tenant string, force bool, o *Outcome) error {
	list, reserved := f.List(tenant)
	groups := f.Groups(tenant)
	o.Groups = sumOf(groups)
	reading, err := source.Read(ctx, f.Dial, Tenant{list.Owns, reserved, groups})
	if err != nil {
		return err
	}
	if xxh3.HashString(f.Source(tenant)) != o.Source { // the tenant may have been removed
		return errors.New("its settings were changed during the sync")
	}
	plan, err := list.Follow(reading.Mailboxes, force)
	if err != nil {
		return fmt.Errorf("apply the sync: %w", err)
	}
	if len(plan.Changes) > 0 {
		if err := f.Save(ctx, plan); err != nil {
			return fmt.Errorf("save the sync: %w", err)
		}
	}
	o.Mailboxes, o.Sum = len(reading.Mailboxes), list.Index.Sum(tenant)
	o.Added, o.Changed, o.Removed = plan.Counts()
	switch o.Doubted = plan.TooMany && !force; {
	case !o.Doubted:
		return nil
	case o.Mailboxes == 0:
		return reading.ErrEmpty()
	case plan.NewIDs > 0:
		lacking := ""
		if plan.Dropped > 0 {
			lacking = fmt.Sprintf(", and it lacks %d of the mailboxes and addresses that it had", plan.Dropped)
		}
		return fmt.Errorf(`%d mailboxes have new IDs%s. If it was filled anew, confirm the sync and answer under Who is who. `+
			`If its IDs change at each start, do not let "bind" read them`, plan.NewIDs, lacking)
	}
	return fmt.Errorf("it lacks %d of the mailboxes and addresses that it had", plan.Dropped)
}

// ErrEmpty returns an error that says why there is no mailbox, or nil if there is one.
func (r *Reading) ErrEmpty() error {
	switch {
	case len(r.Mailboxes) > 0:
		return nil
	case r.Entries == 0:
		return errors.New("the filter finds no entry")
	}
	return fmt.Errorf("none of the %d entries that the filter finds has an address in the tenant's domains", r.Entries)
}

// Last returns the Outcome of the last reading with a tenant's present settings, if one is known.
func (f *Follower) Last(tenant string) (Outcome, bool) { return f.last(tenant, f.Source(tenant)) }

func (f *Follower) last(tenant, source string) (Outcome, bool) {
	f.mu.RLock()
	o, ok := f.outcomes[tenant]
	f.mu.RUnlock()
	return o, ok && source != "" && o.Source == xxh3.HashString(source)
}

// Reading implements mailboxes.Rules.Reading.
func (f *Follower) Reading(tenant string, sum uint64) (has, current bool) {
	source := f.Source(tenant)
	if source == "" {
		return false, false
	}
	o, ok := f.last(tenant, source)
	return true, ok && o.Error == "" && o.Sum == sum && time.Since(o.Next) < overdue
}
