package abuse

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/cluster/persist"
)

// The reasons for a suspension.
const (
	Unknown = "unknown" // Count of the sender's recipients do not exist, out of Of
	Refused = "refused" // Count messages were spam or malware
)

// A Suspension defers all mail of a sender.
type Suspension struct {
	Tenant, Address string
	Since           time.Time
	Reason          string
	Count, Of       int  // in the hour before Since
	Watched         bool // when it began, its rule stopped no mail
}

// Until returns when s ends if nobody ends it.
func (s *Suspension) Until() time.Time { return s.Since.Add(suspensionLife) }

func (s *Suspension) who() who { return who{s.Tenant, s.Address} }

const (
	// suspensionLife is how long a suspension lasts: 30 days. No queue keeps mail that long.
	suspensionLife = 30 * 24 * time.Hour
	// endedLife is how long the end of one is remembered, for pods that were cut off: one day.
	endedLife = 24 * time.Hour
	// MaxSuspended is the largest number of suspensions of one tenant: 500. Whoever reaches it invents
	// senders, and must not fill the registers. The tenant's rate still holds.
	MaxSuspended = 500
	// ageSlack is how exact the age of a register is: to 500 ms.
	ageSlack = 500 * time.Millisecond
	// renewEvery is how often the registers are read without a change, as their values expire: 30 s.
	renewEvery = 30 * time.Second
	// retryEvery is how often a write is tried again: once a second.
	retryEvery = time.Second
)

var suspensionsBegun = map[string]*metrics.Counter{
	Unknown: metrics.NewCounter(`sluice_outgoing_suspensions_total{reason="unknown"}`),
	Refused: metrics.NewCounter(`sluice_outgoing_suspensions_total{reason="refused"}`),
}

// A register is one of those that this package writes.
type register struct {
	kind byte
	key  [16]byte
}

// A suspension is a Suspension with the keys of its registers: several, if the secret has changed.
// It has none until one has been read, so that this pod may be the only one that knows it.
type suspension struct {
	Suspension
	keys [][16]byte
}

// A share is a tenant's part of something that is limited.
type share struct{ tenant, of string }

const ofSuspensions = "suspensions"

func (g *Guard) registerKey(w who) [16]byte {
	sum := g.Keys.Hash(sealPurpose, w.tenant, w.sender)
	return [16]byte(sum[:])
}

func (g *Guard) writeOf(key [16]byte, s *Suspension, life time.Duration) persist.Write {
	return persist.Write{Key: key, Value: g.Keys.Seal(sealPurpose, s.appendRecord(nil)), Life: life}
}

// suspend puts a suspension in force here, and has it written. The caller holds mu.
func (g *Guard) suspend(s Suspension) {
	w, part := s.who(), share{s.Tenant, ofSuspensions}
	if g.suspended[w] != nil || g.ofTenant[part] >= MaxSuspended {
		return
	}
	s.Since = time.Now().UTC().Truncate(time.Millisecond)
	g.suspended[w] = &suspension{Suspension: s}
	g.ofTenant[part]++
	g.writeLater(numbering.SuspensionRegister, g.writeOf(g.registerKey(w), &s, suspensionLife))
	g.reportSuspension(&s, 0)
	suspensionsBegun[s.Reason].Inc()
	g.Log.Warn("a sender is suspended; \"sluice outgoing list\" shows who", "tenant", s.Tenant, "reason", s.Reason, "count", s.Count)
}

// writeLater queues a write for the registers and the stores. The caller holds mu.
func (g *Guard) writeLater(kind byte, w persist.Write) {
	if g.Archive != nil {
		g.Archive.SaveLater(kind, w)
	}
	g.unwritten[register{kind, w.Key}] = w
	wake(g.unsent)
}

// writeRegisters writes what is queued, as often as it takes, until ctx ends.
func (g *Guard) writeRegisters(ctx context.Context) {
	unstored, stored := make(chan struct{}, 1), make(chan struct{})
	go func() { // apart, as a slow store must not keep the next suspension from other pods
		defer close(stored)
		for range unstored {
			_ = g.Archive.Flush(ctx) // it tries again by itself
		}
	}()
	for wait := renewEvery; await(ctx, g.unsent, wait); {
		tried, err := g.writeQueued(ctx)
		wait = renewEvery
		if errors.Is(err, cluster.ErrRedis) {
			wait = retryEvery
		}
		if tried && g.Archive != nil {
			wake(unstored)
		}
	}
	close(unstored)
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastWait)
	defer cancel()
	_, _ = g.writeQueued(last) // nothing more can be done
	<-stored
}

// writeQueued tries each queued write, and reports whether there was one.
func (g *Guard) writeQueued(ctx context.Context) (tried bool, err error) {
	g.writing.Lock()
	defer g.writing.Unlock()
	g.mu.Lock()
	queued := maps.Clone(g.unwritten)
	g.mu.Unlock()
	for r, w := range queued {
		switch err := g.writeRegister(ctx, r.kind, w); {
		case errors.Is(err, cluster.ErrNoRoom) && r.kind == numbering.SuspensionRegister:
			continue // it holds on this pod, and the status page says so
		case err != nil && !errors.Is(err, cluster.ErrNoRoom):
			return true, err
		}
		g.mu.Lock()
		if bytes.Equal(g.unwritten[r].Value, w.Value) {
			delete(g.unwritten, r)
		}
		g.mu.Unlock()
	}
	return len(queued) > 0, nil
}

// writeRegister makes one queued write, unless it would replace a suspension. All pods that have counted against a
// sender find out at about the same time, each with its own figures, and those of the first are told to the admins.
func (g *Guard) writeRegister(ctx context.Context, kind byte, w persist.Write) error {
	if kind == numbering.SuspensionRegister {
		value, _, err := g.Pods.Lookup(ctx, kind, w.Key)
		if err != nil {
			return err
		}
		plain, _ := g.Keys.Open(sealPurpose, value)
		if first, ok := parseRecord(plain); ok && first.Reason != ended && time.Now().Before(first.Until()) {
			if g.Archive != nil { // it has ours, and would put the later one into the register
				g.Archive.SaveLater(kind, persist.Write{Key: w.Key, Value: value, Life: time.Until(first.Until())})
			}
			return nil
		}
	}
	return g.Pods.Save(ctx, kind, w.Key, w.Value, w.Life)
}

// followRegisters keeps the suspensions up to date until ctx ends.
func (g *Guard) followRegisters(ctx context.Context) {
	for {
		changed := g.Pods.Changed(numbering.SuspensionRegister)
		_ = g.Renew(ctx) // the cluster reports the failure, and closes changed when it is over
		if !await(ctx, nil, shareEvery/2) || !await(ctx, changed, renewEvery) {
			return
		}
	}
}

// Renew reads the suspensions of all pods. After an error those of the last reading, or of the stores, are in force.
func (g *Guard) Renew(ctx context.Context) error {
	g.writing.Lock()
	defer g.writing.Unlock()
	found, ends := map[who]*suspension{}, map[who]ending{}
	err := g.Pods.ReadAll(ctx, numbering.SuspensionRegister, func(key [16]byte, value []byte, left time.Duration) {
		plain, _ := g.Keys.Open(sealPurpose, value)
		s, ok := parseRecord(plain)
		switch w := s.who(); {
		case !ok:
		case s.Reason == ended:
			ends[w] = ending{s.Since, g.counts.now() - (endedLife - left)}
		case found[w] == nil:
			found[w] = &suspension{s, [][16]byte{key}}
		default:
			found[w].keys = append(found[w].keys, key)
		}
	})
	if err != nil && !persist.IsStale(err) {
		return err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.replaceSuspensions(found)
	g.clearEnded(ends)
	return err
}

// replaceSuspensions puts those in force that were read, and those that are not written yet.
func (g *Guard) replaceSuspensions(found map[who]*suspension) {
	for w, s := range g.suspended {
		if _, waits := g.unwritten[register{numbering.SuspensionRegister, g.registerKey(w)}]; waits && found[w] == nil && time.Now().Before(s.Until()) {
			found[w] = s
		}
		if found[w] == nil {
			g.forgetSuspension(w)
		}
	}
	for w, s := range found {
		if g.suspended[w] == nil {
			g.ofTenant[share{w.tenant, ofSuspensions}]++
			g.reportSuspension(&s.Suspension, claimLife) // in case its own pod cannot
		}
	}
	g.suspended = found
}

// forgetSuspension ends a suspension on this pod. The caller holds mu.
func (g *Guard) forgetSuspension(w who) {
	if g.suspended[w] != nil {
		delete(g.suspended, w)
		g.ofTenant[share{w.tenant, ofSuspensions}]--
	}
	notice := g.noticeKey(w, ofSuspension)
	g.dropNotice(notice)
	delete(g.unwritten, register{numbering.NoticeRegister, notice})
	delete(g.unwritten, register{numbering.SuspensionRegister, g.registerKey(w)})
}

// An ending says when a suspension was ended: by the clock of the pod that did it, and of counts.
type ending struct {
	said time.Time
	at   time.Duration
}

// clearEnded lets the counts of senders begin anew whose suspension has ended since the last reading.
func (g *Guard) clearEnded(ends map[who]ending) {
	before := g.resumed
	g.resumed, g.counts.cleared = map[who]time.Time{}, map[key]time.Duration{}
	for w, e := range ends {
		k := w.key("")
		if !before[w].Equal(e.said) {
			g.counts.clear(k, e.at+ageSlack)
		}
		g.resumed[w], g.counts.cleared[k] = e.said, e.at-ageSlack
	}
}

// List returns the suspensions in force on this pod, the latest first. Call Renew to know that none is missing.
func (g *Guard) List() (all []Suspension) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, s := range g.suspended {
		all = append(all, s.Suspension)
	}
	slices.SortFunc(all, func(a, b Suspension) int { return cmp.Or(b.Since.Compare(a.Since), cmp.Compare(a.Address, b.Address)) })
	return all
}

// Unshared returns the number of suspensions that have held on this pod alone for more than a moment.
func (g *Guard) Unshared() (n int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, s := range g.suspended {
		if s.keys == nil && time.Since(s.Since) > 5*retryEvery {
			n++
		}
	}
	return n
}

// ErrNotSuspended is the error of Resume for a sender without a suspension.
var ErrNotSuspended = errors.New("this sender is not suspended")

// Resume ends the suspension of a sender as List has him, on all pods, and clears his counts. If there
// are stores, one has to confirm it first. Then it takes effect later even if there is an error.
func (g *Guard) Resume(ctx context.Context, tenant, address string) error {
	w := who{tenant, address}
	g.writing.Lock()
	defer g.writing.Unlock()
	g.mu.Lock()
	s := g.suspended[w]
	g.mu.Unlock()
	if s == nil {
		return ErrNotSuspended
	}
	end := &Suspension{Tenant: tenant, Address: address, Reason: ended, Since: time.Now().Truncate(time.Millisecond)}
	writes := []persist.Write{g.writeOf(g.registerKey(w), end, endedLife)}
	for _, key := range s.keys {
		if key != writes[0].Key {
			writes = append(writes, persist.Write{Key: key})
		}
	}
	if g.Archive != nil {
		if err := g.Archive.Save(ctx, numbering.SuspensionRegister, writes...); err != nil {
			return err
		}
	}
	for _, one := range writes {
		// Without room the suspension has no register either.
		if err := g.Pods.Save(ctx, numbering.SuspensionRegister, one.Key, one.Value, one.Life); err != nil && !errors.Is(err, cluster.ErrNoRoom) {
			return err
		}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.forgetSuspension(w)
	g.counts.clear(w.key(""), g.counts.now()+1)
	g.resumed[w] = end.Since
	g.writeLater(numbering.NoticeRegister, persist.Write{Key: g.noticeKey(w, ofSuspension)}) // the next one is news again
	g.Log.Info("a suspension was ended", "tenant", tenant)
	return nil
}
